package sim

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// People force quorum (SAFETY.md#forced-quorum): where most is known, and leaving out only hosts that
// give no sign of life.

// TestLastNeverReturns: all daemons are stopped in order, and the host that left last
// dies. The others do not go on by themselves: it may have served for a week. n2 left
// after n1, so it knows more, and the order is taken there.
func TestLastNeverReturns(t *testing.T) {
	for _, world := range []Shape{shape(3), watchdogs(shape(3)), noFencing(shape(3))} {
		play(t, world, lastNeverReturns)
	}
}

func lastNeverReturns(s *stage) {
	t := s.t
	s.stopInOrder(1, 2, 3)
	s.crash(3)
	s.begin(1, 2)
	s.never(30, "they go on by themselves", func() bool { return s.leader() > 0 })
	if r := s.wish(1, event.Request{ForceQuorum: true}); r.Err == nil || !strings.Contains(r.Err.Text, "n2 has a newer log") {
		t.Errorf("%v: force quorum on n1: %+v", s, r)
	}
	r := s.wish(2, event.Request{ForceQuorum: true, Ask: true})
	if r.Err != nil || len(r.Off) != 1 || !strings.Contains(r.Text, "the changes that n3 committed") || !strings.Contains(r.Text, "since n2 left at") {
		t.Errorf("%v: what would be lost: %+v", s, r)
	}
	s.force(2)
	s.await(60, "n1 and n2 vote, and serve", func() bool { return s.goesOn() && s.voters() == 2 })
	since := s.boots()
	s.isolate(3)
	s.host(3).stopped = false
	s.boot(3)
	s.never(40, "n3 leads, cut off", func() bool { return s.host(3).leads() })
	s.heal(3)
	s.await(20, "n3 says that it has another history", func() bool { return s.alarms(3) })
	s.never(20, "n1 and n2 are held up", func() bool { return s.alarms(1) || s.alarms(2) || !s.served() })
	s.noShots(since, 1, 2)
	s.startAfresh(3)
}

// TestForceBesideAStoppedDaemon: n2 left after n1, and nobody has started ha there. It
// may know more, so n1 names it.
func TestForceBesideAStoppedDaemon(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.stopInOrder(1, 2, 3)
		s.crash(3)
		s.begin(1)
		s.pass(10)
		if r := s.wish(1, event.Request{ForceQuorum: true}); r.Err == nil || !strings.Contains(r.Err.Text, "n2 is up, and ha is not running there") {
			t.Errorf("%v: force quorum on n1: %+v", s, r)
		}
		s.host(3).stopped = false
		s.boot(3)
		s.begin(2)
	})
}

// TestForceBesideWhoAsk: n1 and n2 lose their states, and services run on there; people
// force quorum on n3. Who asks to be let in is up: nothing of it is started elsewhere.
func TestForceBesideWhoAsk(t *testing.T) {
	perhaps(t, shape(3), 4, func(s *stage) {
		if s.leader() == 3 {
			s.wish(3, event.Request{Transfer: &s.host(1).name})
			s.pass(2)
		}
		since := s.boots()
		s.host(3).kill()
		s.host(3).start()
		s.pass(5)
		for n := 1; n <= 2; n++ {
			s.host(n).kill()
			s.host(n).counter = s.host(n).disk.stored.Identity.Counter
			s.host(n).disk.wipe()
		}
		s.begin(1, 2)
		s.pass(15)
		s.force(3)
		s.await(60, "all take part again", func() bool { return s.well() == "" })
		s.noShots(since, 1, 2, 3)
	})
}

// TestNewMemberWhileMostAreAway: n2 and n3 have left, n1 serves alone, and n4, which is no
// member, wants to join. If it could, it would go on when n1 dies, and n2 and n3, of which
// people force one, have never heard of it.
func TestNewMemberWhileMostAreAway(t *testing.T) {
	play(t, shape(4), func(s *stage) {
		s.remove(4)
		s.host(4).disk.wipe()
		s.stopInOrder(2, 3)
		s.await(20, "n1 serves alone", func() bool { return s.alone(1) && s.owns(1) })
		s.boot(4)
		s.pass(20)
		s.crash(1)
		s.pass(20)
		s.isolate(4)
		s.begin(2, 3)
		s.pass(10)
		s.force(3)
		s.await(60, "n2 and n3 serve", func() bool { return (s.host(2).leads() || s.host(3).leads()) && s.served() })
		s.pass(5)
		s.heal(4)
		s.startAfresh(1)
	})
}

