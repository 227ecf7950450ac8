package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
)

// loseOneBeforeItConfirms crashes n3, and then one of the other two before it has synced that n3 no
// longer votes. It returns when the survivor has applied that change.
func (s *stage) loseOneBeforeItConfirms(leads bool) (survivor, lost int) {
	s.leadFrom(1)
	survivor, lost = 1, 2
	if leads {
		survivor, lost = 2, 1
	}
	s.when(stepSynced, lost, 0, func(h *Host) { h.slow += 2 * time.Second })
	crashed := s.when(stepApplied, survivor, 0, func(*Host) {
		s.host(lost).disk.writes = nil
		s.crash(lost)
	})
	s.crash(3)
	s.await(30, "two voters", crashed)
	s.host(lost).slow = 0
	return survivor, lost
}

func playUnconfirmed(t *testing.T, script func(s *stage, survivor, lost int)) {
	for name, leads := range map[string]bool{"the leader fails": true, "the follower fails": false} {
		t.Run(name, func(t *testing.T) {
			play(t, shape(3), func(s *stage) {
				survivor, lost := s.loseOneBeforeItConfirms(leads)
				script(s, survivor, lost)
			})
		})
	}
}

func TestTheFormerThirdVoterAbstains(t *testing.T) {
	playUnconfirmed(t, func(s *stage, survivor, _ int) {
		s.never(10, "the survivor continues alone without a confirmation", func() bool { return s.alone(survivor) })
		s.boot(3)
		s.await(60, "two of three hosts serve", func() bool { return s.hasLeader() && s.served() && s.voters() == 2 })
	})
}

// An administrator naturally restarts a daemon that has no quorum.
func TestAnAbstentionOutlastsARestartOfTheSurvivor(t *testing.T) {
	playUnconfirmed(t, func(s *stage, survivor, _ int) {
		s.pass(10)
		s.restart(survivor, time.Second)
		s.pass(10)
		advice := health.Of(s.host(survivor).view(), nil).Problems
		namesThird := func(w client.Warning) bool { return w.Code == health.NoQuorum && strings.Contains(w.Hint, " or n3") }
		if !slices.ContainsFunc(advice, namesThird) {
			t.Errorf("%v: the status does not say that n3 is enough: %v", s, advice)
		}
		s.boot(3)
		s.await(60, "two of three hosts serve", func() bool { return s.hasLeader() && s.served() })
	})
}

// The survivor acknowledges writes that n3 never sees, so the other two must not elect a leader.
func TestAnAbstentionOutlastsABoot(t *testing.T) {
	playUnconfirmed(t, func(s *stage, survivor, lost int) {
		alone := s.when(stepAlone, survivor, 0, func(*Host) { s.crash(3) })
		s.boot(3)
		s.await(30, "n3 has started", func() bool { return s.host(3).answers() })
		s.host(3).slow = 10 * time.Second // longer than the fencing takes
		s.await(60, "the survivor continues alone", alone)
		s.pass(10)
		s.crash(survivor)
		s.host(3).slow = 0
		s.boot(lost, 3)
		s.never(40, "the former voters elect a leader", s.hasLeader)
	})
}

// n2 has confirmed the voters only to n1, which fences it and continues alone.
func TestAnAbstentionDoesNotHelpABootedNode(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.crash(3)
		s.await(30, "two voters", func() bool { return s.voters() == 2 })
		s.pass(2)
		s.crash(2)
		s.await(30, "n1 continues alone", func() bool { return s.alone(1) })
		s.pass(10)
		s.crash(1)
		s.boot(2, 3)
		s.never(60, "a node leads without the newest log", s.hasLeader)
	})
}

// n1 fails while only n3 has its last entries, which n1 may have committed by the former voters.
func TestAnAbstentionNeedsTheThirdsLog(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		s.leadFrom(1)
		s.when(stepSynced, 1, 0, func(h *Host) { h.slow = 10 * time.Second })
		applied := s.when(stepApplied, 2, 0, func(*Host) {
			s.stuckStream(Fault{Host: 0, Peer: 1, Link: -1, For: time.Second})
			write := event.Request{Commands: []cluster.Command{{Event: &cluster.Event{Text: "written"}}}}
			s.host(1).request(write, func(event.Reply) {})
		})
		s.leave(3)
		s.await(20, "n2 has applied the change", applied)
		s.pass(0.2)
		s.crash(1, 3)
		s.host(1).slow, s.host(3).stopped = 0, false
		s.boot(3)
		s.never(40, "n2 continues with a shorter log than n3", func() bool { return s.alone(2) })
	})
}
