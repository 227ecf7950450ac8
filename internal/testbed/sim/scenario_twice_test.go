package sim

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// A service may run where no grant of its name says so (SAFETY.md#grants).

// changedStack is a stack of one resource, whose parameters differ from those under any other name.
func (s *stage) changedStack(name string) cluster.Config {
	c := s.stack("group", []string{name})
	c.FindResource(name).Params = attributes(name+"-params", "version", name)
	return c
}

func withoutProbes(c cluster.Config) cluster.Config {
	c.Options = append(attributes("no-probes", "enable-startup-probes", "false"), c.Options...)
	return c
}

func TestAChangedRenameWaitsForAnUnfencedNode(t *testing.T) {
	world := noFencing(oneService(3))
	world.NoQuorum = "freeze"
	play(t, world, func(s *stage) {
		s.wish(s.leader(), apply(s.changedStack("a")))
		s.awaitStack([]string{"a"})
		owner := s.runs("a")
		s.watchStack("group")
		s.isolate(owner)
		s.pass(10)
		for _, config := range []cluster.Config{s.changedStack("a3"), s.shape.config(), s.changedStack("a2")} {
			s.wish(s.leader(), apply(config))
			s.pass(10)
		}
		s.slowStops = true
		s.heal(owner)
		s.awaitStack([]string{"a2"})
		s.dropStack()
	})
}

func TestAChangedRenameStartsAfterTheFencing(t *testing.T) {
	perhaps(t, oneService(3), 3, func(s *stage) {
		s.wish(s.leader(), apply(s.changedStack("a")))
		s.awaitStack([]string{"a"})
		s.watchStack("group")
		s.crash(s.runs("a"))
		s.pass(3)
		s.wish(s.leader(), apply(s.changedStack("a2")))
		s.awaitStack([]string{"a2"})
		s.dropStack()
	})
}

// Otherwise the first probes of the new name wait for the stop.
func TestAChangedRenameWithoutProbes(t *testing.T) {
	play(t, oneService(3), func(s *stage) {
		s.wish(s.leader(), apply(s.changedStack("a")))
		s.awaitStack([]string{"a"})
		s.watchStack("group")
		s.slowStops = true
		s.wish(s.leader(), apply(withoutProbes(s.changedStack("a2"))))
		s.awaitStack([]string{"a2"})
		s.dropStack()
	})
}

// duringWindow returns an option that is set from 10 to 30 seconds from now.
func (s *stage) duringWindow(name, value string) []cluster.AttrSet {
	in := func(d time.Duration) string { return epoch.Add(s.now + d).UTC().Format(time.RFC3339) }
	window := &settings.DateExpr{Operation: "in_range", Start: in(10 * time.Second), End: in(30 * time.Second)}
	sets := attributes("window", name, value)
	sets[0].Rule = &settings.Rule{Conditions: []settings.Condition{{Date: window}}}
	return sets
}

func TestMovedByHandInATimedMaintenance(t *testing.T) {
	for _, way := range []string{"cluster", "node", "resource"} {
		t.Run(way, func(t *testing.T) {
			play(t, oneService(3), func(s *stage) {
				n, config := s.runs("r1"), s.shape.config()
				switch way {
				case "cluster":
					config.Options = append(config.Options, s.duringWindow("maintenance-mode", "true")...)
				case "node":
					node := cluster.Node{Name: s.host(n).name, Attributes: s.duringWindow("maintenance", "true")}
					config.Nodes = append(config.Nodes, node)
				case "resource":
					config.FindResource("r1").Meta = s.duringWindow("is-managed", "false")
				}
				s.wish(n, apply(config))
				s.pass(18)
				settle := s.moveByHand(n, s.host(s.next(n)))
				settle()
			})
		})
	}
}

func TestMovedByHandWithoutProbes(t *testing.T) {
	for way := range leftAlone {
		t.Run(way, func(t *testing.T) {
			play(t, oneService(3), func(s *stage) {
				n := s.runs("r1")
				to := s.host(s.next(n))
				s.wish(n, apply(withoutProbes(s.shape.config())))
				s.crash(s.next(n)) // a boot erases its history
				s.boot(s.next(n))
				s.pass(60)
				s.maintain(way, withoutProbes(s.shape.config()))
				if m := s.agreedState().Member(to.name); m.State != cluster.NodeOnline || m.HistoryOf("r1") != nil {
					t.Fatalf("%v: %s is %s, or was probed", s, m.Name, m.State)
				}
				settle := s.moveByHand(n, to)
				s.wish(n, apply(withoutProbes(s.shape.config())))
				settle()
				if left := s.agreedState().Member(to.name).MustProbe; len(left) > 0 {
					t.Errorf("%v: probes stay enabled for %v", s, left)
				}
				s.wish(n, apply(s.shape.config())) // the final cleanup needs probes
			})
		})
	}
}
