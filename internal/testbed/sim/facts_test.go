package sim

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/tier"
	"linuxha/internal/view/health"
)

// Decisions read facts, and never the events or the availability history.

func eraseHistory(past cluster.Chronicle, step history.Step) cluster.Chronicle {
	if step.After.FormatInUse() < cluster.FormatFacts {
		return history.Follow(past, step)
	}
	step.After.Events = nil
	return cluster.Chronicle{}
}

// decisions returns all log entries, operations and fence calls of a run, and each node's problems
// every few seconds. Outages are apart, because the history may excuse a planned one.
func decisions(seed uint64, follow history.Follower) (lines, outages []string, r *Result) {
	o := Options{Length: 2 * time.Minute, Database: seed%4 == 1, Tiebreaker: seed%5 == 2, history: follow}
	due := map[*Host]time.Duration{}
	o.observe = func(h *Host, ready *event.Ready) {
		note := func(what ...any) { lines = append(lines, fmt.Sprintln(h.w.now, h.name, what)) }
		if ready.Persist != nil {
			for _, e := range ready.Persist.Entries {
				note("entry", e.GetIndex(), crc32.ChecksumIEEE(e.GetData()))
			}
		}
		for _, op := range ready.Operations {
			note(op.Action, op.Name)
		}
		for _, call := range ready.Fences {
			note(call.Action, call.Target, call.Device)
		}
		if h.w.now >= due[h] && h.answers() {
			due[h] = h.w.now + 5*time.Second
			var problems []string
			for _, p := range health.Of(h.view(), nil).Problems {
				if p.Code == "service-down" || p.Code == "not-promoted" {
					outages = append(outages, fmt.Sprintln(h.w.now, h.name, p.Code, p.Object))
				} else {
					problems = append(problems, p.Code+" "+p.Object)
				}
			}
			slices.Sort(problems) // by severity otherwise, which is lower for an outage that is known to be planned
			note(problems)
		}
	}
	r = Run(seed, o)
	return lines, outages, r
}

func TestErasingTheHistoryChangesNoDecision(t *testing.T) {
	tier.CI(t)
	for seed := range tier.Pick[uint64](4, 20, 1000) {
		want, outages, r := decisions(seed, nil)
		if r.Failed() {
			t.Errorf("seed %d: %v", seed, r.Breaches[0])
		}
		got, shown, _ := decisions(seed, eraseHistory)
		if i := slices.IndexFunc(outages, func(x string) bool { return !slices.Contains(shown, x) }); i >= 0 {
			t.Errorf("seed %d: without history, this is not shown: %s", seed, outages[i])
		}
		got, want = append(got, "the end"), append(want, "the end")
		for i := range want {
			if got[i] != want[i] {
				t.Errorf("seed %d, with history:\n%swithout:\n%s", seed, want[i], got[i])
				break
			}
		}
	}
}

func TestAPanicInTheHistoryStopsNoFailover(t *testing.T) {
	world := shape(3)
	world.Seed = 1000
	s := newStage(t, world)
	s.history = func(past cluster.Chronicle, step history.Step) cluster.Chronicle {
		if len(step.After.Fencings) > 0 {
			panic("planted")
		}
		return history.Follow(past, step)
	}
	if !s.form() {
		t.Fatal(s.truth.Breaches)
	}
	owner := s.runs("r1")
	s.crash(owner)
	s.await(30, "the services run again", s.served)
	s.boot(owner)
	s.await(60, "all is well", func() bool { return s.well() == "" })
	for _, h := range s.hosts {
		if problems := health.Of(h.view(), nil).Problems; !slices.ContainsFunc(problems, func(w client.Warning) bool { return w.Code == "history-incomplete" }) {
			t.Errorf("%s reports %v", h.name, problems)
		}
	}
}

// The entry that raises the format must not undo a fact that was committed just before it.
func TestNoFactIsLostInTheUpgrade(t *testing.T) {
	world := slowDisk(shape(3))
	world.Format = cluster.FormatGuests
	perhaps(t, world, 4, func(s *stage) {
		var committed []string
		for n := 0; !s.host(1).answers() || s.host(1).daemon.state.FormatInUse() < cluster.FormatFacts; n++ {
			if n == 1000 {
				t.Fatalf("%v: the format is not raised", s)
			} else if n%50 == 0 && n/50 < len(s.hosts) {
				s.hosts[n/50].next = true
				s.hosts[n/50].daemonStep(event.Stopping{Restart: true})
			}
			p := cluster.HostProblem{Code: strconv.Itoa(n), Severity: "warning"}
			s.ask(s.host(1), event.Request{Commands: []cluster.Command{{Event: p.Event("other")}}}, func(r event.Reply) {
				if r.Err == nil {
					committed = append(committed, p.Code)
				}
			})
			s.pass(0.03)
		}
		s.pass(2)
		for _, h := range s.hosts {
			facts := h.daemon.state.Facts.Node("other")
			if i := slices.IndexFunc(committed, func(code string) bool { return facts.Problem(code).Code == "" }); i >= 0 || committed == nil {
				t.Errorf("%v: %s lacks number %d of %d facts", s, h.name, i, len(committed))
			}
		}
	})
}
