package replication

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
)

// Finding is a fault that an agent has found in its copy, although the server may be running. No
// safety rule reads it. Viewers see its text, which stays the same while the fault does.
type Finding struct {
	Kind FindingKind `json:"kind"`
	Text string      `json:"text"`
	Hint string      `json:"hint,omitempty"`
	// Omitted has the digests of the faults for which the report has no room, separated by blanks.
	Omitted string `json:"omitted,omitempty"`
}

// FindingKind classifies a Finding.
type FindingKind string

const (
	CannotServe      FindingKind = "cannot-serve"      // the host lacks a locale, library, tablespace or the like
	CannotRecover    FindingKind = "cannot-recover"    // the next start of this copy, or a copy from it, would fail
	CollationDiffers FindingKind = "collation-differs" // the host sorts text differently than the indexes
	NeedsReindex     FindingKind = "needs-reindex"     // such a host has been the primary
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

// Faults is why a copy could not serve as the primary, even after a seal.
type Faults struct {
	Texts   []string `json:"texts,omitempty"`
	Omitted []string `json:"omitted,omitempty"`
}

// FaultDigest identifies a fault among copies.
func FaultDigest(text string) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(text))) }

// Has reports whether one of the faults has a digest.
func (f Faults) Has(digest string) bool {
	return slices.Contains(f.Omitted, digest) || slices.ContainsFunc(f.Texts, func(text string) bool { return FaultDigest(text) == digest })
}

// Beyond describes the faults that at least one of the other copies is free of.
func (f Faults) Beyond(others []Faults) []string {
	own := func(digest string) bool {
		return slices.ContainsFunc(others, func(other Faults) bool { return !other.Has(digest) })
	}
	texts := slices.DeleteFunc(slices.Clone(f.Texts), func(text string) bool { return !own(FaultDigest(text)) })
	if len(texts) == 0 && slices.ContainsFunc(f.Omitted, own) {
		return []string{"it has more faults than another copy"}
	}
	return texts
}

// Faults returns the copy's faults.
func (rep Report) Faults() (all Faults) {
	if rep.Full {
		all.Texts = append(all.Texts, "a disk is full or nearly so")
	}
	for _, f := range rep.Findings {
		switch f.Kind {
		case CannotServe, CollationDiffers, RefusesAgent, DiskHangs:
			all.Texts, all.Omitted = append(all.Texts, f.Text), append(all.Omitted, strings.Fields(f.Omitted)...)
		}
	}
	return all
}

// SlowToSeal reports whether a failover that needs this replica's answer would have to wait for it.
func (rep Report) SlowToSeal() bool {
	return rep.Found(ReplayStuck, Lags, RefusesAgent, DiskHangs) != nil
}
