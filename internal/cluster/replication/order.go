package replication

// OrderKind names what an agent is to do. Every order is idempotent. An order that fails or has not
// had its effect yet is given again, so an agent may return early and let its reports show the rest.
type OrderKind string

const (
	// Create makes a new database in an Empty or Partial directory. It is a job: the agent syncs a
	// mark first, and at the end syncs the data and the label Copy and then removes the mark. The
	// server may be left down.
	Create OrderKind = "create"
	// Label syncs Copy as the label of Present data, and changes nothing else.
	Label OrderKind = "label"
	// Restore is the job that the Label of an adoption becomes if the data is a backup that has yet to
	// be recovered. It ends on a timeline above Timeline (R7). No driver orders it.
	Restore OrderKind = "restore"
	// Seal makes the server a replica without a source, until Report.Sealed holds, and remembers
	// Epoch, which may be 0. It starts a server that is down, restarts a primary as a replica without
	// acknowledging its waiting commits (R10), resumes replay, ends queries that block it, and
	// restarts a replica whose replay is stuck.
	Seal OrderKind = "seal"
	// Fetch makes a sealed replica receive WAL from the sealed replica on Source, under a name that
	// belongs to no set. The driver orders Seal again once Position is reached.
	Fetch OrderKind = "fetch"
	// Follow makes a sealed replica stream from the primary on Source, at that host's own address,
	// under Name. The source may not be promoted yet; the replica keeps trying.
	Follow OrderKind = "follow"
	// Promote seals the replica, fails unless its label is Copy and it has reached Position, puts Set
	// in force, and only then promotes it onto exactly Timeline (R7). It succeeds at once on a
	// primary that is on Timeline, and fails on a replica that has WAL of Timeline. It comes from
	// Record.Promotion, never from the driver.
	Promote OrderKind = "promote"
	// Require puts Set in force on the primary; see Report.Enforced. Commits that are waiting stay
	// waiting until the new set confirms them, and are never cancelled (R10). Members that stay in
	// the set should keep their connections unless K rises.
	Require OrderKind = "require"
	// Rewind cuts off the WAL that has diverged from the primary on Source, and keeps it aside. It is
	// a job like Create. It changes nothing, not even the mark, unless Source is a primary of System
	// on Timeline. The job lasts until the copy is consistent and can start without a source; it may
	// stream from Source for that, under a name that belongs to no set. If it fails after the mark,
	// the data stays Partial and a Rebuild follows.
	Rewind OrderKind = "rewind"
	// Rebuild replaces the data with a copy of the primary on Source, under the terms of Rewind. The
	// directory is Empty, Partial, holds a copy of System, or has the label Replaces; the agent
	// refuses anything else.
	Rebuild OrderKind = "rebuild"
	// Retain makes the server keep WAL for exactly the nodes in Keep, and for each may release what
	// lies before its offset. At 0 nothing is known, and nothing is released.
	Retain OrderKind = "retain"
)

// Order is one step for an agent. Each kind's comment names the fields that it uses.
type Order struct {
	Kind OrderKind `json:"kind"`
	// System is the database's identifier, and empty before it has one. If it is set, an agent
	// refuses every order for data of another system.
	System string `json:"system,omitempty"`
	// Epoch is what Report.Epoch repeats. With Promote and Require it is the epoch for Set.Names.
	Epoch    uint64            `json:"epoch,omitempty"`
	Copy     CopyID            `json:"copy,omitempty"`
	Replaces CopyID            `json:"replaces,omitempty"`
	Source   string            `json:"source,omitempty"` // a node's name
	Name     string            `json:"name,omitempty"`
	Timeline uint32            `json:"timeline,omitempty"`
	Position Position          `json:"position,omitzero"`
	Set      Set               `json:"set,omitzero"`
	Keep     map[string]uint64 `json:"keep,omitempty"`
}
