package replication

import "time"

// Data is what a node's data directory contains.
type Data string

const (
	// Empty means that the directory is missing or has no files.
	Empty Data = "empty"
	// Present means that it holds a database, whoever created it.
	Present Data = "present"
	// Partial means that it carries the agent's mark of an unfinished Create, Rewind or Rebuild, and
	// that no job is running. Its content is worthless and may be overwritten (R8).
	Partial Data = "partial"
	// Unusable means that it holds anything else, or cannot be read. It is never touched.
	Unusable Data = "unusable"
)

// Role is what the server of a copy is doing.
type Role string

const (
	// Down means that no server is running. The empty string means the same.
	Down Role = "down"
	// Starting means that the server is running but cannot be asked: it is recovering, shutting down
	// or not responding. The driver waits, without a timeout.
	Starting Role = "starting"
	// Replica means that the server replays WAL and accepts no writes.
	Replica Role = "replica"
	// Primary means that the server accepts writes.
	Primary Role = "primary"
)

// Report is what an agent finds when it inspects its node's copy.
//
// Every server starts as a replica without a source, also after a crash and also a former primary
// (R1). Only Follow, Fetch and Promote change that, and none of them outlasts the server process.
type Report struct {
	Data Data `json:"data"`
	// Vanished is true if the data is Empty, and the agent's own files beside it are missing too, as
	// they are when a file system is not mounted.
	Vanished bool `json:"vanished,omitempty"`
	// Foreign is true if the data is Unusable because of a writable server that the cluster did not start.
	Foreign bool `json:"foreign,omitempty"`
	// ByHand is true if such a server has run on a sealed copy since that last had a source or was promoted.
	ByHand bool `json:"by_hand,omitempty"`
	// System identifies the database; all its copies share it. It is set when Data is Present.
	System string `json:"system,omitempty"`
	// Copy is the label that Label, Create, Rewind or Rebuild wrote, or 0. It is kept inside the data
	// directory, so that it is lost and restored with the data, and never taken over from a source.
	Copy CopyID `json:"copy,omitempty"`
	// Inherited is the label that the data had under another node's name, as before a rename or in a
	// backup, or 0. It identifies no copy, and shows only how old the data is.
	Inherited CopyID `json:"inherited,omitempty"`
	// Job is the Create, Rewind or Rebuild that is running, if any. The driver waits for its end.
	Job *Job `json:"job,omitempty"`

	Role Role `json:"role,omitempty"`
	// Epoch is Order.Epoch of the last Seal, Fetch or Follow that this server process was given, or 0.
	// An agent that forgets it reports 0, which costs one more Seal.
	Epoch uint64 `json:"epoch,omitempty"`
	// Source is Order.Source of the Fetch or Follow in force, connected or not. It is empty after Seal.
	Source string `json:"source,omitempty"`
	// Sealed is true if the replica has no source in force, no process is left that could receive or
	// confirm WAL, and replay has reached the end of the local WAL (R2).
	Sealed bool `json:"sealed,omitempty"`
	// Stranded is true if the replica can never continue from its source, for example because the
	// source has removed the WAL that it needs. A source that is merely unreachable is not that.
	Stranded bool `json:"stranded,omitempty"`

	// Position is the end of a complete record that is durable here, so that replay reaches it after
	// a power cut. For a replica it is the position of replay, never that of receipt (R3), on the
	// timeline of the last replayed record; if Sealed, it was read after the seal was established. For
	// a primary it is the flushed position, or an earlier one if that lies within a record, on the
	// timeline being written. It is zero unless Role is Replica or Primary.
	Position Position `json:"position,omitzero"`
	// History is the ancestry of Position.Timeline, and ends with that timeline.
	History History `json:"history,omitempty"`
	// Redo is where the next recovery begins, so the copy needs no earlier WAL from others. It is set only
	// while the disk is Full and no server runs.
	Redo Position `json:"redo,omitzero"`

	// Enforced is Set.Serial of the last Promote or Require that is known to be in force on this
	// primary: no commit can be acknowledged any more under an earlier set (R5). An agent that
	// forgets it reports 0, which costs one more Require.
	Enforced uint64 `json:"enforced,omitempty"`
	// EnforcedAt is the end of a complete, flushed record at or after all that was flushed when that
	// set came into force. It stays the same until the next Require. After Promote it may be 0.
	EnforcedAt uint64 `json:"enforced_at,omitempty"`
	// Streams lists the replicas that are connected to this primary.
	Streams []Stream `json:"streams,omitempty"`

	// Problem explains why the data is Unusable, or why the last job failed. Only status uses it.
	Problem string `json:"problem,omitempty"`
	// Stalled is true if a commit has waited for replicas for some seconds. Only status uses it.
	Stalled bool `json:"stalled,omitempty"`
	// HeldUpSince is when the wait began for which a primary is Stalled or Unresponsive, or its disk hangs. Only the
	// availability history uses it.
	HeldUpSince time.Time `json:"held_up_since,omitzero"`
	// LastReply is set while all replicas of a primary that needs one have fallen silent. It too is for the history.
	LastReply time.Time `json:"last_reply,omitzero"`
	// NoWrites is why a primary refuses writes.
	NoWrites string `json:"no_writes,omitempty"`
	// Full is true if a disk of the copy has no room.
	Full bool `json:"full,omitempty"`
	// RestartDue names the changed settings that take effect at a restart. Only status uses it.
	RestartDue []string `json:"restart_due,omitempty"`

	// No safety rule reads the rest.
	Findings []Finding `json:"findings,omitempty"`
	// Recovers is true if the server is Starting, and its recovery has advanced within the last seconds.
	Recovers bool `json:"recovers,omitempty"`
	// AwaitsReplay is true if the primary's commits wait until replicas have replayed them.
	AwaitsReplay bool `json:"awaits_replay,omitempty"`
	// Unlogged names a database whose unlogged tables or sequences a restart would empty without consent.
	Unlogged string `json:"unlogged,omitempty"`
	// Changed names the parts of a primary's data that have new demands on a host, with a digest of
	// these. Replicas inspect them first.
	Changed map[string]string `json:"changed,omitempty"`
	// Damage tells the other agents which indexes need rebuilding, so that this outlasts the host.
	Damage string `json:"damage,omitempty"`
	// Settings is a digest of the settings that are stored with the data.
	Settings string `json:"settings,omitempty"`
	// CertifiedNames are the names in an administrator's TLS certificate, unless that is self-signed.
	CertifiedNames []string `json:"certified_names,omitempty"`
	// Trust is nil unless the server is known to present an administrator's TLS certificate.
	Trust *Trust `json:"trust,omitempty"`
	// DiskWorks is true while test writes complete. An agent of version 0.5 makes none.
	DiskWorks bool `json:"disk_works,omitempty"`
	// DiskDown is true if the disk of the data or the WAL fails, or has hung for longer than its timeout.
	DiskDown bool `json:"disk_down,omitempty"`
	// Unresponsive is true if a new session has had no answer for some seconds.
	Unresponsive bool `json:"unresponsive,omitempty"`
	// Unarchived counts the complete WAL files that this node has yet to archive.
	Unarchived int `json:"unarchived,omitempty"`
	// Archive is nil unless the database is archived.
	Archive *Archive `json:"archive,omitempty"`
	// DiskUsed is the percentage in use of the copy's fullest file system.
	DiskUsed int `json:"disk_used,omitempty"`
	// Slots are the replication slots of other programs.
	Slots []Slot `json:"slots,omitempty"`
}

