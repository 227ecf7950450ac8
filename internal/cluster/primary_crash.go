package cluster

import (
	"slices"
	"time"

	"linuxha/internal/cluster/replication"
)

// A failover from a crashed primary costs that copy a rewind. If commits would have to wait for the
// rewind, the cluster starts the crashed copy and promotes it again, which makes no copy diverge.
// State.Apply only records the crashes; the leader decides.

const (
	// A server fails over at its crashLimit-th crash within crashWindow, because its host may be the cause.
	crashLimit  = 3
	crashWindow = 10 * time.Minute

	// RecoveryPatience is how long the recovery of a crashed primary may show no progress.
	RecoveryPatience = 30 * time.Second
)

// PrimaryCrash is a failure of a serving primary that a monitor or a probe has found.
type PrimaryCrash struct {
	Node string    `json:"node"`
	Time time.Time `json:"time"`
}

// notePrimaryCrash returns a database whose epoch is about to close, with a crash if that is the cause.
// The history shows it also if the server has ended while its daemon was restarting.
func (a *applier) notePrimaryCrash(d Database) Database {
	m := a.s.Member(d.Record.Primary.Node)
	if a.s.FormatInUse() < FormatPrimaryCrashes || d.Record.Phase != replication.Serving || m == nil {
		return d
	}
	h := m.HistoryOf(d.Resource)
	foundDown := h != nil && h.Newest() != nil && h.Newest().FoundDown()
	if foundDown && a.s.Steers(m.Name, d.Resource) {
		d.Crashes = append(crashesBefore(d, a.time), PrimaryCrash{Node: m.Name, Time: a.time})
		d.Recovering = true
	}
	return d
}

// noteFailedRecovery ends the recovery of a crashed primary that fails again. It must be called before
// the history has the result.
func (a *applier) noteFailedRecovery(m *Member, h *ResourceHistory, c *HistoryChange) {
	d := a.s.Database(ConfiguredID(c.Resource))
	if !d.Recovering || d.Record.Primary.Node != m.Name || !c.Entry.Failed() {
		return
	}
	if isNewCrash(h, c) || c.Entry.Operation == "start" || c.Entry.Operation == "stop" {
		d.Recovering = false
		a.putDatabase(d, d.Record)
	}
}

// crashesBefore returns a new slice with the crashes in the crashWindow that ends at a moment.
func crashesBefore(d Database, end time.Time) []PrimaryCrash {
	var recent []PrimaryCrash
	for _, crash := range d.Crashes {
		if crash.Time.Before(end) && end.Sub(crash.Time) <= crashWindow {
			recent = append(recent, crash)
		}
	}
	return recent
}

// CrashCausesFailover reports whether the cluster prefers a replica to the newest primary of a
// database, if that primary crashes at a moment.
func CrashCausesFailover(s *State, id string, ctx replication.Context, at time.Time) bool {
	if s.FormatInUse() < FormatPrimaryCrashes {
		return true
	}
	d := s.Database(id)
	node := d.Record.Primary.Node
	earlier := slices.DeleteFunc(crashesBefore(d, at), func(crash PrimaryCrash) bool { return crash.Node != node })
	keepsCrashing := len(earlier)+1 >= crashLimit
	isUnfit := s.OwnCopyFault(s.Member(node), id) != ""
	return keepsCrashing || isUnfit || replication.ReplicasSuffice(d.Record, ctx)
}

// AwaitedPrimary returns the node whose crashed primary is to be promoted again once it has
// recovered, or "".
func AwaitedPrimary(s *State, id string, now time.Time) string {
	d := s.Database(id)
	if !d.Recovering {
		return ""
	}
	node, ctx := d.Record.Primary.Node, s.ReplicationContext(id)
	if !replication.PrimaryMayReturn(d.Record, ctx) || CrashCausesFailover(s, id, ctx, d.Closed) {
		return ""
	}
	switch RecoveryProgress(copyRecoveryReport.Get(s.Member(node), id)) {
	case RecoveryFailed:
		return ""
	case RecoveryAdvances:
		return node
	}
	if RecoveryTimeLeft(d, now) == 0 {
		return ""
	}
	return node
}

// RecoveryTimeLeft returns how much longer a crashed primary may be awaited without a report of progress.
func RecoveryTimeLeft(d Database, now time.Time) time.Duration {
	if !d.Recovering {
		return 0
	}
	return remainsOf(RecoveryPatience, now.Sub(d.Closed))
}

// RecoveryProgress is what a node reports about the recovery of its crashed primary. It is empty if
// the recovery has stalled, or has yet to begin.
type RecoveryProgress string

const (
	RecoveryAdvances RecoveryProgress = "advances" // it has done so within RecoveryPatience
	RecoveryFailed   RecoveryProgress = "failed"   // the server has ended, or cannot be started
)

// SetRecoveryProgress returns the commands after which m has reported a progress.
func SetRecoveryProgress(m *Member, id string, progress RecoveryProgress) []Command {
	return copyRecoveryReport.store(m, id, string(progress))
}
