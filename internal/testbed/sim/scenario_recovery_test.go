package sim

import (
	"slices"
	"testing"
	"time"
)

// The simulator's own part in a recovery: what its administrators do, and how long it waits.

// TestDiscardedHistoryHasAnEmptyFollower: there are two histories, all hosts have rebooted, and one
// node has joined the second history without receiving any of it. The administrator has to reset
// that node too, or the first history waits for it forever.
func TestDiscardedHistoryHasAnEmptyFollower(t *testing.T) {
	world := noFencing(shape(3))
	world.Lying = true // as after a false fencing result: the administrator chooses a history
	play(t, world, func(s *stage) {
		s.crash(1, 2, 3)
		for _, n := range []int{1, 3} {
			s.crash(1)
			s.boot(n)
			s.pass(15)
			s.force(n)
			s.await(30, "it leads alone", func() bool { return s.alone(n) })
			s.pass(5)
		}
		s.boot(2)
		follower := s.host(2)
		if !s.until(seconds(30), 50*time.Microsecond, func() bool { return follower.lineage() == s.host(3).lineage() }) {
			s.t.Fatalf("%v: n2 does not join n3", s)
		}
		s.crash(3)
		s.pass(1)
		s.crash(2)
		s.boot(1, 2, 3)
		s.lookAfter()
	})
}

// TestBoundCoversManyStarts: the time allowed for a recovery is at least what the agents alone
// take to start hundreds of services, twenty at a time on each node.
func TestBoundCoversManyStarts(t *testing.T) {
	for _, slow := range []bool{false, true} {
		world := fast(noFencing(shape(2)))
		world.Many, world.Slow = 400, slow
		w := newWorld(world, nil)
		for range 1000 {
			busy := make([]time.Duration, 20)
			for range world.Many / world.Nodes {
				busy[slices.Index(busy, slices.Min(busy))] += w.duration("start")
			}
			if took := slices.Max(busy); took > world.bound(0) {
				t.Fatalf("slow agents: %v: the starts take %v, and %v are allowed", slow, took, world.bound(0))
			}
		}
	}
}
