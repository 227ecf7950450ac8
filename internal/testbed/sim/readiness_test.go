package sim

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/event"
	"linuxha/internal/view/readiness"
)

var forecasts = flag.Uint64("forecasts", 40, "in how many random worlds a forecast is compared with what happens")

func (s *stage) agreedState() *cluster.State { return s.host(s.leader()).daemon.state }

func (s *stage) forecast() *readiness.Model {
	state := s.agreedState()
	return readiness.New(readiness.Facts{State: state, Now: state.Events[len(state.Events)-1].Time, Leader: s.host(s.leader()).name})
}

// reallyServing returns where the simulated hosts run a service, whatever the cluster believes.
func (s *stage) reallyServing(state *cluster.State, v *cluster.Service) []string {
	on, _ := v.Where(state.Members, func(m *cluster.Member, part string) cluster.Presence {
		h := s.hosts[slices.IndexFunc(s.hosts, func(h *Host) bool { return h.name == m.Name })]
		switch p := h.agents.active[part]; {
		case !h.power || p == nil:
			return cluster.Absent
		case p.promoted:
			return cluster.Primary
		}
		return cluster.Present
	})
	return on
}

// watchPlansDuringStops returns a set that gains each service for which a new plan is made between
// its stop and its start. A stopped service has no stickiness, so that plan may choose another node.
// Whether it is made depends on the agents' timing, which no forecast knows.
func (s *stage) watchPlansDuringStops(placed map[string][]string) map[string]bool {
	replanned := map[string]bool{}
	s.observe = func(leader *Host, r *event.Ready) {
		if r.Schedule == nil {
			return
		}
		state := leader.daemon.state
		for _, v := range state.Agreed().Services() {
			for _, node := range placed[v.ID] {
				if s.byName[node].awaitsStart(state, v) {
					replanned[v.ID] = true
				}
			}
		}
	}
	return replanned
}

// awaitsStart reports whether a part of a service has been stopped on h, and its start has not begun.
func (h *Host) awaitsStart(state *cluster.State, v *cluster.Service) bool {
	return slices.ContainsFunc(v.Parts, func(part string) bool {
		starts := func(r *agentRun) bool { return !r.ended && r.op.Resource == part }
		if h.agents.active[part] != nil || slices.ContainsFunc(h.agents.runs, starts) {
			return false
		}
		return h.power && !state.Member(h.name).MayRun(part)
	})
}

// drawFault breaks something at random, and says what.
func (s *stage) drawFault(rng *rand.Rand) report.Fault {
	n := 1 + rng.IntN(len(s.hosts))
	switch devices, kind := s.shape.devices(), rng.IntN(6); {
	case kind == 0 && len(devices) > 0:
		i := rng.IntN(len(devices))
		s.devices[i].fails = s.now + time.Hour
		return report.Fault("device:" + devices[i])
	case kind == 1:
		for _, h := range s.hosts {
			h.agents.die("r1")
		}
		return "process:r1"
	case kind == 2: // simulated members tell of one link
		s.World.begin(Fault{Kind: "carrier", Host: n - 1, Link: -1, For: time.Hour})
		return report.Fault("cable:" + s.host(n).name + ":1")
	}
	s.crash(n)
	return report.Fault("node:" + s.host(n).name)
}

// In random worlds one or two things fail. What was said to come back does, and where it was
// said to; what was said to stay away does.
func TestForecastsComeTrue(t *testing.T) {
	outcomes := map[report.Outcome]int{}
	for seed := range *forecasts {
		shape, rng := shapeOf(7000+seed), rand.New(rand.NewPCG(seed, 9))
		shape.Lying, shape.Versions, shape.Format, shape.Many = false, "", 0, 0
		s := newStage(t, shape)
		if !s.form() {
			t.Fatalf("%v: no cluster", s)
		}
		s.pass(30)
		state, model := s.agreedState(), s.forecast()
		before := map[string][]string{}
		for _, v := range state.Agreed().Services() {
			before[v.ID] = s.reallyServing(state, v)
		}
		var faults []report.Fault
		for range 1 + rng.IntN(2) {
			faults = append(faults, s.drawFault(rng))
		}
		said := model.WhatIf(slices.Compact(faults)...)
		replanned := s.watchPlansDuringStops(before)
		s.pass(120)
		for _, v := range state.Agreed().Services() {
			e := said.On(v.ID)
			if e == nil {
				e = &report.Effect{Outcome: report.Stays, To: before[v.ID]}
			}
			outcomes[e.Outcome]++
			// What runs on a node that is cut off serves nobody.
			on := slices.DeleteFunc(s.reallyServing(state, v), func(node string) bool { return slices.Contains(said.Lost, node) })
			// Of two failures either may be dealt with first, which changes where there is most room.
			elsewhere := len(faults) > 1 && e.Outcome == report.Moves && len(on) == len(e.To)
			placedAgain := e.Outcome == report.Restarts && replanned[v.ID] && len(on) == len(e.To)
			if !slices.Equal(on, e.To) && !elsewhere && !placedAgain {
				world, _ := json.Marshal(shape)
				t.Errorf("%v: if %s, %s on %v %s %v %s; it is on %v\n%s", s, said.Text, v.ID, before[v.ID], e.Outcome, e.To, e.Why, on, world)
			}
		}
	}
	if t.Log(outcomes); len(outcomes) < 6 {
		t.Error("not every outcome was tried")
	}
}

