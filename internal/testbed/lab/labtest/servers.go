package labtest

import (
	"os/exec"
	"testing"

	"linuxha/internal/testbed/lab"
)

// NeedPrograms skips the test unless the programs are installed.
func NeedPrograms(t testing.TB, programs ...string) {
	t.Helper()
	for _, name := range programs {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("%s is not installed: see scripts/test-deps", name)
		}
	}
}

// Serve runs a server on a host until the test ends, and shows its last words if the test failed.
func Serve(t testing.TB, l *lab.Lab, host string, args ...string) {
	said := make(chan string, 1)
	go func() {
		stdout, stderr, _ := l.Output(t.Context(), host, args...) // it ends by being killed
		said <- stdout + stderr
	}()
	t.Cleanup(func() {
		if text := <-said; t.Failed() {
			t.Logf("%s on %s:\n%s", args[0], host, text[max(0, len(text)-2000):])
		}
	})
}
