package sim

import (
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// What administrators do to whole clusters: stop daemons, start them, force quorum.

// stopInOrder stops daemons, one after the other.
func (s *stage) stopInOrder(hosts ...int) {
	s.t.Helper()
	for _, n := range hosts {
		s.leave(n)
		s.await(30, "the daemon ends", s.ended(n))
		s.pass(2)
	}
}

// begin starts daemons on hosts that are up.
func (s *stage) begin(hosts ...int) {
	for _, n := range hosts {
		s.host(n).stopped = false
		s.host(n).start()
	}
}

// ended returns whether no daemon runs on any of some hosts.
func (s *stage) ended(hosts ...int) func() bool {
	return func() bool {
		for _, n := range hosts {
			if s.host(n).daemon != nil {
				return false
			}
		}
		return true
	}
}

// goesOn tells whether somebody leads, and everything runs once.
func (s *stage) goesOn() bool { return s.leader() > 0 && s.served() }

// force has people force quorum on a host, after which histories may part; services
// never run twice for it.
func (s *stage) force(n int) {
	s.t.Helper()
	s.truth.Excused = []string{"fork", "grant", "removed", "acked", "confirm"}
	if r := s.wish(n, event.Request{ForceQuorum: true}); r.Err != nil {
		s.t.Errorf("%v: force quorum on n%d: %v", s, n, r.Err)
	}
}

// boots counts how often each host has been switched on.
func (s *stage) boots() (list []int) {
	for _, h := range s.hosts {
		list = append(list, h.boots)
	}
	return list
}

// noShots fails if a host was power-cycled since.
func (s *stage) noShots(since []int, hosts ...int) {
	s.t.Helper()
	for _, n := range hosts {
		if s.host(n).boots != since[n-1] {
			s.t.Errorf("%v: n%d was power-cycled %d times", s, n, s.host(n).boots-since[n-1])
		}
	}
}

// startAfresh has people empty the state of a host, which loses power for it.
func (s *stage) startAfresh(n int) {
	s.host(n).switchOff()
	s.host(n).disk.wipe()
	s.host(n).history = ""
	s.pass(3)
	s.boot(n)
	s.pass(10)
}

// stopCluster has people stop the whole cluster.
func (s *stage) stopCluster(n int) {
	s.t.Helper()
	for _, h := range s.hosts {
		h.stopped = true
	}
	if r := s.wish(n, event.Request{Commands: []cluster.Command{{Stop: &cluster.StopStep{Step: cluster.StopAsked}}}}); r.Err != nil {
		s.t.Errorf("%v: stop the cluster: %v", s, r.Err)
	}
}

// stoppedWhole tells whether a host's state says that the whole cluster has stopped.
func (s *stage) stoppedWhole(n int) bool {
	d := s.host(n).daemon
	return d != nil && d.state != nil && d.state.HasStopped()
}

// idle checks that nothing runs on some hosts.
func (s *stage) idle(hosts ...int) {
	s.t.Helper()
	for _, n := range hosts {
		if left := s.host(n).agents.running(); len(left) > 0 {
			s.t.Errorf("%v: %v runs on n%d", s, left, n)
		}
	}
}

// remove takes the power of a host, and has people remove it from the cluster.
func (s *stage) remove(n int) {
	s.t.Helper()
	s.crash(n)
	s.await(40, "it is off, and does not vote", func() bool { m := s.member(n); return m != nil && m.State == cluster.NodeFenced && !m.Voter })
	m := s.member(n)
	if r := s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Remove: &cluster.Remove{Node: m.Name, RaftID: m.RaftID}}}}); r.Err != nil {
		s.t.Fatalf("%v: remove %s: %v", s, m.Name, r.Err)
	}
}