// Trust is what the other nodes need to verify a server's TLS certificate. It is empty if they cannot.
type Trust struct {
	Root []byte `json:"root,omitempty"` // the root CA, or a self-signed certificate, in DER format
	Name string `json:"name,omitempty"` // a name in the certificate, unless that is self-signed
}

// Slot is where a server keeps the position of an outside consumer of its WAL.
type Slot struct {
	Name    string `json:"name"`
	Logical bool   `json:"logical,omitempty"`
	// Follows is true if the slot is meant to exist on every copy.
	Follows bool `json:"follows,omitempty"`
	// Usable is true if its consumer could continue here, on a replica after the promotion.
	Usable bool `json:"usable,omitempty"`
	// Offset is the oldest WAL that it needs.
	Offset uint64 `json:"offset,omitempty"`
	// Stale is true if another primary may have removed catalog rows that it needs.
	Stale bool `json:"stale,omitempty"`
}

// Stream is a replica's connection, as the primary sees it.
type Stream struct {
	// Name is Order.Name of the replica's Follow.
	Name string `json:"name"`
	// Flushed and Replayed are the offsets that the replica has confirmed.
	Flushed  uint64 `json:"flushed"`
	Replayed uint64 `json:"replayed,omitempty"`
	// SlowToSeal is the replica's Report.SlowToSeal.
	SlowToSeal bool `json:"slow_to_seal,omitempty"`
	// Stalled is true if the replica has been silent, or behind without progress, for some seconds. Only status uses it.
	Stalled bool `json:"stalled,omitempty"`
	// Full is the replica's Report.Full.
	Full bool `json:"full,omitempty"`
}

// Job is the progress of a long order. Done and Total count bytes; Total is 0 if unknown.
type Job struct {
	Kind  OrderKind `json:"kind"`
	Done  uint64    `json:"done,omitempty"`
	Total uint64    `json:"total,omitempty"`
}
