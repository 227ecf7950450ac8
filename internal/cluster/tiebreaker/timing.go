package tiebreaker

import "time"

// No safety rests on the times in this file. They decide which node wins, and how soon.

const (
	// HeadStart is by how much the node that should survive takes the record before the other.
	HeadStart = 500 * time.Millisecond
	// GiveUpAfter is how long a store may be unusable before the cluster stops relying on it.
	GiveUpAfter = 30 * time.Second
	// RecoverAfter is how long it must then work before the cluster relies on it again.
	RecoverAfter = 60 * time.Second
)

// MinLease is the shortest lease in whose second half a node can still take the record. A read
// and the write after it share one timeout.
func (s *Store) MinLease() time.Duration { return 2 * (HeadStart + s.RequestTimeout()) }

// Standing is how fit a node is to continue alone.
type Standing struct {
	Outranked bool // the other node should survive if both reach the clients' network
	Isolated  bool // this node does not reach it
	Unopposed bool // the other node is known not to take the record
}

// Delay is how long a node waits after it has lost the other.
func (s Standing) Delay() time.Duration {
	switch {
	case s.Unopposed:
		return 0
	case s.Isolated:
		return 2 * HeadStart
	case s.Outranked:
		return HeadStart
	}
	return 0
}

// LeaseLimit is the age of its lease at which a node takes the record at the latest, even from
// a peer that is not lost. Otherwise it would have to stop its services.
func (s Standing) LeaseLimit(lease time.Duration) time.Duration {
	return lease/2 - HeadStart + min(s.Delay(), HeadStart)
}

// Monitor follows whether the store is of use to the cluster. The zero value has seen no failure.
type Monitor struct {
	since time.Duration // of the current failure; 0: there is none
	last  time.Duration // when a failure was last seen
}

// Observe takes how both nodes reach the store. If fence devices could decide in its place, the
// store must serve both nodes. Otherwise one is better than none, if that one can take the record.
func (m *Monitor) Observe(now time.Duration, self, peer Reach, devices func() bool) {
	unable := func(r Reach) bool { return r.Failing || r.Excluded }
	failsOne := self.Failing || peer.Failing
	servesNeither := unable(self) && unable(peer)
	if failed := failsOne && (servesNeither || devices()); !failed {
		m.since = 0
		return
	}
	if m.last = now; m.since == 0 {
		m.since = now
	}
}

// Pause ends the current failure, for a node that cannot tell how the other one does.
func (m *Monitor) Pause() { m.since = 0 }

// Failed tells whether the cluster should stop relying on the store.
func (m *Monitor) Failed(now time.Duration) bool { return m.since > 0 && now-m.since >= GiveUpAfter }

// Works tells whether the cluster may begin to rely on it.
func (m *Monitor) Works(now time.Duration) bool { return m.last == 0 || now-m.last >= RecoverAfter }
