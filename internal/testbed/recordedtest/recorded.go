// Package recordedtest finds the recorded cases of Pacemaker's regression suite, which
// conformance tests compare with. They are not part of the repository.
package recordedtest

import (
	"os"
	"path/filepath"
	"testing"
)

// Dir returns the directory of the cases: pacemaker-scheduler, in the directory
// that HA_SHARED names, or else in "shared" beside the checkout. Without them the
// test is skipped, which 'make test' and .ci/run report at their end.
func Dir(t testing.TB) string {
	t.Helper()
	dir := filepath.Join(Shared(t), "pacemaker-scheduler")
	if _, err := os.Stat(filepath.Join(dir, "cases.json")); err != nil {
		t.Skip("no recorded cases of Pacemaker: put the directory shared beside the checkout, or name it in HA_SHARED")
	}
	return dir
}

// Shared returns the directory of test data that is kept outside the repository. It may not exist.
func Shared(t testing.TB) string {
	t.Helper()
	if shared := os.Getenv("HA_SHARED"); shared != "" {
		return shared
	}
	return filepath.Join(moduleRoot(t), "..", "shared")
}

func moduleRoot(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
		if dir == filepath.Dir(dir) {
			t.Fatal("found no go.mod above the working directory")
		}
		dir = filepath.Dir(dir)
	}
}
