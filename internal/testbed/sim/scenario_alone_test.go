package sim

import (
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// A daemon is told to stop while people have told the cluster to leave alone what runs there
// (SAFETY.md#detaching).

// leftAlone are the ways of saying so, for a host that runs r1.
var leftAlone = map[string]func(c *cluster.Config, node string){
	"node": func(c *cluster.Config, node string) { onNode(c, node, "maintenance") },
	"cluster": func(c *cluster.Config, _ string) {
		c.Options = append(c.Options, attributes("all", "maintenance-mode", "true")...)
	},
	"resource": func(c *cluster.Config, _ string) {
		c.FindResource("r1").Meta = attributes("r1-alone", "is-managed", "false")
	},
}

// beforeDetaching is a world of a version whose nodes cannot detach.
func beforeDetaching(s Shape) Shape { s.Format = 3; return s }

// TestWhatIsLeftAloneKeepsTheDaemon: the daemon stays, and the cluster says why. People take
// the stop back, or let the service be stopped. Nobody is fenced, and nothing runs twice.
func TestWhatIsLeftAloneKeepsTheDaemon(t *testing.T) {
	for way, leave := range leftAlone {
		for _, back := range []bool{true, false} {
			play(t, beforeDetaching(shape(3)), func(s *stage) {
				s.await(20, "r1 runs", func() bool { return len(s.truth.Owners("r1")) == 1 })
				n := s.runs("r1")
				home, since := s.host(n).name, s.boots()
				moved := func() bool { o := s.truth.Owners("r1"); return len(o) != 1 || o[0] != home }
				config := s.shape.config()
				leave(&config, home)
				s.wish(n, apply(config))
				s.pass(2)
				s.leave(n)
				s.never(20, "the daemon ended, or r1 did", func() bool { return s.host(n).daemon == nil || moved() })
				if !s.saysWhy(home) {
					t.Errorf("%v: %s: no event says why %s does not leave", s, way, home)
				}
				if back {
					s.host(n).stopped = false
					s.host(n).daemonStep(event.Stopping{Restart: true})
					s.never(20, "r1 ended when the stop was taken back", moved)
					s.await(5, "the node is online again", func() bool { m := s.member(n); return m != nil && m.State == cluster.NodeOnline })
				}
				s.wish(n, apply(s.shape.config()))
				if !back {
					s.await(30, "the daemon ends when r1 may be stopped", s.ended(n))
					s.await(10, "r1 runs elsewhere", func() bool { return s.served() && moved() })
				}
				s.noShots(since, 1, 2, 3)
				s.begin(n)
			})
		}
	}
}

// saysWhy tells whether an event says that a node cannot leave, and how to end that.
func (s *stage) saysWhy(node string) bool {
	for _, e := range s.host(s.leader()).daemon.state.Events {
		if e.Kind == "alarm" && e.Node == node && strings.Contains(e.Text, "r1") && (strings.Contains(e.Text, " ready") || strings.Contains(e.Text, "ha resource manage r1")) {
			return true
		}
	}
	return false
}

// TestAllAreAskedWhileLeftAlone: all daemons are told to stop during the maintenance of the
// cluster. People can still end that, and then all end in good order.
func TestAllAreAskedWhileLeftAlone(t *testing.T) {
	play(t, beforeDetaching(shape(3)), func(s *stage) {
		since := s.boots()
		config := s.shape.config()
		leftAlone["cluster"](&config, "")
		s.wish(1, apply(config))
		s.pass(2)
		for n := range s.hosts {
			s.leave(n + 1)
		}
		s.never(10, "a service ended", func() bool { return !s.served() })
		if r := s.wish(1, apply(s.shape.config())); r.Err != nil {
			t.Errorf("%v: end the maintenance: %v", s, r.Err)
		}
		s.await(30, "all daemons end", s.ended(1, 2, 3))
		s.idle(1, 2, 3)
		s.begin(1, 2)
		s.await(20, "two serve", s.goesOn)
		s.noShots(since, 1, 2, 3)
		s.begin(3)
		s.pass(5)
	})
}
