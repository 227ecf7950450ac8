package agent

import (
	"path/filepath"
	"slices"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// TestBuiltinContract holds every built-in agent to what the runner and the scheduler rely on.
func TestBuiltinContract(t *testing.T) {
	f := newFixture(t)
	for _, d := range builtin.All() {
		t.Run(d.Agent.Type, func(t *testing.T) {
			a := f.runner.builtins[d.Agent]
			if a == nil {
				t.Fatal("it is described, but has no line in the registry")
			}
			for _, action := range []string{"start", "stop", "monitor"} {
				if d.Action(action) == nil {
					t.Errorf("its description lacks the action %s", action)
				}
			}
			if d.VirtualIP && (d.Parameter("address") == nil || d.Parameter("link") == nil) {
				t.Error("a virtual IP needs the parameters address and link")
			}
			op := event.Operation{Name: "r", Resource: "r", Instance: "r", Agent: d.Agent, Action: "stop"}
			if r := a.Run(t.Context(), op); r.Code != cluster.CodeOK {
				t.Errorf("a stop without parameters fails, which would get the node fenced: %+v", r)
			}
			if len(d.Missing(nil)) == 0 {
				return
			}
			if !slices.ContainsFunc(a.Prepare(t.Context(), op), func(p cluster.AgentProblem) bool { return !p.Remark }) {
				t.Error("Prepare accepts a resource without its required parameters")
			}
			op.Action = "start"
			if r := a.Run(t.Context(), op); r.Code != cluster.CodeNotConfigured {
				t.Errorf("a start without the required parameters: %+v", r)
			}
		})
	}
}

func TestPrepareFindsMissingFiles(t *testing.T) {
	f := newFixture(t)
	gone := filepath.Join(f.dir, "gone")
	for _, tt := range []struct {
		agent     *builtin.Description
		params    []string
		parameter string
		lacks     cluster.Prerequisite
	}{
		{builtin.Process, []string{"command", "true", "ready_command", "true", "directory", f.dir, "log", gone}, "", ""},
		{builtin.Process, []string{"command", "/usr/sbin/none-of-this-name -f"}, "command", cluster.FromAdministrator},
		{builtin.Process, []string{"command", gone}, "command", cluster.FromResource},
		{builtin.Process, []string{"command", "true", "ready_command", gone}, "ready_command", cluster.FromResource},
		{builtin.Process, []string{"command", "true", "directory", gone}, "directory", cluster.FromResource},
		{builtin.Process, []string{"command", "true", "log", gone + "/log"}, "log", cluster.FromResource},
		{builtin.Web, []string{"directory", f.dir}, "", ""},
		{builtin.Web, []string{"directory", gone}, "directory", cluster.FromResource},
		{builtin.IP, []string{"address", "192.0.2.9/24", "link", "none-such"}, "link", cluster.FromResource},
	} {
		use := cluster.AgentUse{Resource: "r", Agent: tt.agent.Agent}
		for pair := range slices.Chunk(tt.params, 2) {
			use.Params = append(use.Params, cluster.NVPair{Name: pair[0], Value: pair[1]})
		}
		got := f.runner.Prepare(t.Context(), use)
		if tt.lacks == "" && got == nil {
			continue
		}
		if len(got) != 1 || got[0].Resource != "r" || got[0].Parameter != tt.parameter || got[0].Lacks != tt.lacks || !got[0].Remark {
			t.Errorf("%s %q: %+v", use.Agent, tt.params, got)
		}
	}
}
