package architecture

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// Agents start the binary many times in a failover, and one import can slow each of those starts.
func TestStartStaysCheap(t *testing.T) {
	for ours, costly := range map[string]string{"./cmd/ha": "github.com/google/go-cmp/cmp", "./internal/lab/server": "unicode"} {
		list := exec.Command("go", "list", "-buildvcs=false", "-deps", ours)
		list.Dir = moduleRoot(t)
		out, err := list.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		if slices.Contains(strings.Fields(string(out)), costly) {
			t.Errorf("%s depends on %s, which delays its start", ours, costly)
		}
	}
}
