package daemon_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/testbed/tier"
)

// buildWithBugs returns a binary that panics in the packages read, placement and history while a
// resource "bug-PACKAGE" is configured.
func buildWithBugs(t *testing.T) string {
	dir, replace := t.TempDir(), map[string]string{}
	for path, x := range map[string]struct{ function, config string }{
		"../scheduler/read/input.go":    {"\nfunc New(", "config"},
		"../policy/placement/status.go": {"\nfunc Status(", "s.Config"},
		"../cluster/history/history.go": {"\nfunc Follow(", "step.After.Config"},
	} {
		source, err := os.ReadFile(path)
		head, rest, found := strings.Cut(string(source), x.function)
		if !found {
			t.Fatalf("%s has no %q: %v", path, x.function, err)
		}
		rest = strings.Replace(rest, "{\n", "{ if "+x.config+`.FindResource("bug-`+filepath.Base(filepath.Dir(path))+`") != nil { panic("planted") };`+"\n", 1)
		replace[path] = writeTemp(t, head+x.function+rest)
	}
	overlay, _ := json.Marshal(map[string]any{"Replace": replace})
	if out, err := exec.Command("go", "build", "-overlay", writeTemp(t, string(overlay)), "-o", dir, "linuxha/cmd/ha").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return filepath.Join(dir, "ha")
}

func writeTemp(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestPlantedPanicsEndNoDaemon(t *testing.T) {
	tier.Release(t)
	defer func(usual string) { program = usual }(program)
	program = buildWithBugs(t)
	nodes := makeCluster(t, 17746, 2)
	reports := func(text string, want bool) {
		for _, n := range nodes {
			until(t, fmt.Sprintf("%s reports %q: %t", n.name, text, want), func() error {
				out, err := n.run("status")
				if out = fmt.Sprint(out, err); !strings.Contains(out, "online") || strings.Contains(out, text) != want {
					return errors.New(out)
				}
				return nil
			})
		}
	}
	for _, in := range []string{"read", "placement"} {
		configureUnplanned(t, nodes[0], in)
		reports("the scheduler fails on", true)
		if out, err := nodes[1].run("ready"); err == nil {
			t.Errorf("it is ready:\n%s", out)
		}
		nodes[0].must("config", "rollback", "--yes", "--allow-removal")
		reports("the scheduler", false)
	}
	configureUnplanned(t, nodes[0], "history")
	reports("the availability history lacks", true)
}

// configureUnplanned adds a resource without 'ha apply', whose plan would fail first.
func configureUnplanned(t *testing.T, n *node, id string) {
	state, err := n.client().State(t.Context())
	if err == nil {
		state.Config.Resources = []cluster.Resource{{
			ID: "bug-" + id, Kind: cluster.Primitive, Agent: cluster.Agent{Class: "ha", Type: "process"},
			Params: cluster.Overriding(cluster.NVPair{Name: "command", Value: "/bin/true"}), Meta: cluster.Overriding(settings.TargetRole.As("Stopped")),
		}}
		_, err = n.client().Request(t.Context(), client.Request{Commands: []cluster.Command{{Config: &cluster.ConfigChange{Config: state.Config}}}})
	}
	if err != nil {
		t.Fatal(err)
	}
}
