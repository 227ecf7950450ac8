package volume

import (
	"fmt"
	"time"
)

// situation is all that one decision depends on, apart from the Driver's memory.
type situation struct {
	View
	Status
	own, peer Copy
}

const noQuorum = "the cluster has no quorum"

// propose returns the step that proposes a change of this node's copy.
func (s situation) propose(kind ChangeKind) Step {
	if !s.CanCommit {
		return wait(noQuorum)
	}
	change := Change{Kind: kind, Serial: s.Record.Serial, Node: s.Node}
	change.Serving = kind == WriteAlone && s.Primary
	return Step{Kind: Propose, Change: change}
}

// hasUsableDisk reports whether DRBD knows of no write that this node's disk lacks.
func (s situation) hasUsableDisk() bool {
	return s.Disk >= Consistent || s.Disk == Outdated && s.own.LossAccepted
}

// usePermit returns the action that an accepted change has permitted, if that is still wanted.
func (d *Driver) usePermit(permit ChangeKind, s situation) (step Step, ok bool) {
	if d.isGivingUp() {
		return Step{}, false
	}
	switch permit {
	case Attach:
		return d.afterAttach(s)
	case WriteAlone:
		return d.afterWriteAlone(s)
	case Reconnect:
		return d.afterReconnect(s)
	}
	return Step{}, false
}

func (d *Driver) afterAttach(s situation) (step Step, ok bool) {
	if !hasDisk(s.Status) {
		return act(AttachDisk), d.goal == Start
	}
	return act(WriteMarker), s.own.Alone && !isReplaced(s.own, s.Status)
}

func (d *Driver) afterWriteAlone(s situation) (step Step, ok bool) {
	switch {
	case s.Primary && s.HandlerWaits:
		return act(ReleaseHandler), true
	case s.Primary:
		return act(ResumeIO), s.Frozen
	case s.Disk == Outdated && s.own.LossAccepted:
		return act(ForcePrimary), d.goal == Promote
	}
	return act(MakePrimary), d.goal == Promote
}

func (d *Driver) afterReconnect(s situation) (step Step, ok bool) {
	if d.permitsResize {
		return act(Resize), d.goal == Grow
	}
	if !s.Started {
		// The marker comes first, so that a daemon which finds a connection also finds the marker.
		d.permit = Reconnect
		return act(WriteMarker), true
	}
	d.backoff = min(max(2*d.backoff, time.Second), MaxBackoff)
	d.isConnecting = true
	return act(Connect), true
}

// updateTimers stops each timer whose wait is over, and begins the pause after an attempt to connect.
func (d *Driver) updateTimers(s situation) {
	if s.Connection != Waiting {
		d.connectBy = deadline{}
	}
	// The pause counts from the end of an attempt, because the primary is not alone while that lasts.
	if d.isConnecting && s.Connection != Waiting {
		d.isConnecting, d.reconnectAt = false, s.Now+d.backoff
	}
	if s.Primary || !s.own.Alone || !s.Started {
		d.promoteBy = deadline{}
	}
	if IsWhole(s.Record) || !s.Exists {
		d.backoff, d.reconnectAt = 0, 0
	}
}

func (d *Driver) start(s situation) Step {
	switch {
	case !Exists(s.Record):
		return fail("the volume was not created")
	case !MayStart(s.Record, s.Node):
		return fail(fmt.Sprintf("%s has no copy that it may attach", s.Node))
	case s.Primary:
		return Step{Kind: Done}
	case isReplaced(s.own, s.Status):
		return act(TakeDown)
	case hasDisk(s.Status) && s.Started:
		return Step{Kind: Done}
	case s.Started:
		// The disk may have missed writes since the start that left this marker.
		return act(RemoveMarker)
	}
	return d.completeStart(s)
}

// completeStart takes a secondary without a marker to the end of its start.
func (d *Driver) completeStart(s situation) Step {
	if !s.CanCommit {
		return wait(noQuorum)
	}
	if s.Connection != StandAlone {
		return act(Disconnect)
	}
	if !hasDisk(s.Status) || s.own.Alone {
		return s.propose(Attach)
	}
	d.permitsResize = false
	return s.propose(Reconnect)
}

func (d *Driver) promote(s situation) Step {
	switch {
	case !hasDisk(s.Status) || isReplaced(s.own, s.Status):
		return fail("it has no disk")
	case s.Primary:
		return Step{Kind: Done}
	case !s.Started:
		return d.completeStart(s)
	case s.own.Current && s.hasUsableDisk():
		return writeAloneStep(s)
	case s.Connection != Established && s.PeerLost:
		return fail(fmt.Sprintf("the copy on %s may lack acknowledged writes", s.Node))
	}
	// The peer's start has overtaken the promotion. A connection can make this copy current again.
	return d.maintain(s)
}

// writeAloneStep leads to a WriteAlone. DRBD must be StandAlone first, or it could connect by itself
// while the record says that no write reaches the peer.
func writeAloneStep(s situation) Step {
	// The driver disconnects only if its WriteAlone can be accepted. Until then, only a reconnection can thaw the writes.
	if !s.CanCommit {
		return wait(noQuorum)
	}
	if !s.Promoted {
		return wait("this node does not hold the promoted role")
	}
	if s.Connection != StandAlone {
		return act(Disconnect)
	}
	return s.propose(WriteAlone)
}

