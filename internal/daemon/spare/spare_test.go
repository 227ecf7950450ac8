package spare

import (
	"context"
	"reflect"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// host has one fault with app: its program is missing, or it is running.
type host struct{ missing, running bool }

func (h host) Prepare(_ context.Context, use cluster.AgentUse) []cluster.AgentProblem {
	if h.missing && use.Resource == "app" {
		return []cluster.AgentProblem{{Resource: "app", Text: "no program", Remark: true, Lacks: cluster.FromResource}}
	}
	return nil
}

func (h host) Stray(_ context.Context, use cluster.AgentUse) (string, error) {
	if h.running && use.Resource == "app" {
		return "stop it", nil
	}
	return "", nil
}

// state has app running on n1, and probed on n2.
func state(t *testing.T, appMeta, rest string) *cluster.State {
	t.Helper()
	cfg, err := config.Parse(config.Source{Name: "test.hcl", Text: []byte(`
cluster "c" { fencing = false }
resource "vip" {
  agent  = "ha:ip"
  params = { address = "192.0.2.1/24" }
}
resource "disk" { agent = "ocf:heartbeat:Filesystem" }
resource "app" {
  agent = "systemd:app"
  meta  = {` + appMeta + `}
}
` + rest)})
	if err != nil {
		t.Fatal(err)
	}
	member := func(name string, last cluster.HistoryEntry) cluster.Member {
		return cluster.Member{Name: name, State: cluster.NodeOnline, History: []cluster.ResourceHistory{{ID: "app", Operations: []cluster.HistoryEntry{last}}}}
	}
	return &cluster.State{Config: *cfg, Members: []cluster.Member{
		member("n1", cluster.HistoryEntry{Operation: "start", CallID: 1}),
		member("n2", cluster.HistoryEntry{Operation: "monitor", CallID: 1, RC: cluster.CodeNotRunning}),
	}}
}

func TestInspect(t *testing.T) {
	const banVIP = "location \"l\" {\n resource = \"vip\"\n node = \"n2\"\n score = -infinity\n}\n"
	const site = `group "site" { members = ["vip", "app"] }` + "\n"
	for name, tt := range map[string]struct {
		node, meta, rest   string
		change             func(n2 *cluster.Member)
		cannotStart, stray bool
	}{
		"a spare":             {node: "n2", rest: site, cannotStart: true, stray: true},
		"the active node":     {node: "n1", rest: site},
		"its group is banned": {node: "n2", rest: site + banVIP, stray: true},
		"on a shared disk":    {node: "n2", rest: `group "site" { members = ["disk", "app"] }`, stray: true},
		"stopped on purpose":  {node: "n2", meta: `target_role = "Stopped"`, stray: true},
		"in standby":          {node: "n2", rest: `node "n2" { standby = true }`, stray: true},
		"unmanaged":           {node: "n2", meta: `is_managed = false`},
		"in maintenance":      {node: "n2", meta: `maintenance = true`, cannotStart: true},
		"node in maintenance": {node: "n2", rest: `node "n2" { maintenance = true }`, cannotStart: true},
		"a witness":           {node: "n2", change: func(m *cluster.Member) { m.Witness = true }},
		"not probed yet":      {node: "n2", change: func(m *cluster.Member) { m.History = nil }, cannotStart: true},
		"transient maintenance": {node: "n2", cannotStart: true, change: func(m *cluster.Member) {
			m.Attributes = []cluster.NVPair{{Name: "maintenance", Value: "true"}}
		}},
		"after a failed start": {node: "n2", cannotStart: true, stray: true, change: func(m *cluster.Member) {
			m.Attributes = []cluster.NVPair{{Name: "fail-count-app#start_0", Value: "INFINITY"}}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := state(t, tt.meta, tt.rest)
			if tt.change != nil {
				tt.change(&s.Members[1])
			}
			expect := func(h host, want Findings) {
				t.Helper()
				got, err := Inspect(t.Context(), h, s, tt.node, time.Unix(1e9, 0))
				if len(got.Strays) == 0 {
					got.Strays = nil
				}
				if err != nil || !reflect.DeepEqual(got, want) {
					t.Errorf("%+v: %+v, %v; want %+v", h, got, err, want)
				}
			}
			var missing, running Findings
			if tt.cannotStart {
				missing.CannotStart = []Obstacle{{"app", "no program"}}
			}
			if tt.stray {
				running.Strays = []Stray{{"app", "stop it", []string{"n1"}}}
			}
			expect(host{}, Findings{})
			expect(host{missing: true}, missing)
			expect(host{running: true}, running)
		})
	}
}

func TestOnlyAnExcludedNodeMayFailValidate(t *testing.T) {
	const clone = `clone "db" {; resource = "disk"; promotable = true; };`
	for rest, want := range map[string]int{
		`location "l" {; resource = "app"; node = "n2"; score = -1; }`:                                         1,
		clone + `colocation "c" {; resource = "app"; with = "db"; with_role = "Promoted"; score = infinity; }`: 0,
		`node "n2" { maintenance = true }`:                                                                     0,
		`group "g" {; members = ["app"]; meta = { maintenance = true }; }`:                                     0,
		`colocation "c" {; resource = "app"; with = "disk"; score = -infinity; }`:                              0,
	} {
		s := state(t, "", strings.ReplaceAll(rest, ";", "\n"))
		s.Members[1].Attributes = []cluster.NVPair{{Name: "#validate-app", Value: "failed typo"}}
		if got, err := Inspect(t.Context(), host{}, s, "n2", time.Unix(1e9, 0)); err != nil || len(got.Excluded) != want {
			t.Errorf("%s: %+v, %v", rest, got, err)
		}
	}
}
