package sim

import (
	"fmt"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// A daemon ends while services that are left alone run on (SAFETY.md#detaching).

// detachOwner leaves r1 alone in one of the ways, and stops the daemon of its host. It returns
// that host, another one, and the question whether r1 is not where it was.
func (s *stage) detachOwner(way string) (n, other int, disturbed func() bool) {
	n = s.runs("r1")
	home := s.host(n).name
	config := s.shape.config()
	leftAlone[way](&config, home)
	s.wish(n, apply(config))
	s.pass(2)
	s.leave(n)
	s.await(15, "the daemon ends", s.ended(n))
	return n, n%len(s.hosts) + 1, func() bool { o := s.truth.Owners("r1"); return len(o) != 1 || o[0] != home }
}

// TestDetachAndReturn: nobody is fenced or reset, and the service is never stopped.
func TestDetachAndReturn(t *testing.T) {
	for way := range leftAlone {
		for i, world := range []Shape{shape(2), shape(3), watchdogs(shape(3)), noFencing(shape(3))} {
			t.Run(fmt.Sprint(way, i), func(t *testing.T) {
				play(t, world, func(s *stage) {
					since := s.boots()
					n, other, disturbed := s.detachOwner(way)
					s.never(30, "r1 was disturbed without its daemon", disturbed)
					s.begin(n)
					s.never(10, "r1 was disturbed when the daemon came back", disturbed)
					s.wish(other, apply(s.shape.config()))
					s.never(5, "r1 was disturbed at the end of the maintenance", disturbed)
					s.noShots(since, n, other)
				})
			})
		}
	}
}

// TestDetachedKeepsWhatItHolds: the maintenance ends while the daemon is away. The service
// starts elsewhere only when its host is known to be off.
func TestDetachedKeepsWhatItHolds(t *testing.T) {
	for name, end := range map[string]func(s *stage, n, other int){
		"boot": func(s *stage, n, _ int) { s.crash(n); s.host(n).stopped = false; s.boot(n) },
		"fence": func(s *stage, n, other int) {
			s.wish(other, event.Request{Fence: &event.FenceRequest{Node: s.host(n).name, Action: cluster.FenceOff}})
		},
		"confirm": func(s *stage, n, other int) { s.crash(n); s.wish(other, event.Request{Confirm: s.host(n).name}) },
	} {
		t.Run(name, func(t *testing.T) {
			play(t, shape(3), func(s *stage) {
				n, other, disturbed := s.detachOwner("node")
				s.wish(other, apply(s.shape.config()))
				s.wish(other, event.Request{Refresh: &cluster.HistoryForget{}})
				s.never(20, "r1 was started a second time", disturbed)
				for what, command := range map[string]cluster.Command{
					"its removal":             {Remove: &cluster.Remove{Node: s.host(n).name, RaftID: s.host(n).disk.stored.Identity.RaftID}},
					"the stop of the cluster": {Stop: &cluster.StopStep{Step: cluster.StopAsked}},
				} {
					if s.wish(other, event.Request{Commands: []cluster.Command{command}}).Err == nil {
						t.Errorf("%v: %s was not refused", s, what)
					}
				}
				end(s, n, other)
				s.await(5, "r1 ends with its host", disturbed)
				s.await(40, "r1 runs again", func() bool { return len(s.truth.Owners("r1")) == 1 })
			})
		})
	}
}

// TestAllDetach: all daemons end during the maintenance of the cluster, together or in turn.
// The first one that is back has no quorum for long, and stops nothing for that.
func TestAllDetach(t *testing.T) {
	for _, apart := range []float64{0, 10} {
		for _, world := range []Shape{shape(3), watchdogs(shape(3))} {
			play(t, world, func(s *stage) {
				since, config := s.boots(), s.shape.config()
				leftAlone["cluster"](&config, "")
				s.wish(1, apply(config))
				s.pass(2)
				stops := s.stats["operation stop"]
				for n := range s.hosts {
					s.leave(n + 1)
					s.pass(apart)
				}
				s.await(20, "all daemons end", s.ended(1, 2, 3))
				for n := range s.hosts {
					s.pass(20)
					s.begin(n + 1)
				}
				s.await(20, "all are back", func() bool { return s.well() == "" })
				s.wish(1, apply(s.shape.config()))
				s.pass(5)
				if more := s.stats["operation stop"] - stops; more > 0 {
					t.Errorf("%v: %d services were stopped", s, more)
				}
				s.noShots(since, 1, 2, 3)
			})
		}
	}
}

// TestAPrimaryFailsItsProbe: its daemon returns during maintenance, and the agent gives no
// answer. Nothing may stop the instance, and nothing shows its role, so it keeps its grant.
func TestAPrimaryFailsItsProbe(t *testing.T) {
	world := shape(2)
	world.Promotable = true
	play(t, world, func(s *stage) {
		s.await(90, "an instance is promoted", func() bool { return s.primary() > 0 })
		n, config := s.primary(), s.shape.config()
		onNode(&config, s.host(n).name, "maintenance")
		s.wish(n, apply(config))
		s.pass(2)
		s.leave(n)
		s.await(15, "the daemon ends", s.ended(n))
		s.agent = append(s.agent, agentTrouble{host: n - 1, action: "monitor", fault: agentFails, until: s.now + seconds(5)})
		s.begin(n)
		s.never(30, "the other instance is promoted", func() bool { return s.primary() == 3-n })
		s.wish(n, apply(s.shape.config()))
		s.await(60, "there is a primary after the maintenance", func() bool { return s.primary() > 0 })
	})
}

// A maintenance until the next boot, as crm_attribute -l reboot sets it, counts like a configured one.
func TestDetachInATransientMaintenance(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		n := s.runs("r1")
		maintenance := func(value string) event.Request {
			return event.Request{Commands: []cluster.Command{{Attribute: &cluster.AttributeChange{Node: s.host(n).name, Name: "maintenance", Value: value}}}}
		}
		s.wish(n, maintenance("true"))
		s.pass(2)
		s.leave(n)
		s.await(15, "the daemon ends", s.ended(n))
		s.begin(n)
		s.never(10, "r1 was disturbed", func() bool { return s.runs("r1") != n })
		s.wish(n, maintenance("false"))
	})
}
