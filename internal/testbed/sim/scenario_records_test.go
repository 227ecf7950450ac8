package sim

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// A daemon dies, /run/ha is emptied, and the daemon starts again in the same boot.

// TestRecordsGone: what runs is found, or looked at, before anybody starts it elsewhere.
func TestRecordsGone(t *testing.T) {
	for _, found := range []bool{true, false} {
		play(t, shape(3), func(s *stage) {
			n := s.owner()
			boots := s.host(n).boots
			s.host(n).kill()
			s.host(n).loseRecords(found)
			s.pass(0.1)
			s.host(n).start()
			s.pass(10)
			s.await(10, "all runs", s.served)
			if s.host(n).boots != boots {
				t.Errorf("%v: the host was fenced", s)
			}
		})
	}
}

// TestRecordsGoneInFlight: the same, while an agent starts something that goes on.
func TestRecordsGoneInFlight(t *testing.T) {
	play(t, shape(3), func(s *stage) {
		n := s.owner()%3 + 1
		s.agent = append(s.agent, agentTrouble{host: n - 1, action: "start", fault: agentSlow, until: s.now + time.Minute})
		sprung := s.when(stepBegins+"start", n, 0, func(h *Host) {
			s.after(time.Millisecond, func() {
				h.kill()
				h.loseRecords(true)
				s.after(100*time.Millisecond, h.start)
			})
		})
		s.wish(s.leader(), moveTo(s.host(n).name))
		s.await(20, "a start begins", sprung)
		s.pass(20)
	})
}

// TestRecordsGoneAndCutOff: the node has said that it knows nothing of what it may run, and
// is cut off before anybody has it looked at. Its watchdog is not fed as if nothing ran.
func TestRecordsGoneAndCutOff(t *testing.T) {
	play(t, watchdogs(shape(3)), func(s *stage) {
		n := s.owner()
		s.host(n).kill()
		s.host(n).loseRecords(false)
		before := s.member(n).Incarnation.Counter
		s.pass(0.05)
		s.host(n).start()
		if !s.until(10*time.Second, 100*time.Microsecond, func() bool {
			m := s.member(n)
			return m.Incarnation.Counter > before && m.State == cluster.NodeOnline && len(m.Unsure) > 0
		}) {
			t.Errorf("%v: the node is not back", s)
		}
		s.isolate(n)
		s.pass(20)
		s.await(60, "all runs elsewhere", s.served)
		s.heal(n)
	})
}

// TestStateLostServicesRun: a daemon finds its state damaged and asks to be let in. Its host
// is up, and is not shot for that; what it runs goes on.
func TestStateLostServicesRun(t *testing.T) {
	play(t, hasty(shape(3)), func(s *stage) {
		n := s.owner()
		boots, ran := s.host(n).boots, len(s.host(n).agents.running())
		s.host(n).kill()
		s.host(n).disk.stored.Torn = "a checksum is wrong"
		s.pass(0.1)
		s.host(n).start()
		s.never(15, "the host was shot, or what it ran has ended", func() bool { return s.host(n).boots != boots || len(s.host(n).agents.running()) != ran })
		s.await(10, "it is back", func() bool { return s.member(n).State == cluster.NodeOnline })
	})
}

// TestADeviceThatLies: it says that a node is off which is cut off only. As soon as that
// one is heard again, everybody knows what the device's word is worth.
func TestADeviceThatLies(t *testing.T) {
	lying := shape(3)
	lying.Lying = true
	play(t, lying, func(s *stage) {
		n := s.owner()
		for i := range s.devices {
			s.devices[i].lies = true
		}
		s.isolate(n)
		s.await(30, "it is held for off", func() bool { return s.member(n).State == cluster.NodeFenced })
		s.pass(5)
		s.heal(n)
		s.await(10, "the device is called a liar", func() bool {
			l := s.leader()
			return l > 0 && slices.ContainsFunc(s.host(l).daemon.state.Events, func(e cluster.Event) bool { return e.Details[cluster.FalseReportDigest] != "" })
		})
	})
}

// A connected node resets itself before the leader could notice that it has survived.
func TestTheTargetOfADeviceThatLiesSavesTheAlarm(t *testing.T) {
	for _, lies := range []bool{false, true} {
		world := shape(3)
		world.Lying = lies
		play(t, world, func(s *stage) {
			for i := range s.devices {
				s.devices[i].lies = lies
			}
			s.wish(s.leader(), event.Request{Fence: &event.FenceRequest{Node: s.host(s.leader()%3 + 1).name}})
			s.pass(20)
			if saved := s.stats["false report saved"] > 0; saved != lies {
				t.Errorf("%v: the device lies: %t, but an alarm is saved: %t", s, lies, saved)
			}
		})
	}
}
