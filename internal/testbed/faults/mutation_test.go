package faults_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/internal/testbed/mutation"
	"linuxha/internal/testbed/tier"
)

func TestTheJudgeDetectsMutations(t *testing.T) {
	tier.Release(t)
	mutations, err := mutation.OfReports()
	must(t, err)
	overlay, err := mutation.WriteOverlay("../../..", t.TempDir(), mutations)
	must(t, err)
	for _, m := range mutations {
		t.Run(m.Name, func(t *testing.T) {
			row, finding := m.Scenarios[0], m.Scenarios[1]
			play := exec.Command(os.Args[0], "-test.run=^"+strings.ReplaceAll(row, "/", "$/^")+"$")
			play.Env = append(os.Environ(), "HA_BINARY="+buildMutant(t, overlay, m), "HA_RECORDS="+t.TempDir())
			out, err := play.CombinedOutput()
			// The line of a finding that is excused has "known:" before the row.
			isFound := strings.Contains(strings.ReplaceAll(string(out), "known: "+row, ""), row+" "+finding+":")
			if err == nil || !isFound {
				t.Errorf("%s does not fail with %s (%v):\n%s", row, finding, err, out)
			}
		})
	}
}

// buildMutant returns a binary in which one mutation of an overlay is active.
func buildMutant(t *testing.T, overlay string, m mutation.Mutation) string {
	binary := filepath.Join(t.TempDir(), "ha")
	flags := fmt.Sprintf("-s -w -X 'linuxha/internal/testbed/mutation.Active=%s'", m.Name)
	build := exec.Command("go", "build", "-overlay", overlay, "-ldflags", flags, "-o", binary, "linuxha/cmd/ha")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return binary
}
