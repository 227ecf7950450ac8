package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// TestSlowDisksElect: the serving leader crashes while every write takes two syncs of 0.2 s, or of 2 s.
func TestSlowDisksElect(t *testing.T) {
	for sync, limit := range map[time.Duration]float64{200 * time.Millisecond: 8, 2 * time.Second: 60} {
		for _, nodes := range []int{3, 5} {
			t.Run(fmt.Sprint(nodes, " nodes, syncs of ", sync), func(t *testing.T) {
				world := oneService(nodes)
				world.FenceTime = 20 * time.Millisecond
				perhaps(t, world, 4, func(s *stage) {
					l := s.leader()
					s.wish(l, moveTo(s.host(l).name))
					s.await(20, "the leader serves", func() bool { return s.runs("r1") == l })
					s.clock.stop = true
					for _, h := range s.hosts {
						h.slow = 2 * sync
					}
					s.pass(20)
					s.crash(l)
					s.await(limit, "r1 is served", s.served)
				})
			})
		}
	}
}

// TestAStalledDisk delays decisions for 15 s and no more; with three nodes it does not even do
// that. Every node can name the disk.
func TestAStalledDisk(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		for _, whose := range []string{"the leader's", "the serving host's"} {
			t.Run(fmt.Sprint(nodes, " nodes, ", whose), func(t *testing.T) {
				play(t, oneService(nodes), func(s *stage) {
					n := s.leader()
					if whose != "the leader's" {
						n = s.owner()
					}
					s.harmless(func() {
						s.World.begin(Fault{Kind: "disk stall", Host: n - 1, For: 15 * time.Second})
						other := s.host(s.next(n))
						s.await(3, "the disk is named", func() bool {
							for _, p := range other.daemon.local.Peers {
								if p.Node == s.host(n).name {
									return p.Disk.Stalled()
								}
							}
							return false
						})
						if began := s.now; nodes > 2 {
							s.await(3, "another one leads", func() bool { return s.leader() > 0 && s.leader() != n })
							if r := s.wish(s.next(n), online("n1")); r.Err != nil || s.now-began > 3*time.Second {
								t.Errorf("%v: a change took %v: %v", s, s.now-began, r.Err)
							}
						}
					})
				})
			})
		}
	}
}

// TestAllDisksStall for a minute, and recover one after the other: nothing stops.
func TestAllDisksStall(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		for first := range nodes {
			world := oneService(nodes)
			world.FenceTime = 20 * time.Millisecond
			perhaps(t, world, 1, func(s *stage) {
				s.harmless(func() {
					for i := range nodes {
						s.stallDisk(s.hosts[(first+i)%nodes], time.Minute+time.Duration(i)*5*time.Second)
					}
					s.pass(60)
				})
			})
		}
	}
}

// TestADiskThatIsDown costs its host the service. With three nodes that is moved gracefully.
func TestADiskThatIsDown(t *testing.T) {
	for name, fault := range map[string]func(h *Host){
		"stalled": func(h *Host) { h.slow = time.Hour },
		"failed":  func(h *Host) { h.disk.fail++ },
	} {
		for _, nodes := range []int{2, 3} {
			for _, leads := range []bool{false, true} {
				t.Run(fmt.Sprint(name, ", ", nodes, " nodes, of the leader: ", leads), func(t *testing.T) {
					play(t, oneService(nodes), func(s *stage) {
						s.clock.stop = true
						n := s.owner()
						if leads {
							s.wish(n, event.Request{Transfer: &s.host(n).name})
						}
						s.pass(3)
						fault(s.host(n))
						s.await(50, "r1 runs elsewhere", func() bool { return s.served() && s.runs("r1") != n })
						if fenced := s.stats["fence device called"] > 0; fenced != (nodes == 2) {
							t.Errorf("%v: fenced: %t", s, fenced)
						}
						s.World.crash(s.host(n), time.Second) // a write that takes an hour ends with it
					})
				})
			}
		}
	}
}

// TestAFailedDiskIsRemembered while the daemon of that host is not running.
func TestAFailedDiskIsRemembered(t *testing.T) {
	play(t, oneService(3), func(s *stage) {
		s.clock.stop = true
		n := s.owner()
		h, other := s.host(n), s.host(s.next(n))
		member := func() *cluster.Member { return other.daemon.state.Member(h.name) }
		avoided := func() bool { return member().Attribute(cluster.AvoidAttribute) != "" }
		h.disk.fail++
		s.await(15, "the host is avoided", avoided)
		s.never(30, "the host is no longer avoided", func() bool { return !avoided() })
		s.await(30, "the host is lost", func() bool { return member().State != cluster.NodeOnline })
		if reason := member().Reason; !strings.Contains(reason, "disk") {
			t.Errorf("lost because %s", reason)
		}
		h.disk.fail--
	})
}

// TestANodeThatCannotWriteShowsNoOldPlacement: it keeps its lease, but applies no entry.
func TestANodeThatCannotWriteShowsNoOldPlacement(t *testing.T) {
	play(t, oneService(3), func(s *stage) {
		from := s.leader()
		to, stalled := s.next(from), s.next(s.next(from))
		s.wish(from, moveTo(s.host(from).name))
		s.await(10, "the leader serves", func() bool { return s.owns(from) })
		s.pass(2)
		s.World.begin(Fault{Kind: "disk stall", Host: stalled - 1, For: 15 * time.Second})
		s.wish(from, moveTo(s.host(to).name))
		s.pass(5)
		if x := s.host(stalled).view().Service("r1"); !s.owns(to) || x.State != client.ServiceUnknown {
			t.Errorf("%v: r1 runs on n%d, and is shown as %+v", s, s.runs("r1"), x)
		}
		s.wantHealth(stalled, client.LevelDegraded, "disk-stalled")
		s.await(15, "it has caught up", func() bool { return slices.Equal(s.host(stalled).view().Service("r1").On, []string{s.host(to).name}) })
	})
}
