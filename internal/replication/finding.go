package replication

import "slices"

// Finding is a fault that an agent has found in its copy, although the server may be running. No
// safety rule reads it. Viewers see its text, which stays the same while the fault does.
type Finding struct {
	Kind FindingKind `json:"kind"`
	Text string      `json:"text"`
	Hint string      `json:"hint,omitempty"`
}

// FindingKind classifies a Finding.
type FindingKind string

const (
	CannotServe      FindingKind = "cannot-serve"      // the host lacks a locale, library, tablespace or the like
	CollationDiffers FindingKind = "collation-differs" // the host sorts text differently than the indexes
	NeedsReindex     FindingKind = "needs-reindex"     // it has been the primary in spite of that
	PortBlocked      FindingKind = "port-blocked"      // the host cannot connect to another copy's server
	ReplayStuck      FindingKind = "replay-stuck"      // the replica has WAL that it does not replay
	Lags             FindingKind = "lags"              // the replica is further behind than its limit
	RefusesAgent     FindingKind = "refuses-agent"     // the server is alive, but cannot be inspected
	DiskHangs        FindingKind = "disk-hangs"        // a test write does not complete
	NoConnections    FindingKind = "no-connections"    // only superusers can still connect
	DiskFills        FindingKind = "disk-fills"
	ArchiveFails     FindingKind = "archive-fails"
	ArchiveGap       FindingKind = "archive-gap"  // the archive lacks WAL that this copy cannot supply
	SlotFault        FindingKind = "slot-fault"   // a slot holds back vacuum or WAL, or is invalid
	SlotUnready      FindingKind = "slot-unready" // a replica lacks a current copy of a slot that follows the primary
	NotInForce       FindingKind = "not-in-force" // the server does not use an accepted setting or rule
)

// Found returns the first finding of any of the kinds, or nil.
func (rep Report) Found(kinds ...FindingKind) *Finding {
	if i := slices.IndexFunc(rep.Findings, func(f Finding) bool { return slices.Contains(kinds, f.Kind) }); i >= 0 {
		return &rep.Findings[i]
	}
	return nil
}

// Faults returns why the copy could not serve as the primary.
func (rep Report) Faults() (texts []string) {
	if rep.Full {
		texts = append(texts, "a disk is full or nearly so")
	}
	for _, f := range rep.Findings {
		switch f.Kind {
		case CannotServe, CollationDiffers, ReplayStuck, RefusesAgent, DiskHangs:
			texts = append(texts, f.Text)
		}
	}
	return texts
}

// SlowToSeal reports whether a failover that needs this replica's answer would have to wait for it.
func (rep Report) SlowToSeal() bool {
	return rep.Found(ReplayStuck, Lags, RefusesAgent, DiskHangs) != nil
}
