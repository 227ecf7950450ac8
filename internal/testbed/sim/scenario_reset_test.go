package sim

import (
	"fmt"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// The watchdog is the last fencing level (SAFETY.md#watchdog).

// fence has an administrator ask the leader to fence a host.
func (s *stage) fence(n int, action cluster.FencingAction) event.Reply {
	return s.wish(s.leader(), event.Request{Fence: &event.FenceRequest{Node: s.host(n).name, Action: action}})
}

// lastFencing returns the newest fencing that the leader has.
func (s *stage) lastFencing() cluster.Fencing {
	if l := s.leader(); l > 0 {
		if list := s.host(l).daemon.state.Fencings; len(list) > 0 {
			return list[len(list)-1]
		}
	}
	return cluster.Fencing{}
}

func withDevice(s Shape) Shape { s.Fencing = true; return s }

// TestFencedByItsWatchdog: without a device, a host that is to be fenced resets itself at once.
// Of two voters its next boot is the proof; of three, time is one too.
func TestFencedByItsWatchdog(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			play(t, patient(watchdogs(shape(nodes))), func(s *stage) {
				n := s.owner()
				s.refused(s.fence(n, cluster.FenceOff), cluster.RefusedNotFound, "a watchdog leaves no host off")
				s.host(n).dead = true
				if r := s.fence(n, cluster.FenceReboot); r.Err != nil {
					t.Fatalf("%v: %v", s, r.Err)
				}
				s.await(1, "it resets itself", func() bool { return !s.host(n).power })
				if nodes == 2 {
					s.never(40, "its services are recovered without proof", s.served)
					s.boot(n)
				}
				s.await(20, "its services are recovered", s.goesOn)
				if f := s.lastFencing(); !f.Watchdog || f.Result != cluster.FencingOK {
					t.Errorf("%v: the history has %+v", s, f)
				}
			})
		})
	}
}

// TestTheOrderToResetIsLost: the target hangs, or gets heartbeats and no log. Its watchdog's time
// is the proof all the same, and nothing less.
func TestTheOrderToResetIsLost(t *testing.T) {
	for name, deafen := range map[string]func(s *stage, n int){
		"it hangs": func(s *stage, n int) { s.host(n).pause(time.Minute, false) },
		"TCP is blocked": func(s *stage, n int) {
			for o := range s.hosts {
				s.each(Fault{Link: -1}, []int{o}, []int{n - 1}, func(p *path) { p.mute++ })
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, patient(watchdogs(shape(3))), func(s *stage) {
				n := s.owner()
				s.host(n).dead = true
				deafen(s, n)
				s.fence(n, cluster.FenceReboot)
				s.await(20, "it counts as fenced", func() bool { return s.member(n).State == cluster.NodeFenced })
				s.await(10, "its services are recovered", s.goesOn)
			})
		})
	}
}

// TestAFailedStopResetsItsHost: with no device, or one that fails, the service is recovered
// elsewhere and not blocked.
func TestAFailedStopResetsItsHost(t *testing.T) {
	for name, shape := range map[string]Shape{
		"two nodes": watchdogs(shape(2)), "three nodes": watchdogs(shape(3)), "a failing device": withDevice(watchdogs(shape(2))),
	} {
		t.Run(name, func(t *testing.T) {
			play(t, shape, func(s *stage) {
				s.devices[0].fails = s.now + time.Hour
				n := s.byName[s.truth.Owners("r1")[0]].index + 1
				boots := s.host(n).boots
				s.agent = append(s.agent, agentTrouble{host: n - 1, action: "stop", fault: agentFails, until: s.now + time.Hour})
				s.wish(n, moveTo(s.host(n%len(s.hosts)+1).name))
				s.await(60, "its host is reset, and all runs", func() bool { return s.host(n).boots > boots && s.goesOn() })
			})
		})
	}
}

// TestTheCountdownIgnoresAHangingDevice: recovery takes the watchdog's time, not the device's
// timeout. The next boot is admitted only when that call has ended, also by another leader.
func TestTheCountdownIgnoresAHangingDevice(t *testing.T) {
	for _, change := range []bool{false, true} {
		t.Run(fmt.Sprint("another leader: ", change), func(t *testing.T) {
			play(t, hasty(withDevice(watchdogs(shape(3)))), func(s *stage) {
				n := s.owner()
				l := s.leader()
				s.devices[0].hangs = true
				s.crash(n)
				s.await(10, "it counts as fenced", func() bool { return s.member(n).State == cluster.NodeFenced })
				if len(s.host(l).calls) == 0 {
					t.Fatalf("%v: no call is under way", s)
				}
				if change {
					s.wish(l, event.Request{Transfer: &s.host(6 - l - n).name})
				}
				s.boot(n)
				s.await(60, "it is admitted", func() bool { return s.member(n).State == cluster.NodeOnline })
				if len(s.host(l).calls) > 0 {
					t.Errorf("%v: it is admitted while the call is under way", s)
				}
			})
		})
	}
}
