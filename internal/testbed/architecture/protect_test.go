package architecture

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A program that the daemon starts directly would inherit its CPU priority and OOM score.
func TestTheDaemonStartsProgramsUnprotected(t *testing.T) {
	direct := regexp.MustCompile(`\b(exec\.Command(Context)?|os\.StartProcess)\(`)
	exempt := []string{
		"daemon/restart.go",         // checks the successor, which must also work on a busy host
		"daemon/service.go",         // runs in the command line
		"driver/nettest/nettest.go", // only tests import it
	}
	internal := os.DirFS(filepath.Join(moduleRoot(t), "internal"))
	for _, dir := range []string{"agent", "api", "daemon", "driver"} {
		err := fs.WalkDir(internal, dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || slices.Contains(exempt, path) {
				return err
			}
			source, err := fs.ReadFile(internal, path)
			if call := direct.Find(source); call != nil {
				t.Errorf("internal/%s calls %s): use spawn.Run or spawn.Command", path, call)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
