package volume

// Device is DRBD for one volume on one node, together with the marker in the run directory.
//
// Only the Driver may attach, connect, promote or resize it. An action must not take effect after
// Perform has returned. A new daemon must therefore wait for the commands of its predecessor before
// its first Inspect.
type Device interface {
	// Inspect asks the kernel. It must not answer from earlier events, because a change is safe only if
	// the status is newer than the record.
	Inspect() (Status, error)
	// Perform carries out an action. The record supplies the port, the minor number, the peer and the
	// ID of the copy.
	Perform(Action, Record) error
}

// Status is what a node sees of its own device.
type Status struct {
	// Exists is true if the kernel has the resource, even without a disk.
	Exists bool
	// Started is true if the marker exists. The marker outlasts the daemon, but not the boot.
	Started bool
	// CopyID is the ID of the attached disk.
	CopyID string

	Primary    bool
	Connection Connection
	Disk       Disk
	// PeerDisk is meaningful only while the connection is Established.
	PeerDisk Disk

	// Frozen is true while DRBD suspends writes because it has lost its peer.
	Frozen bool
	// HandlerWaits is true while a call of the fence-peer handler waits for its exit code.
	HandlerWaits bool
	// Misaddressed is true if DRBD is Waiting with other addresses than the nodes now have on the link.
	Misaddressed bool
	// SplitBrain is true if DRBD has refused a connection since the start, because the copies have diverged.
	SplitBrain bool
}

// Connection is the state of DRBD's connection.
type Connection int

const (
	// StandAlone means that DRBD neither has a connection nor would accept one.
	StandAlone Connection = iota
	// Waiting stands for every state that is neither of the other two, including Disconnecting.
	Waiting
	// Established means that the handshake is complete. It includes a resync.
	Established
)

// Disk is the state of a disk. The states from Diskless on are in the order of their quality.
type Disk int

const (
	// Unknown stands for DUnknown, Attaching and Negotiating.
	Unknown Disk = iota
	// Diskless includes Failed and Detaching.
	Diskless
	Inconsistent
	Outdated
	Consistent
	UpToDate
)

// String returns DRBD's name for the state.
func (d Disk) String() string {
	return [...]string{"DUnknown", "Diskless", "Inconsistent", "Outdated", "Consistent", "UpToDate"}[d]
}

func hasDisk(s Status) bool { return s.Disk > Diskless }

// Action is one thing that a Device does.
type Action string

const (
	// AttachDisk creates the resource if necessary, and attaches the disk without connecting. It fails
	// unless the disk has the ID of this node's copy.
	AttachDisk Action = "attach"
	// WriteMarker records that the start is complete.
	WriteMarker Action = "write-marker"
	// RemoveMarker deletes that record.
	RemoveMarker Action = "remove-marker"
	// Connect makes DRBD wait for its peer. It does not wait for the connection.
	Connect Action = "connect"
	// Disconnect is "disconnect --force". It returns when DRBD is StandAlone.
	Disconnect Action = "disconnect"
	// MakePrimary is "primary". DRBD calls the handler meanwhile, and holds the lock that a disconnect
	// needs. The Device answers that call itself, at once and with exit code 4.
	MakePrimary Action = "primary"
	// ForcePrimary is MakePrimary with --force. It follows only an accepted loss.
	ForcePrimary Action = "force-primary"
	// MakeSecondary is "secondary".
	MakeSecondary Action = "secondary"
	// ReleaseHandler ends the waiting calls of the handler with exit code 4, which thaws the writes.
	ReleaseHandler Action = "release-handler"
	// DismissHandler ends them with exit code 1, which changes nothing in DRBD.
	DismissHandler Action = "dismiss-handler"
	// ResumeIO is "resume-io", for frozen writes whose handler was killed or has not called yet.
	ResumeIO Action = "resume-io"
	// Resize is "resize". It returns when the resync of the new space has begun.
	Resize Action = "resize"
	// TakeDown is "down". It also succeeds if the resource does not exist.
	TakeDown Action = "down"
)

// Condition is the result of a monitor.
type Condition int

const (
	Stopped Condition = iota
	RunsAsSecondary
	RunsAsPrimary
	// FailedAsSecondary and FailedAsPrimary need a restart of the instance, which alone attaches a disk.
	FailedAsSecondary
	FailedAsPrimary
)

// Monitor returns the condition of a node's instance, and the reason for a failure. Frozen writes and
// a lost connection are no failures, because a restart would not repair them.
func Monitor(r Record, node string, status Status) (condition Condition, reason string) {
	if !status.Exists {
		return Stopped, ""
	}
	own, _ := CopiesOf(r, node)
	switch {
	case !hasDisk(status):
		reason = "its disk is detached"
	case Exists(r) && isReplaced(own, status):
		reason = "its disk is no longer a copy of the volume"
	}
	switch {
	case reason != "" && status.Primary:
		return FailedAsPrimary, reason
	case reason != "":
		return FailedAsSecondary, reason
	case status.Primary:
		return RunsAsPrimary, ""
	}
	return RunsAsSecondary, ""
}

// isReplaced reports whether the attached disk is one that the record has given up.
func isReplaced(own Copy, status Status) bool {
	return hasDisk(status) && (own.SetAside || status.CopyID != own.ID)
}