// TestRemovedNode: n3 was removed while it was off. It boots, learns that, and takes no order
// to go on: the others are up.
func TestRemovedNode(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.remove(3)
		s.pass(5) // else the entry may still reach it, and its daemon ends with that news
		since := s.boots()
		s.boot(3)
		s.await(20, "n3 knows that it was removed", func() bool { return s.host(3).daemon != nil && s.host(3).daemon.local.Removed != "" })
		s.refused(s.wish(3, event.Request{ForceQuorum: true}), cluster.RefusedConflict, "forcing quorum on a removed node")
		s.isolate(3)
		s.refused(s.wish(3, event.Request{ForceQuorum: true}), cluster.RefusedConflict, "the same, cut off")
		s.never(30, "n3 leads, or the others are held up", func() bool { return s.host(3).leads() || !s.served() || s.leader() == 0 })
		s.heal(3)
		s.never(20, "the others are held up", func() bool { return !s.served() || s.alarms(1) || s.alarms(2) })
		s.noShots(since, 1, 2)
		s.startAfresh(3)
	})
}

// TestForceSwitchesOff: n1 and n2 are up, run services, and give n3 no sign. People force
// quorum there all the same: its fence device switches them off, and they stay off.
func TestForceSwitchesOff(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.isolate(3)
		s.devices[0].apart = map[int]bool{0: true, 1: true} // n1 and n2 cannot fence it
		s.pass(8)
		s.force(3)
		s.await(60, "n3 goes on alone", func() bool { return s.alone(3) && s.owns(3) })
		since := s.boots()
		s.devices[0].apart = nil
		s.never(8, "who was left out is switched on", func() bool { return s.host(1).power || s.host(2).power })
		s.noShots(since, 3)
		s.heal(3)
		s.startAfresh(1)
		s.startAfresh(2)
	})
}

// TestForceEndsWhenAnExcludedNodeReturns while the request waits for a fence device.
func TestForceEndsWhenAnExcludedNodeReturns(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.crash(2, 3)
		s.pass(10)
		lineage := s.host(1).disk.stored.Identity.Lineage.ID
		s.devices[0].fails, s.devices[0].hangs = s.now+25*time.Second, true
		s.force(1)
		s.boot(2)
		s.boot(3)
		s.never(60, "n1 continues alone", func() bool { return s.host(1).disk.stored.Identity.Lineage.ID != lineage })
	})
}

// twoOfFive plays a script with two survivors that lack quorum, of which n has the newest log.
func twoOfFive(t *testing.T, script func(s *stage, n, other int)) {
	play(t, noFencing(shape(5)), func(s *stage) {
		s.crash(3, 4, 5)
		s.pass(10)
		if s.host(2).lastIndex() > s.host(1).lastIndex() {
			script(s, 2, 1)
		} else {
			script(s, 1, 2)
		}
	})
}

func TestANodeFallsSilentWhileQuorumIsForced(t *testing.T) {
	twoOfFive(t, func(s *stage, n, other int) {
		s.after(100*time.Millisecond, func() { s.isolate(other) })
		s.refused(s.wish(n, event.Request{ForceQuorum: true}), cluster.RefusedUnsafe, "forcing quorum")
	})
}

func TestANodeFallsSilentDuringTheQuestion(t *testing.T) {
	twoOfFive(t, func(s *stage, n, other int) {
		force := event.Request{ForceQuorum: true, Vouched: s.wish(n, event.Request{ForceQuorum: true, Ask: true}).Off}
		s.isolate(other)
		s.pass(5)
		s.refused(s.wish(n, force), cluster.RefusedUnsafe, "forcing quorum")
		s.heal(other)
		s.pass(5)
		if r := s.wish(n, force); r.Err != nil {
			t.Errorf("%v: once it is back: %v", s, r.Err)
		}
	})
}
