package architecture

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// Agents start the binary many times in a failover, and one import can slow each of those starts.
func TestStartStaysCheap(t *testing.T) {
	const costly = "github.com/google/go-cmp/cmp"
	list := exec.Command("go", "list", "-buildvcs=false", "-deps", "./cmd/ha")
	list.Dir = moduleRoot(t)
	out, err := list.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if slices.Contains(strings.Fields(string(out)), costly) {
		t.Errorf("the binary depends on %s, which delays its start", costly)
	}
}
