package replication

import (
	"maps"
	"slices"
)

// Record is the replicated state of one database. The zero value is a database that does not exist
// yet. Methods never modify a record; they return a new one, so that records can be shared.
type Record struct {
	// System identifies the database. It is empty until the database is created or adopted.
	System string `json:"system,omitempty"`
	// Epoch counts the primaries. The epoch of a creation or adoption is never open.
	Epoch uint64 `json:"epoch,omitempty"`
	Phase Phase  `json:"phase,omitempty"`
	// Primary is the epoch's primary, also after the epoch has closed. Before the first epoch it is
	// the copy that is being created or adopted.
	Primary Member `json:"primary,omitzero"`
	// History ends with the epoch's timeline.
	History History `json:"history,omitempty"`
	// Sets holds the set in force. During a change it holds every set that may be, newest last.
	Sets []Set `json:"sets,omitempty"`
	// Floor is a position that the next primary must hold.
	Floor Position `json:"floor,omitzero"`
	// Copies has the current copy of each node.
	Copies map[string]Copy `json:"copies,omitempty"`
	// Answers has the answers of the nodes that are up, while the epoch is closed.
	Answers map[string]Answer `json:"answers,omitempty"`

	// Interrupted is true if the primary's host was lost or off since the epoch opened, so that its
	// disk may have been set back (R9).
	Interrupted bool `json:"interrupted,omitempty"`
	// Doubted is true if later epochs may be missing from this record (R9).
	Doubted bool `json:"doubted,omitempty"`
	// Unattended is true from the start of the primary's maintenance until the cluster has found its
	// own server still running (R12).
	Unattended bool `json:"unattended,omitempty"`
	// Foreign are the nodes that have since reported a writable server which the cluster did not start.
	Foreign []string `json:"foreign,omitempty"`
	// Waited is true once the closed epoch has lasted for AnswerWait.
	Waited bool `json:"waited,omitempty"`
	// Accepted is the node that an administrator has chosen despite a possible loss.
	Accepted string `json:"accepted,omitempty"`

	// Adopting is the node whose data an administrator has chosen as the database, until it has become that.
	Adopting string `json:"adopting,omitempty"`
	// Superseded is above the ID of every copy from before that choice (R11).
	Superseded CopyID `json:"superseded,omitempty"`

	// Serial is the last number that was given to a copy or a set.
	Serial uint64 `json:"serial,omitempty"`
	// LastTimeline is the highest timeline that was handed out or seen (R7).
	LastTimeline uint32 `json:"last_timeline,omitempty"`
}

// Phase is the state of an epoch.
type Phase string

const (
	// Closed means that no copy has the promoted role, and that copies seal and answer.
	Closed Phase = ""
	// Granted means that the epoch is open, and its primary has not yet reported its promotion.
	Granted Phase = "granted"
	// Serving means that the epoch is open and its primary accepts writes.
	Serving Phase = "serving"
)

// Copy is what the record knows about a node's data.
type Copy struct {
	ID CopyID `json:"id"`
	// Flushed is a position that the copy has reported as durable (R9). While it is zero the copy
	// is new: it has not answered and is in no set, and only then may it be labelled or overwritten.
	Flushed Position `json:"flushed,omitzero"`
	// Rebuild is true if the copy must be made from scratch once a primary serves.
	Rebuild bool `json:"rebuild,omitempty"`
	// Guarded is true if the data was found without a label, on a node that the record did not know, or
	// on a timeline that the log had not handed out, and has not followed a primary since. Only an
	// administrator can have it overwritten.
	Guarded bool `json:"guarded,omitempty"`
	// NewHost is true if a host has joined under the node's name, and has not followed a primary since.
	// Missing data is then no sign of a missing mount.
	NewHost bool `json:"new_host,omitempty"`
	// Skipped is true if it is guarded because a promotion did not wait for its answer (R9 and R12).
	Skipped bool `json:"skipped,omitempty"`
	// ByHand is Report.ByHand of its last answer, until it serves or follows.
	ByHand bool `json:"by_hand,omitempty"`
	// Disputed is the timeline from which a guarded copy may have other WAL than the primary at the same
	// positions, or 0 (R12).
	Disputed uint32 `json:"disputed,omitempty"`
}

func (c Copy) established() bool { return !c.Flushed.IsZero() }

// Answer is a node's statement in a closed epoch: where its sealed copy ends, or that it has none.
type Answer struct {
	// Data is Unusable for a database of another system too.
	Data Data `json:"data"`
	// Copy is 0 if the node has no copy of this database.
	Copy     CopyID   `json:"copy,omitempty"`
	Position Position `json:"position,omitzero"`
	History  History  `json:"history,omitempty"`
	// Foreign is Report.Foreign, after a maintenance.
	Foreign bool `json:"foreign,omitempty"`
}

func (a Answer) holds(p Position) bool { return a.Copy != 0 && a.History.holds(a.Position, p) }

// IsOpen reports whether a copy has been granted the promoted role in the current epoch.
func (r Record) IsOpen() bool { return r.Phase != Closed }

// Set returns the newest set.
func (r Record) Set() Set {
	if len(r.Sets) == 0 {
		return Set{}
	}
	return r.Sets[len(r.Sets)-1]
}

// Member returns the current copy of a node.
func (r Record) Member(node string) Member { return Member{Node: node, Copy: r.Copies[node].ID} }

// current reports whether a member is still its node's copy.
func (r Record) current(m Member) bool { return m.Copy != 0 && r.Copies[m.Node].ID == m.Copy }

// with returns a copy of m that has the entry.
func with[V any](m map[string]V, key string, value V) map[string]V {
	next := make(map[string]V, len(m)+1)
	maps.Copy(next, m)
	next[key] = value
	return next
}

// without returns a copy of m that lacks the entry, or nil if nothing is left.
func without[V any](m map[string]V, key string) map[string]V {
	next := maps.Clone(m)
	if delete(next, key); len(next) == 0 {
		return nil
	}
	return next
}

func sortedNodes[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
