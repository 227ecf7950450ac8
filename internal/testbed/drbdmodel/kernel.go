package drbdmodel

import "linuxha/internal/cluster/volume"

// Activity is something that a node's kernel does without a command.
type Activity int

const (
	NoticesLoss Activity = iota
	CallsHandler
	Thaws
	ShakesHands
	BeginsResync
	FinishesResync
	LearnsPeerDisk
	ClearsFlag

	// Activities is their number.
	Activities
)

// Advance performs an activity if it is due.
func (n *Node) Advance(a Activity) {
	peer := n.peer
	hasSource := n.communicates() && peer.disk == volume.UpToDate
	switch a {
	case NoticesLoss:
		if n.connection == volume.Established && !n.mirror.session {
			n.leave(volume.Waiting)
		}
	case CallsHandler:
		if n.handler == handlerDue {
			n.handler = handlerWaits
		}
	case Thaws:
		if n.handler == handlerSucceeded {
			n.handler, n.peerDisk = noHandler, volume.Outdated
			n.thaw()
		}
	case ShakesHands:
		if n.connection == volume.Waiting && peer.connection == volume.Waiting && !n.mirror.Stalled {
			n.shakeHands()
		}
	case BeginsResync:
		if hasSource && n.resync == exchangingBitmaps {
			n.resync, n.disk = copying, volume.Inconsistent
			n.lacks = max(n.lacks, 1) // a disk is unusable until its resync has ended
		}
	case FinishesResync:
		if hasSource && n.resync == copying {
			n.finishResync()
		}
	case LearnsPeerDisk:
		if n.communicates() && (peer.disk == volume.Diskless || peer.disk == volume.UpToDate) {
			n.peerDisk = peer.disk
		}
	case ClearsFlag:
		if n.disk != volume.Diskless && !n.knowsPeerIsStale() {
			n.peerOutdated = false
		}
	}
	n.mirror.store()
}

func (n *Node) thaw() {
	n.frozen = false
	if n.disk == volume.UpToDate {
		n.ahead = true
	}
}

func (n *Node) finishResync() {
	source := n.peer
	n.disk, n.resync, n.lacks = volume.UpToDate, noResync, source.lacks
	n.ahead, n.wasPrimary = false, false
	source.ahead, source.wasPrimary = false, source.primary
}

// shakeHands connects two waiting nodes, unless DRBD refuses that.
func (n *Node) shakeHands() {
	source, agreed := n.chooseSource()
	if !agreed || source != nil && source.peer.primary {
		n.connection, n.peer.connection = volume.StandAlone, volume.StandAlone
		return
	}
	if source == nil && n.mirror.completesFrozenWrites() {
		return
	}
	n.mirror.session = true
	for _, x := range n.mirror.Nodes {
		x.connection, x.frozen = volume.Established, false
		if x.handler != handlerWaits {
			x.handler = noHandler
		}
		// Without a resync DRBD takes any usable disk for current, even if the peer has none to compare.
		if source == nil && x.disk >= volume.Outdated {
			x.disk = volume.UpToDate
		}
	}
	n.peerDisk, n.peer.peerDisk = n.peer.disk, n.disk
	if source != nil {
		source.beginResync()
	}
}

// chooseSource compares the metadata. It returns nil if no resync is needed, or none is possible.
func (n *Node) chooseSource() (source *Node, agreed bool) {
	peer := n.peer
	switch {
	case n.primary && peer.primary:
		return nil, false
	case n.disk == volume.Diskless || peer.disk == volume.Diskless:
		return nil, !n.exposesNewerData() && !peer.exposesNewerData()
	case n.disk == volume.Inconsistent && peer.disk == volume.Inconsistent:
		return nil, true
	case n.disk == volume.Inconsistent:
		return peer, true
	case peer.disk == volume.Inconsistent:
		return n, true
	case n.ahead && peer.ahead:
		n.splitBrain, peer.splitBrain = true, true
		return nil, false
	case n.ahead:
		return n, true
	case peer.ahead:
		return peer, true
	case !n.hasCrashed() && !peer.hasCrashed():
		return nil, true
	case n.primary || n.hasCrashed() && !peer.primary:
		return n, true
	}
	return peer, true
}

// exposesNewerData reports whether a primary without a disk has served writes that its peer lacks.
func (n *Node) exposesNewerData() bool { return n.primary && n.disk == volume.Diskless && n.ahead }

func (n *Node) hasCrashed() bool { return n.wasPrimary && !n.primary }

// completesFrozenWrites is exception 2. The handshake is then repeated, and leads to a resync.
func (m *Mirror) completesFrozenWrites() bool {
	for _, n := range m.Nodes {
		if n.frozen && n.disk == volume.UpToDate && n.peer.disk == volume.Consistent {
			m.acknowledged++
			n.leavePeerBehind()
			return true
		}
	}
	return false
}

// beginResync makes this node the source of a resync.
func (n *Node) beginResync() {
	target := n.peer
	n.disk, n.peerDisk = volume.UpToDate, volume.Inconsistent
	target.disk, target.peerDisk = min(target.disk, volume.Outdated), volume.UpToDate
	target.resync = exchangingBitmaps
}
