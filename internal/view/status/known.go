package status

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Known returns the state with what the answering node knows better about itself: the resources
// of its previous boot ended with that boot, and without quorum it cannot commit what it has stopped.
func Known(s *cluster.State, l *event.Local) *cluster.State {
	self := s.Member(l.Node)
	if self == nil {
		return s
	}
	rebooted := l.Incarnation.Boot != "" && self.Incarnation.Boot != "" && self.Incarnation.Boot != l.Incarnation.Boot
	if !rebooted && l.Own == nil {
		return s
	}
	known := *s
	known.Members = slices.Clone(s.Members)
	self = known.Member(l.Node)
	if rebooted {
		self.History, self.Unsure, self.State, self.Detached = l.Own, nil, cluster.NodeJoining, false
		self.Since, self.Reason = time.Time{}, "it has booted, and has not rejoined yet"
	} else {
		self.History, self.Unsure = l.Own, nil
	}
	return &known
}

// Partition is Known for Pacemaker's tools, which read a node's state from the replicated state
// alone: without quorum, the members that the answering node does not reach are lost.
func Partition(s *cluster.State, l *event.Local) *cluster.State {
	if s = Known(s, l); l.Quorate {
		return s
	}
	partition := *s
	partition.Members = slices.Clone(s.Members)
	for i := range partition.Members {
		if m := &partition.Members[i]; !m.Off() && outOfReach(s, m, l) {
			m.State = cluster.NodeLost
		}
	}
	return &partition
}

// outOfReach reports whether a node without quorum has no sign of a member. Nothing can be
// committed, so the replicated state does not show that.
func outOfReach(s *cluster.State, m *cluster.Member, l *event.Local) bool {
	p := peer(l, m.Name)
	return !l.Quorate && m.Name != l.Node && (p == nil || l.Unwatched(s, m) || !p.Reachable && !p.Restarting)
}

// Outdated reports whether the answering node has been without quorum for longer than a lease, so
// that other nodes may have stopped or started resources. A leader election takes less.
func Outdated(s *cluster.State, l *event.Local) bool {
	return !l.Quorate && (l.Contact < 0 || l.Contact > s.Lease())
}

func (v *View) outdated() bool { return Outdated(v.State, v.Local) || v.Behind }

// Current reports whether the answering node follows the cluster's decisions.
func (v *View) Current() bool { return v.Quorate && !v.Behind }

// neverInContact reports whether the answering daemon has been without quorum since it started.
func (v *View) neverInContact() bool { return !v.Local.Quorate && v.Local.Contact < 0 }

// lastContact returns when a node without quorum was last in contact with the cluster, or else
// the time of the newest event on its disk.
func lastContact(s *cluster.State, l *event.Local, now time.Time) time.Time {
	if l.Contact >= 0 {
		return now.Add(-l.Contact)
	}
	return s.Facts.LastEvent
}
