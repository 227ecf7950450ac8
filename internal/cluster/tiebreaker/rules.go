package tiebreaker

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// View is what the node knows and wants at one moment.
type View struct {
	Now  time.Duration // monotonic
	Wall time.Time

	Store   *Store // nil: there is nothing to do
	Cluster string
	Active  string // ID of the record that counts; "": none
	Slot    int

	Self      uint64   // Raft ID
	Voters    []uint64 // as applied
	Steady    bool     // no change of the voters or of Active is pending (T5)
	LastIndex uint64   // of this node's log
	Applied   uint64

	LastTerm, AppliedTerm uint64 // of those two entries

	Take bool // it needs the record for itself
	// Waiting: this node will take the record shortly, unless the other one does so first.
	Waiting bool
	Share   bool // the other voter has synced all that is committed
	Create  bool // it leads with quorum, and may replace a record that is of no use
	Force   bool // an administrator is forcing quorum on it

	PeerExcluded bool // the other voter reports Reach.Excluded

	NewID func() string
}

// reading is what a read has found.
type reading struct {
	record  *Record // nil: missing or damaged
	invalid string  // why it does not count; "" if it does
	foreign bool    // it must not be replaced
}

// judge applies rule T6 to stored data.
func judge(v *View, data []byte, memory Memory) reading {
	if data == nil {
		return reading{invalid: "the record is missing"}
	}
	r, err := Decode(data)
	switch {
	case err != nil:
		return reading{invalid: err.Error(), foreign: errors.Is(err, errNewerFormat)}
	case r.Cluster != v.Cluster:
		return reading{record: r, invalid: "the store holds the record of another cluster", foreign: true}
	case r.ID != v.Active:
		return reading{record: r, invalid: "the record was replaced"}
	case r.ID == memory.ID && r.Count < memory.Count:
		return reading{record: r, invalid: fmt.Sprintf("the record was restored from an older copy (write %d, expected at least %d)", r.Count, memory.Count)}
	}
	return reading{record: r}
}

// admits tells whether the record counts, and lists this node as one of the voters.
func (r reading) admits(v *View) bool {
	return r.invalid == "" && r.record.lists(v.Self) && slices.Contains(v.Voters, v.Self)
}

// purpose is why a node writes.
type purpose int

const (
	none purpose = iota
	take
	share
	refresh // the list stays: this tests the store, and shows that the writer is up
	create
)

// choose returns the write that the rules allow and the node wants after a read.
func choose(v *View, read reading, holds, created bool) purpose {
	r, counts := read.record, read.invalid == ""
	tooNew := read.admits(v) && (v.LastIndex < r.Index || v.LastTerm < r.Term) // for a leader: after forced quorum or a restore
	useful := counts && slices.ContainsFunc(v.Voters, r.lists) && !tooNew
	switch {
	case read.foreign, created:
		return none
	case v.Force:
		return create
	case !v.Steady:
		return none
	case v.Create && !useful:
		return create
	case !read.admits(v), tooNew:
		return none
	case v.Take && !holds:
		// Even if it alone is listed: an earlier write of its own could still list the other node.
		return take
	case v.Share && !v.Take && len(r.Listed) < len(v.Voters):
		return share
	}
	return refresh
}

// write returns the record for a purpose.
func write(v *View, p purpose, read reading) *Record {
	listed := v.Voters
	switch {
	case p == take, v.Force:
		listed = []uint64{v.Self}
	case p == refresh:
		listed = read.record.Listed
	}
	old := read.record
	if p == create {
		old = &Record{Format: recordFormat, Cluster: v.Cluster, ID: v.NewID()}
	}
	return old.next(listed, v)
}
