package agent

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

func TestRemovedAgent(t *testing.T) {
	for name, c := range map[string]struct {
		damage  func(path string) error
		removed bool
	}{
		"agent":       {os.Remove, true},
		"interpreter": {func(path string) error { return os.WriteFile(path, []byte("#!/no/perl\n"), 0o755) }, true},
		"other error": {func(path string) error { return os.Chmod(path, 0o644) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			agent := f.ocf("exit 0")
			f.run(f.operation(agent, "start"))
			f.run(f.operation(agent, "promote"))
			if err := c.damage(filepath.Join(f.dir, "ocf/resource.d/test/thing")); err != nil {
				t.Fatal(err)
			}
			f.runner.Close()
			f.open()
			if r := f.run(f.operation(agent, "monitor")); (r.Code == cluster.CodePromoted) != c.removed {
				t.Errorf("monitor: %+v", r)
			}
			if why := f.runner.Conditions()["thing"].AgentMissing; (why != "") != c.removed {
				t.Errorf("the condition is %q", why)
			}
			r := f.run(f.operation(agent, "stop"))
			if r.Status != cluster.StatusNotInstalled || strings.HasPrefix(r.Reason, cluster.AgentRemoved) != c.removed {
				t.Errorf("stop: %+v", r)
			}
			if !c.removed {
				return
			}
			f.ocf("exit 7")
			if r := f.run(f.operation(agent, "monitor")); r.Code != cluster.CodeNotRunning || len(f.runner.Conditions()) > 0 {
				t.Errorf("with the agent back: %+v, %v", r, f.runner.Conditions())
			}
		})
	}
}
