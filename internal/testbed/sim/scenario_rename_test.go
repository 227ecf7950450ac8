package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/sim/truth"
)

// stack adds three resources to the configuration, each of which needs the one before it.
func (s *stage) stack(layout string, names []string) cluster.Config {
	c := s.shape.config()
	group := cluster.Resource{ID: "stack", Kind: cluster.Group}
	for i, name := range names {
		s.truth.Declare(truth.Service{Name: name, Anywhere: layout == "clone"})
		r := primitive(name)
		r.Params = attributes(name+"-params", "layer", name[:1])
		group.Children = append(group.Children, r)
		if layout == "spread" {
			c.Resources = append(c.Resources, r)
			c.Locations = append(c.Locations, cluster.Location{ID: "at-" + name, Resource: name, Node: hostName(i), Score: "100"})
			if i > 0 {
				c.Orders = append(c.Orders, cluster.Order{ID: "to-" + name, First: names[i-1], Then: name})
			}
		}
	}
	switch {
	case len(names) == 0:
	case layout == "group":
		c.Resources = append(c.Resources, group)
	case layout == "clone":
		c.Resources = append(c.Resources, cluster.Resource{ID: "stacks", Kind: cluster.Clone, Children: []cluster.Resource{group},
			Meta: attributes("stacks-meta", "notify", "true")})
	}
	return c
}

// watchStack fails the test if a layer is stopped below a running one, or runs under two names.
func (s *stage) watchStack(layout string) {
	s.onOperation = func(at *Host, op *event.Operation) {
		for _, h := range s.hosts {
			if !h.power || layout == "clone" && h != at || op.Name[0] > 'c' {
				continue
			}
			for name := range h.agents.active {
				below := op.Action == "stop" && op.Name[0] < name[0] && name[0] <= 'c'
				twice := op.Action == "start" && op.Name[0] == name[0]
				if below || twice {
					s.t.Errorf("%v: %s of %s on %s while %s runs on %s", s, op.Action, op.Name, at.name, name, h.name)
				}
			}
		}
	}
}

func (s *stage) awaitStack(names []string) {
	s.pass(40)
	for _, name := range []string{"a", "b", "c", "a2", "b2", "c2"} {
		if on := s.truth.Owners(name); (len(on) > 0) != slices.Contains(names, name) {
			s.t.Errorf("%v: %s runs on %v, want only %v", s, name, on, names)
		}
	}
}

func (s *stage) dropStack() {
	s.onOperation, s.slowStops = nil, false
	s.wish(s.leader(), apply(s.shape.config()))
}

func TestStopOrderSurvivesAFault(t *testing.T) {
	before := []string{"a", "b", "c"}
	faults := map[string]func(*stage, int){
		"restart": func(s *stage, n int) { s.restart(n, 100*time.Millisecond) },
		"crash":   func(s *stage, n int) { s.crash(n) },
	}
	for _, layout := range []string{"group", "spread", "clone"} {
		for _, after := range [][]string{nil, {"a2", "b", "c"}, {"a2", "b", "c2"}, {"a2", "b2", "c2"}} {
			for name, fault := range faults {
				t.Run(fmt.Sprint(layout, after, name), func(t *testing.T) {
					perhaps(t, oneService(3), 3, func(s *stage) {
						s.wish(s.leader(), apply(s.stack(layout, before)))
						s.awaitStack(before)
						s.watchStack(layout)
						s.slowStops = true
						s.wish(s.leader(), apply(s.stack(layout, after)))
						s.pass(s.between(0, 7*time.Second).Seconds())
						fault(s, int(s.shape.Seed%3)+1)
						s.awaitStack(after)
						s.dropStack()
					})
				})
			}
		}
	}
}

// In maintenance mode, the probes find the service running under its new name too.
func TestRenameInMaintenance(t *testing.T) {
	before, after := []string{"a", "b", "c"}, []string{"a2", "b", "c"}
	for _, layout := range []string{"group", "spread", "clone"} {
		t.Run(layout, func(t *testing.T) {
			play(t, oneService(3), func(s *stage) {
				s.wish(s.leader(), apply(s.stack(layout, before)))
				s.awaitStack(before)
				s.maintain("cluster", s.stack(layout, before))
				s.watchStack(layout)
				s.stack(layout, after)
				for _, host := range s.truth.Owners("a") {
					s.byName[host].agents.active["a2"] = &process{service: "a2"}
					s.truth.StartedByHand(host, "a2")
				}
				s.maintain("cluster", s.stack(layout, after))
				s.slowStops = true
				s.wish(s.leader(), apply(s.stack(layout, after)))
				s.awaitStack(after)
				if p := s.host(s.runs("a2")).agents.active["a2"]; !p.started {
					t.Errorf("%v: the stop of a ended the service, and a2 was not started", s)
				}
				s.dropStack()
			})
		})
	}
}

