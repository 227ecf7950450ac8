package atomicfile

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantOnly checks that a file has a content, and is alone in its directory.
func wantOnly(t *testing.T, path, want string) {
	t.Helper()
	got, err := os.ReadFile(path)
	must(t, err)
	entries, err := os.ReadDir(filepath.Dir(path))
	must(t, err)
	if string(got) != want || len(entries) != 1 {
		t.Errorf("content %q, want %q; the directory has %v", got, want, entries)
	}
}

func TestWritesReplaceContentAndMode(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o027))
	for name, test := range map[string]struct {
		write func(string, []byte, os.FileMode) error
		want  os.FileMode
	}{"Write": {Write, 0o644}, "WriteShared": {WriteShared, 0o644}, "WriteUnsynced": {WriteUnsynced, 0o640}} {
		path := filepath.Join(t.TempDir(), "file")
		must(t, test.write(path, []byte("the old one"), 0o600))
		must(t, test.write(path, []byte("new"), 0o644))
		wantOnly(t, path, "new")
		info, err := os.Stat(path)
		must(t, err)
		if info.Mode() != test.want {
			t.Errorf("%s: mode %v, want %v", name, info.Mode(), test.want)
		}
	}
}

func TestAFailedWriteKeepsTheOldFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	must(t, Write(path, []byte("old"), 0o600))
	half := io.MultiReader(strings.NewReader("half"), iotest.ErrReader(syscall.ENOSPC))
	if err := Copy(path, half, 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("got %v", err)
	}
	wantOnly(t, path, "old")
}

func TestALeftoverIsReplacedAndNotFollowed(t *testing.T) {
	dir, other := t.TempDir(), filepath.Join(t.TempDir(), "other")
	must(t, Write(other, []byte("other"), 0o600))
	must(t, os.Symlink(other, filepath.Join(dir, ".file"+TemporarySuffix)))
	path := filepath.Join(dir, "file")
	must(t, Write(path, []byte("new"), 0o600))
	wantOnly(t, path, "new")
	wantOnly(t, other, "other")
}
