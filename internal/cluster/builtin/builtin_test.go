package builtin

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestCheckParameters(t *testing.T) {
	ip := IP
	if err := ip.Check(cluster.NVPair{Name: "adress", Value: "x"}); err == nil || !strings.Contains(err.Error(), `"address"`) {
		t.Errorf("misspelt name: %v", err)
	}
	if err := ip.Check(cluster.NVPair{Name: "announce_interval", Value: "often"}); err == nil {
		t.Error("bad duration passes")
	}
	if err := ip.Check(cluster.NVPair{Name: "announce_interval", Value: "500ms"}); err != nil {
		t.Error(err)
	}
	if err := Web.Check(cluster.NVPair{Name: "port", Value: "http"}); err == nil {
		t.Error("bad port passes")
	}
	if missing := Process.Missing([]cluster.NVPair{{Name: "user", Value: "nobody"}}); !slices.Equal(missing, []string{"command"}) {
		t.Errorf("missing %v", missing)
	}
}

func TestOnlyBuiltInAgentsHaveCapabilities(t *testing.T) {
	if !CapabilitiesOf(IP.Agent).VirtualIP {
		t.Error("ha:ip is no virtual IP")
	}
	for _, agent := range []cluster.Agent{{Class: "ha", Type: "nonsense"}, {Class: "systemd", Type: "ip"}, {}} {
		if Describe(agent) != nil || CapabilitiesOf(agent) != (Capabilities{}) {
			t.Errorf("%q is taken for a built-in agent", agent)
		}
	}
}

func TestAdvisedTimeoutsAreTheDefaults(t *testing.T) {
	for _, d := range All() {
		r := cluster.Resource{ID: "r", Kind: cluster.Primitive, Agent: d.Agent}
		cfg := cluster.Config{Resources: []cluster.Resource{r}}
		for _, action := range d.Actions {
			if got, _ := cfg.At(time.Time{}).Timeout(&r, action.Name); got != action.Timeout {
				t.Errorf("%s advises %v for %s, and gets %v", d.Agent, action.Timeout, action.Name, got)
			}
		}
	}
	if Mount.Action("stop").Timeout != 2*time.Minute || Volume.Action("stop").Timeout != time.Minute {
		t.Error("the parts of a volume lack the time to stop")
	}
}
