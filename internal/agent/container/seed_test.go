package container

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"
)

func TestNoPrivilegedFileIsCopiedToTheHost(t *testing.T) {
	for _, bit := range []fs.FileMode{fs.ModeSetuid, fs.ModeSetgid} {
		root, err := os.OpenRoot(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		defer root.Close()
		if err := errors.Join(root.MkdirAll("image/bin", 0o700), root.Mkdir("host", 0o700), root.WriteFile("image/bin/x", nil, 0o700), root.Chmod("image/bin/x", 0o700|bit)); err != nil {
			t.Fatal(err)
		}
		err = seed(t.Context(), root, "./image", root, "host")
		if copied, _ := fs.ReadDir(root.FS(), "host"); err == nil || !strings.Contains(err.Error(), "/image/bin/x") || len(copied) > 0 {
			t.Errorf("%v: %v, with %v on the host", bit, err, copied)
		}
	}
}
