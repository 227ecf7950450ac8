package cibtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestAgreed keeps what the differential test found to be wrong in our scheduler
// and is mended: a document each, with the actions beside it that both schedulers
// decide on. TestKnownDifferences asks crm_simulate again.
func TestAgreed(t *testing.T) {
	files, err := filepath.Glob("testdata/agreed/*.xml")
	if err != nil || len(files) == 0 {
		t.Fatal("no documents:", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".xml"), func(t *testing.T) {
			data, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			facts := Facts{Unique: map[string]bool{}}
			got, err := Ours(data, moment, facts)
			if err != nil {
				t.Fatal(err)
			}
			golden := strings.TrimSuffix(file, ".xml") + ".actions"
			if *update {
				if err := os.WriteFile(golden, []byte(strings.Join(got.Actions, "\n")+"\n"), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			text, err := os.ReadFile(golden)
			if err != nil {
				t.Fatal(err)
			}
			want := strings.Split(strings.TrimSpace(string(text)), "\n")
			if d := Difference(want, got.Actions); len(d) > 0 {
				t.Error("not as recorded:\n" + strings.Join(d, "\n"))
			}
		})
	}
}
