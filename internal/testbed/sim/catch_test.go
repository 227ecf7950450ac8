package sim

import (
	"fmt"
	"os"
	"os/exec"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/testbed/mutation"
	"linuxha/internal/testbed/tier"
)

const needsOverlay = "needs the binary that scripts/test-mutations builds"

func TestMain(m *testing.M) {
	if err := activate(os.Getenv("HA_SIM_BREAK")); err != nil {
		fmt.Fprintln(os.Stderr, "HA_SIM_BREAK:", err)
		os.Exit(2)
	}
	debug.SetGCPercent(800) // worlds are small, and most of what they allocate is short-lived
	os.Exit(m.Run())
}

// activate puts a mutation into effect for every test of this process.
func activate(name string) error {
	if name == "" {
		return nil
	}
	all, err := mutation.All()
	switch {
	case err != nil:
		return err
	case !slices.ContainsFunc(all, func(m mutation.Mutation) bool { return m.Name == name }):
		return fmt.Errorf("internal/testbed/mutation/rules has no mutation %q", name)
	case !mutation.Compiled:
		return fmt.Errorf("%q %s", name, needsOverlay)
	}
	mutation.Active = name
	return nil
}

// needMutations returns all mutations, and skips the test in a binary without them.
func needMutations(t *testing.T) []mutation.Mutation {
	t.Helper()
	if !mutation.Compiled {
		t.Skip(needsOverlay + "; TestMutationsAreDetected runs that")
	}
	all, err := mutation.All()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// TestMutationsAreDetected runs the tests that need the mutations, except the long searches.
func TestMutationsAreDetected(t *testing.T) {
	tier.Release(t)
	if mutation.Compiled {
		t.Skip("this binary runs those tests itself")
	}
	if _, err := exec.LookPath("go"); err != nil {
		t.Skip("the go command is not in PATH: it is needed to build the mutations")
	}
	cmd := exec.Command("../../../scripts/test-mutations", "-timeout", "0", "-run", "^(TestScenariosCatch|TestMutants|TestShrink)$")
	cmd.Env = append(os.Environ(), "HA_SIM_QUICK=1", "HA_SIM_SEEDS=60")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// TestScenariosCatch: a scenario that is there for a clause of a safety rule fails
// without that clause.
func TestScenariosCatch(t *testing.T) {
	for _, m := range needMutations(t) {
		for _, scenario := range m.Scenarios {
			t.Run(strings.ReplaceAll(scenario, "/", " ")+" "+m.Name, func(t *testing.T) {
				cmd := exec.Command(os.Args[0], "-test.run=^"+strings.ReplaceAll(scenario, "/", "$/^")+"$", "-test.count=1", "-test.failfast")
				cmd.Env = append(os.Environ(), "HA_SIM_BREAK="+m.Name)
				out, err := cmd.CombinedOutput()
				if err == nil {
					t.Errorf("%s passes though this is broken: %s", scenario, m.Name)
				} else if !strings.Contains(string(out), "--- FAIL") {
					t.Errorf("%s: %v\n%s", scenario, err, out)
				}
			})
		}
	}
}
