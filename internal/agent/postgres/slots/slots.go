// Package slots decides how the replication slots of other programs follow the primary, and which of
// them need an administrator. It does no I/O.
//
// A kept slot is a physical one that the configuration names; the agent copies its position. A failover
// slot is a logical one that PostgreSQL 17 and later synchronises. For that, each replica streams
// through a stream slot, which has the name of its stream.
package slots

import (
	"regexp"
	"slices"
	"strings"

	"linuxha/internal/cluster/replication"
)

// Slot is a row of pg_replication_slots.
type Slot struct {
	Name                       string
	Logical, Active, Temporary bool
	Failover, Synced, Invalid  bool

	Restart, Confirmed uint64 // 0: none
	Retained           uint64 // bytes of WAL
	Spare              uint64 // bytes of WAL until it is invalidated
	HasXmin            bool
	XminAge            uint64 // in transactions

	// StaleMark is the file which says that another node has been the primary since the slot's creation, or "".
	StaleMark string
}

// Server is what the decisions know about one copy.
type Server struct {
	Slots       []Slot
	Kept        []string
	SegmentSize uint64

	Primary bool
	// Of a primary:
	Awaited   []string          // see Awaited
	Streams   map[string]uint64 // what each replica has flushed
	Redo      uint64            // where a new slot begins
	Elsewhere []replication.Slot

	// Of a replica:
	Source     *replication.Report // of its primary; nil if unknown
	Released   []string            // names that are no longer kept
	Promotable bool
}

// nobody is a stream slot that never advances.
const nobody = "ha_nobody"

var streamName = regexp.MustCompile(`^(ha_e\d+_c\d+|` + nobody + `)$`)

// Reserved reports whether a slot is the cluster's, or the temporary one of a base backup.
func Reserved(name string) bool {
	return strings.HasPrefix(name, "ha_") || strings.HasPrefix(name, "pg_basebackup_")
}

// Awaited returns the stream slots that must have a change before a failover slot's consumer gets it,
// while k of the names confirm commits. Otherwise a failover could undo what the consumer has seen.
func Awaited(k int, names []string) []string {
	switch {
	case k == 0:
		return nil
	case len(names) < k:
		return []string{nobody}
	}
	return names
}

// Find returns the slot with a name.
func Find(all []Slot, name string) (Slot, bool) {
	if i := slices.IndexFunc(all, func(x Slot) bool { return x.Name == name }); i >= 0 {
		return all[i], true
	}
	return Slot{}, false
}

func (s Server) atSource(name string) (replication.Slot, bool) {
	if s.Source != nil {
		if i := slices.IndexFunc(s.Source.Slots, func(x replication.Slot) bool { return x.Name == name }); i >= 0 {
			return s.Source.Slots[i], true
		}
	}
	return replication.Slot{}, false
}

// foreign returns the slots of other programs that are meant to outlast a session.
func (s Server) foreign() []Slot {
	return slices.DeleteFunc(slices.Clone(s.Slots), func(x Slot) bool { return Reserved(x.Name) || x.Temporary && !x.Synced })
}

func (s Server) kept(x Slot) bool { return !x.Logical && slices.Contains(s.Kept, x.Name) }

func (s Server) failsOver(x Slot) bool { return x.Failover && (s.Primary || x.Synced) }

func isFailover(x replication.Slot) bool { return x.Logical && x.Follows }

func (s Server) usable(x Slot) bool {
	if original, _ := s.atSource(x.Name); s.kept(x) && original.Offset != 0 && (x.Restart == 0 || x.Restart/s.SegmentSize > original.Offset/s.SegmentSize) {
		return false
	}
	return !x.Invalid && !x.Temporary && (s.Primary || s.kept(x) || s.failsOver(x))
}

// Synchronises reports whether the server takes part in the synchronisation of failover slots. That
// outlasts the primary's last one, because nothing else can drop its copies.
func (s Server) Synchronises() bool {
	return slices.ContainsFunc(s.Slots, s.failsOver) || s.Primary && slices.ContainsFunc(s.Elsewhere, isFailover) ||
		s.Promotable && s.Source != nil && slices.ContainsFunc(s.Source.Slots, isFailover)
}

// NeedsSnapshot reports whether a primary should log its running transactions. A new copy of a failover
// slot is usable only when the consumer has passed such records, and an idle server writes none. last is
// the position of the previous one.
func (s Server) NeedsSnapshot(last uint64) bool {
	return slices.ContainsFunc(s.Elsewhere, func(other replication.Slot) bool {
		x, _ := Find(s.Slots, other.Name)
		return isFailover(other) && !other.Usable && x.Failover && x.Active && x.Confirmed >= last
	})
}

// mostReported bounds the slots in a report, which every node receives several times a second.
const mostReported = 32

// Report returns the slots of other programs, those that follow the primary first.
func (s Server) Report() []replication.Slot {
	var following, others []replication.Slot
	for _, x := range s.foreign() {
		slot := replication.Slot{Name: x.Name, Logical: x.Logical, Follows: s.kept(x) || s.failsOver(x), Usable: s.usable(x), Offset: x.Restart}
		slot.Stale = x.StaleMark != ""
		if slot.Follows {
			following = append(following, slot)
		} else {
			others = append(others, slot)
		}
	}
	all := append(following, others...)
	return all[:min(len(all), mostReported)]
}