func TestRenameWaitsForAnUnfencedNode(t *testing.T) {
	world := noFencing(oneService(3))
	world.NoQuorum = "freeze"
	play(t, world, func(s *stage) {
		s.wish(s.leader(), apply(s.stack("group", []string{"a"})))
		owner := s.runs("a")
		s.watchStack("group")
		s.isolate(owner) // before the result of its start is committed
		if s.leader() == owner || s.shape.Seed%2 == 0 {
			s.pass(10)
		}
		for _, names := range [][]string{{"a3"}, nil, {"a2"}} {
			s.wish(s.leader(), apply(s.stack("group", names)))
			s.pass(10)
		}
		s.heal(owner)
		s.awaitStack([]string{"a2"})
		s.dropStack()
	})
}

func TestRenameDuringAStart(t *testing.T) {
	play(t, oneService(3), func(s *stage) {
		s.holdNext("start", s.hosts...)
		s.wish(s.leader(), apply(s.stack("group", []string{"a"})))
		s.begins("start")
		s.agent = nil
		starting := s.hosts[slices.IndexFunc(s.hosts, func(h *Host) bool { return h.running("start") != nil })]
		s.watchStack("group")
		s.wish(s.leader(), apply(s.stack("group", []string{"a2"})))
		s.never(4, "a2 runs while a is starting", func() bool { return len(s.truth.Owners("a2")) > 0 })
		s.release(starting, "start")
		s.awaitStack([]string{"a2"})
		s.dropStack()
	})
}

func TestChangeBelowAStart(t *testing.T) {
	for name, change := range map[string]func(*stage) cluster.Config{
		"remove": func(s *stage) cluster.Config { return s.stack("group", nil) },
		"rename": func(s *stage) cluster.Config { return s.stack("group", []string{"a2", "b"}) },
		"redefine": func(s *stage) cluster.Config {
			c := s.stack("group", []string{"a", "b"})
			c.FindResource("a").Params = nil
			return c
		},
		"stop": func(s *stage) cluster.Config {
			c := s.stack("group", []string{"a", "b"})
			c.FindResource("stack").Meta = attributes("off", "target-role", "Stopped")
			return c
		},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, oneService(3), func(s *stage) {
				s.wish(s.leader(), apply(s.stack("group", []string{"a"})))
				s.awaitStack([]string{"a"})
				h := s.host(s.runs("a"))
				s.holdNext("start", h)
				s.wish(s.leader(), apply(s.stack("group", []string{"a", "b"})))
				s.begins("start")
				s.agent = nil
				s.watchStack("group")
				a := h.agents.active["a"]
				stopped := func() bool { return h.agents.active["a"] != a }
				s.wish(s.leader(), apply(change(s)))
				s.never(4, "a stops while b is starting", stopped)
				s.release(h, "start")
				s.await(10, "a stops", stopped)
				s.dropStack()
			})
		})
	}
}

// Another agent under another name may manage the same mount. Its probe would adopt that, and the
// former resource's stop would then unmount it below the service.
func TestAReplacementIsProbedAfterTheStop(t *testing.T) {
	before, after := []string{"a", "b"}, []string{"a2", "b"}
	for _, layout := range []string{"group", "spread", "clone"} {
		for _, restarts := range []bool{false, true} {
			t.Run(fmt.Sprint(layout, " restart ", restarts), func(t *testing.T) {
				play(t, oneService(3), func(s *stage) {
					s.wish(s.leader(), apply(s.stack(layout, before)))
					s.awaitStack(before)
					s.watchStack(layout)
					checkOrder := s.onOperation
					s.onOperation = func(at *Host, op *event.Operation) {
						checkOrder(at, op)
						adopts := op.Action == "monitor" || op.Action == "start"
						if adopts && op.Resource == "a2" && at.agents.active["a"] != nil {
							t.Errorf("%v: %s of a2 on %s, which still runs a", s, op.Action, at.name)
						}
					}
					replaced := s.stack(layout, after)
					replaced.FindResource("a2").Agent = cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: "Dummy"}
					s.slowStops = true
					owner := s.runs("a")
					s.wish(s.leader(), apply(replaced))
					if restarts { // the next plan knows a2 from the other nodes
						s.pass(1)
						s.restart(owner, 100*time.Millisecond)
					}
					s.awaitStack(after)
					s.dropStack()
				})
			})
		}
	}
}
