package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/sim/truth"
	"linuxha/internal/testbed/tier"
)

// processes returns the running processes of some services. Each start makes a new one.
func (s *stage) processes(services []string) (all []*process) {
	for _, h := range s.hosts {
		for _, p := range h.agents.active {
			if slices.Contains(services, p.service) && slices.Contains(s.truth.Owners(p.service), h.name) {
				all = append(all, p)
			}
		}
	}
	return all
}

// restartProgress changes with every step of a restart: as a node applies one, and as an agent begins or ends.
func (s *stage) restartProgress() (progress string) {
	for _, h := range s.hosts {
		for _, x := range h.daemon.state.Restarts {
			progress += fmt.Sprint(h.name, x.Step)
		}
		for _, action := range []string{"demote", "stop", "start", "promote"} {
			if r := h.running(action); r != nil {
				progress += fmt.Sprint(h.name, action, r.began)
			}
		}
	}
	return progress
}

// SAFETY.md#overrides: whoever dies at whichever step, a restart that was committed replaces every
// process, and ends with the service running. No deadline helps: the simulator has none.
func TestARestartCompletesWhoeverDies(t *testing.T) {
	group := shape(3)
	group.Resources = 0
	for _, c := range []struct {
		world    Shape
		resource string
		services []string
	}{{group, "g", []string{"g1", "g2"}}, {withDatabase(), "database", []string{"database"}}} {
		for _, victim := range []string{"client", "leader", "owner", "the leader's daemon"} {
			t.Run(c.resource+"/"+victim, func(t *testing.T) {
				step, stride := 0, 3
				if tier.IsRelease() {
					stride = 1
				} else if tier.IsQuick() {
					stride = 7
				}
				for more := true; more && !t.Failed(); step += stride {
					perhaps(t, c.world, 1, func(s *stage) { more = s.restartAndKill(c.resource, c.services, victim, step) })
				}
				if step < 6 {
					t.Errorf("only %d steps were tried", step)
				}
			})
		}
	}
}

// restartAndKill reports whether the restart was still under way at the step.
func (s *stage) restartAndKill(resource string, services []string, victim string, step int) bool {
	s.await(90, "all services run", func() bool { return s.serves() == "" })
	s.pass(3)
	running := s.truth.Active(services[0])
	home := running[max(0, slices.IndexFunc(running, func(a truth.Activity) bool { return a.Promoted }))].Host
	owner := slices.IndexFunc(s.hosts, func(h *Host) bool { return h.name == home }) + 1
	leader, client := s.next(owner), s.next(s.next(owner))
	s.wish(owner, event.Request{Transfer: &s.host(leader).name})
	s.await(10, "another node leads", func() bool { return s.leader() == leader })
	s.pass(2)

	old, first := s.processes(services), s.agreedState().NextEvent
	ended := func() *cluster.Event {
		for _, e := range s.agreedState().Events {
			if e.Number >= first && e.Details[cluster.RestartEnded] != "" {
				return &e
			}
		}
		return nil
	}
	s.host(client).request(event.Request{Commands: []cluster.Command{{Restart: &cluster.Restart{Resource: resource, Limit: time.Hour}}}}, func(event.Reply) {})
	for range step {
		was := s.restartProgress()
		s.until(20*time.Second, 100*time.Microsecond, func() bool { return s.restartProgress() != was || ended() != nil })
	}
	underWay := ended() == nil
	switch n := map[string]int{"client": client, "leader": leader, "owner": owner}[victim]; {
	case !underWay:
	case n == 0:
		s.host(leader).kill()
		s.pass(0.5)
		s.host(leader).start()
	default:
		s.crash(n)
		defer s.boot(n)
	}

	s.pass(15) // a request that is not committed by then never is
	s.await(60, "no restart is left", func() bool { return s.leader() > 0 && len(s.agreedState().Restarts) == 0 })
	now, e := s.processes(services), ended()
	kept := slices.ContainsFunc(now, func(p *process) bool { return slices.Contains(old, p) })
	switch {
	case e == nil && step > 0:
		s.t.Errorf("%v, step %d: the restart has vanished", s, step)
	case e != nil && (e.Severity != "info" || kept):
		s.t.Errorf("%v, step %d: %s; an old process is left: %t", s, step, e.Text, kept)
	case resource == "g" && victim != "owner" && !s.owns(owner):
		s.t.Errorf("%v, step %d: the group has left %s", s, step, home)
	}
	s.await(60, "it serves again", func() bool {
		return resource == "g" && s.served() || slices.ContainsFunc(s.truth.Active(resource), func(a truth.Activity) bool { return a.Promoted })
	})
	return underWay
}
