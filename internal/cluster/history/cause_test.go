package history

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
)

const involvedConfig = `
fence_device "power" { agent = "fence_x" }
resource "other" { agent = "ocf:test:x" }
resource "x" { agent = "ocf:test:x" }
resource "y" { agent = "ocf:test:x" }
`

// The availability history has its own test of whether a start waits for a fencing, because it is
// part of Apply, which cannot run the scheduler and must not change with it.
func TestHoldsUpAgreesWithTheScheduler(t *testing.T) {
	const (
		group  = `group "g" { members = ["x", "y"] }`
		clone  = `clone "c" { resource = "x" }`
		unique = "clone \"c\" {\n resource = \"x\"\n meta = { globally_unique = true, clone_max = 1 }\n}"
		order  = "order \"o\" {\n first = \"x\"\n then = \"other\"\n}"
	)
	for _, tt := range []struct {
		name, config string
		probed       []string // found stopped on the lost node, which runs "other"
		unreported   bool
		waits        bool
	}{
		{name: "probed", probed: []string{"x"}},
		{name: "not probed", waits: true},
		{name: "no report", probed: []string{"x"}, unreported: true, waits: true},
		{name: "tied to what ran there", config: order, probed: []string{"x"}, waits: true},
		{name: "a group", config: group, probed: []string{"x", "y"}},
		{name: "a group probed in part", config: group, probed: []string{"x"}, waits: true},
		{name: "a clone", config: clone, probed: []string{"x"}},
		{name: "a clone not probed", config: clone, waits: true},
		{name: "a unique clone not probed", config: unique, waits: true},
		{name: "a unique clone", config: unique, probed: []string{"x:0"}}, // its histories go by instance
	} {
		t.Run(tt.name, func(t *testing.T) {
			cfg, err := config.Parse(config.Source{Text: []byte(involvedConfig + tt.config)})
			if err != nil {
				t.Fatal(err)
			}
			s := &cluster.State{Config: *cfg, Format: cluster.Format, Members: []cluster.Member{
				{Name: "a", State: cluster.NodeOnline, Reported: true}, {Name: "b", State: cluster.NodeLost, Reported: !tt.unreported},
			}}
			lost := s.Member("b")
			probe := func(id string, rc int) {
				h := cluster.ResourceHistory{ID: id, Agent: cfg.FindResource("x").Agent}
				h.Record(cluster.HistoryEntry{Operation: "monitor", CallID: 1, RC: rc, TransitionKey: cluster.TransitionKey(1, 1, cluster.CodeNotRunning, "l")})
				lost.History = append(lost.History, h)
			}
			probe("other", cluster.CodeOK)
			for _, id := range tt.probed {
				probe(id, cluster.CodeNotRunning)
			}
			service := s.Agreed().ServiceOf("x")
			if waits, held := startWaits(t, s, service), waitsForFencing(s, lost, service); waits != tt.waits || held != waits {
				t.Errorf("waits by the scheduler: %t, by holdsUp: %t, want %t", waits, held, tt.waits)
			}
		})
	}
}

// startWaits reports whether the scheduler orders a start of the service after a fencing.
func startWaits(t *testing.T, s *cluster.State, service *cluster.Service) bool {
	now := time.Now()
	input := placement.Status(s, now)
	input.Quorate = true
	plan, err := scheduler.Schedule(placement.Config(s), input, now, scheduler.Options{})
	if err != nil {
		t.Fatal(err)
	}
	late := map[int]bool{}
	starts, waits := false, false
	for _, i := range plan.InOrder() {
		a := &plan.Actions[i]
		late[a.ID] = a.Kind == cluster.ActionFence || slices.ContainsFunc(a.After, func(id int) bool { return late[id] })
		if a.Kind == cluster.ActionStart && slices.Contains(service.Parts, a.Resource) {
			starts, waits = true, waits || late[a.ID]
		}
	}
	if !starts {
		t.Fatal("the plan does not start it")
	}
	return waits
}
