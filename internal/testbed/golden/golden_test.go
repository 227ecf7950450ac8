package golden

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAFileOnlyGrows(t *testing.T) {
	const recorded = "a\nc\n"
	for _, test := range []struct {
		entries       string
		update        bool
		problem, file string
	}{
		{"c a a", false, "", recorded},
		{"a b c", false, "record it: b", recorded},
		{"a c b", true, "", "a\nb\nc\n"},
		{"a", false, "programs: c", recorded},
		{"a b", true, "programs: c", recorded},
	} {
		f := File{Path: filepath.Join(t.TempDir(), "golden"), Update: test.update}
		if err := os.WriteFile(f.Path, []byte(recorded), 0o644); err != nil {
			t.Fatal(err)
		}
		err := f.Check(strings.Fields(test.entries))
		if (err == nil) != (test.problem == "") || err != nil && !strings.HasSuffix(err.Error(), test.problem) {
			t.Errorf("%+v: got %v", test, err)
		}
		text, _ := os.ReadFile(f.Path)
		if string(text) != test.file {
			t.Errorf("%+v: the file has %q", test, text)
		}
	}
}
