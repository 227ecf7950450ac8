package serverlog

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/agent/logtail"
	"linuxha/internal/agent/postgres/datadir"
)

func TestTheLogIsBoundedAndRepeatsNothing(t *testing.T) {
	dir := datadir.Dir{Path: t.TempDir() + "/data", UID: os.Geteuid(), GID: os.Getegid()}
	for boot := range 20 {
		output, last := logtail.File{Path: t.TempDir() + "/output"}, fmt.Sprint("boot ", boot)
		text := strings.Repeat(strings.Repeat("x", 9999)+"\n", 100) + last + "\n"
		err := errors.Join(dir.Claim("db"), os.WriteFile(output.Path, []byte(text), 0o600), new(Saver).Save(dir, output))
		first, _ := Read(dir, logtail.Request{Lines: 1})
		err = errors.Join(err, new(Saver).Save(dir, output))
		again, _ := Read(dir, logtail.Request{Lines: 1, After: first.Cursor})
		if err != nil || !slices.Equal(first.Lines, []string{last}) || again.Lines != nil {
			t.Fatalf("got %.20q, then %.20q: %v", first.Lines, again.Lines, err)
		}
	}
	for _, path := range []string{fileOf(dir).Path, fileOf(dir).Rotated} {
		if info, err := os.Stat(path); err != nil || info.Size() > largest {
			t.Errorf("%s: %v, %v", path, info, err)
		}
	}
}