func demote(s situation) Step {
	if s.Primary {
		return act(MakeSecondary)
	}
	return Step{Kind: Done}
}

func stop(s situation) Step {
	switch {
	case s.Primary:
		return act(MakeSecondary)
	case s.HandlerWaits:
		return act(DismissHandler)
	case s.Exists:
		return act(TakeDown)
	case s.Started:
		return act(RemoveMarker)
	}
	return Step{Kind: Done}
}

func (d *Driver) grow(s situation) Step {
	isMirrored := s.Connection == Established && s.Disk == UpToDate && s.PeerDisk == UpToDate
	if !s.Primary || !isMirrored || !IsWhole(s.Record) {
		return fail("only the primary of two current copies can grow the volume")
	}
	if !s.CanCommit {
		return fail(noQuorum)
	}
	d.permitsResize = true
	return s.propose(Reconnect)
}

// maintain is the background loop, which also answers the handler.
func (d *Driver) maintain(s situation) Step {
	isUsablePrimary := s.Primary && s.hasUsableDisk() && MayPromote(s.Record, s.Node)
	switch {
	case s.HandlerWaits && (!s.Primary || s.Connection == Established):
		return act(DismissHandler)
	case !s.Exists || !MayStart(s.Record, s.Node) || isReplaced(s.own, s.Status):
		return wait("")
	case s.Primary && !s.Started:
		// Only a started instance is ever promoted, so the marker was deleted.
		return act(WriteMarker)
	case !s.Started && hasDisk(s.Status):
		return d.completeStart(s)
	case !s.Started:
		return wait("")
	case isUsablePrimary && d.mustWriteAlone(s):
		return writeAloneStep(s)
	case s.Connection == Established:
		return confirmStep(s)
	case s.Connection == StandAlone:
		return d.reconnectStep(s)
	case s.Misaddressed && !s.Primary: // A primary gives each attempt up by itself.
		return act(Disconnect)
	case isUsablePrimary:
		return waitFor(d.connectBy.remaining(s.Now, ConnectTime), "DRBD is connecting")
	}
	return wait("DRBD is connecting")
}

// mustWriteAlone reports whether a primary's writes are frozen, or no longer reach the peer's disk
// although the record does not say so.
func (d *Driver) mustWriteAlone(s situation) bool {
	switch {
	case s.Connection == Established:
		return s.PeerLost || s.PeerDisk == Diskless
	case s.Frozen || s.HandlerWaits:
		return true
	case s.Connection == StandAlone:
		return !s.own.Alone
	}
	isNewAttempt := s.own.Connecting && d.connectBy.remaining(s.Now, ConnectTime) > 0
	return s.PeerLost || !isNewAttempt
}

// confirmStep reports what a connected node sees.
func confirmStep(s situation) Step {
	// A stale copy becomes UpToDate when it connects to a node without a disk.
	if !hasDisk(s.Status) {
		return wait("its disk is detached")
	}
	if s.own.Connecting {
		return s.propose(Connected)
	}
	if s.peer.Current {
		return wait("")
	}
	if s.PeerDisk != UpToDate || s.peer.Connecting {
		return wait(fmt.Sprintf("the copy on %s is not synchronised yet", s.peer.Node))
	}
	return s.propose(Confirm)
}

// reconnectStep leads from StandAlone to a Reconnect. That change costs a secondary its Current, and
// a primary its Alone, so it waits for a peer that can be expected to connect.
func (d *Driver) reconnectStep(s situation) Step {
	switch {
	case !hasDisk(s.Status):
		return wait("its disk is detached")
	case s.SplitBrain:
		return wait("the copies have diverged")
	case s.PeerLost || s.peer.SetAside:
		return wait(fmt.Sprintf("the copy on %s is unavailable", s.peer.Node))
	case !s.CanCommit:
		return wait(noQuorum)
	}
	if s.own.Alone && !s.Primary {
		if pause := d.promoteBy.remaining(s.Now, PromotionTime); pause > 0 {
			return waitFor(pause, "the only current copy awaits its promotion")
		}
	}
	if pause := d.reconnectAt - s.Now; pause > 0 {
		return waitFor(pause, fmt.Sprintf("%s is not ready to connect", s.peer.Node))
	}
	if d.peerSerial != s.Record.Serial {
		return Step{Kind: AskPeer}
	}

	answer := d.peer
	d.peer, d.peerSerial = Answer{}, 0
	// A former primary that was wrongly taken for off would resume its writes when it connects.
	mayBeStalePrimary := s.own.Alone && !answer.Secondary
	if !answer.Attached || mayBeStalePrimary {
		d.reconnectAt = s.Now + askPause
		return waitFor(askPause, fmt.Sprintf("%s is not ready to connect", s.peer.Node))
	}
	d.permitsResize = false
	return s.propose(Reconnect)
}
