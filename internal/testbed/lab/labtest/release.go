package labtest

import (
	"os/exec"
	"testing"
)

// BuildRelease returns a directory with the source of an earlier release, and its program as "old".
func BuildRelease(t testing.TB, version, commit string) string {
	t.Helper()
	if exec.Command("git", "cat-file", "-e", commit).Run() != nil {
		t.Skip("earlier releases are built from the history, which this copy of the repository lacks")
	}
	dir := t.TempDir()
	const script = `git -C "$(git rev-parse --show-toplevel)" archive "$0" | tar -x -C "$1"; cd "$1"
		CGO_ENABLED=0 go build -trimpath -ldflags "-s -X linuxha/internal/cli.Version=$2" -o old ./cmd/ha`
	if said, err := exec.Command("sh", "-ec", script, commit, dir, version).CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", commit, err, said)
	}
	return dir
}