func (s *stage) beginDrill(service string) cluster.Drill {
	s.t.Helper()
	d, _, _, err := s.forecast().Drill(s.agreedState().Agreed().ServiceOf(service), false)
	if err != nil {
		s.t.Fatal(err)
	}
	if r := s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Drill: &d}}}); r.Err != nil {
		s.t.Fatal(r.Err)
	}
	return d
}

func (s *stage) drillEnds() cluster.Drill {
	s.t.Helper()
	s.await(60, "the drill ends", func() bool { return s.leader() > 0 && s.agreedState().OpenDrill() == nil })
	drills := s.agreedState().Chronicle.Drills
	return drills[len(drills)-1]
}

// Whichever host dies at whichever moment of a drill, the drill ends, no move is left, and all
// nodes have the same chronicle.
func TestADrillLeavesNothingBehind(t *testing.T) {
	for victim := 0; victim <= 3; victim++ {
		for _, after := range []float64{0, 0.05, 0.3} {
			t.Run(fmt.Sprint(victim, after), func(t *testing.T) {
				perhaps(t, shape(3), 1, func(s *stage) {
					planned := s.beginDrill("g")
					if s.pass(after); victim > 0 {
						s.crash(victim)
					}
					if d := s.drillEnds(); victim == 0 && (d.Result != cluster.DrillPassed || d.To != planned.To || d.Outage <= 0) {
						t.Errorf("planned %+v, done %+v", planned, d)
					}
					s.await(60, "all is served", s.served)
					if s.pass(10); victim > 0 {
						s.boot(victim)
					}
					s.pass(30)
					want, _ := json.Marshal(s.agreedState().Chronicle)
					for _, h := range s.hosts {
						if got, _ := json.Marshal(h.daemon.state.Chronicle); string(got) != string(want) || len(h.daemon.state.Moves) > 0 {
							t.Errorf("%s has moves %v, and\n%s\nthe leader\n%s", h.name, h.daemon.state.Moves, got, want)
						}
					}
				})
			})
		}
	}
}

func TestADrillSurvivesAReload(t *testing.T) {
	for reloaded := 1; reloaded <= 3; reloaded++ {
		t.Run(fmt.Sprint(reloaded), func(t *testing.T) {
			play(t, shape(3), func(s *stage) {
				source := s.host(s.owner())
				s.holdNext("stop", source)
				planned := s.beginDrill("r1")
				s.await(10, "the stop begins", func() bool { return source.running("stop") != nil })
				s.host(reloaded).daemonStep(event.Stopping{Restart: true})
				s.pass(3)
				s.agent = nil
				s.release(source, "stop")
				if d := s.drillEnds(); d.Result != cluster.DrillPassed || d.To != planned.To {
					t.Errorf("planned %+v, done %+v", planned, d)
				}
			})
		})
	}
}

// SAFETY.md#overrides: where people have put a service, it is again after a drill.
func TestADrillKeepsPeoplesMove(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.wish(1, moveTo("n2"))
		kept := func() bool {
			moves := s.agreedState().Moves
			return len(moves) == 1 && moves[0].Stays() && moves[0].Node == "n2"
		}
		s.await(30, "it is moved", kept)
		s.pass(5)
		s.beginDrill("r1")
		if d := s.drillEnds(); d.Result != cluster.DrillPassed || d.To == "n2" {
			t.Errorf("%+v", d)
		}
		s.await(30, "it is back", func() bool { return kept() && slices.Equal(s.truth.Owners("r1"), []string{"n2"}) })
	})
}

// An older daemon would stop at a drill in the log, and drop a chronicle from its snapshots.
func TestNoChronicleBeforeItsFormat(t *testing.T) {
	old := shape(3)
	old.Format = 4
	play(t, old, func(s *stage) {
		r := s.wish(1, event.Request{Commands: []cluster.Command{{Drill: &cluster.Drill{Service: "r1"}}}})
		if r.Err == nil || r.Err.Text != cluster.NoChronicle {
			t.Errorf("a drill: %v", r.Err)
		}
		if data, _ := cluster.EncodeState(s.agreedState()); strings.Contains(string(data), "chronicle") {
			t.Error("the state has a chronicle")
		}
	})
}
