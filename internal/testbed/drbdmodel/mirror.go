// Package drbdmodel models two nodes of DRBD 8.4 with protocol C and "fencing resource-and-stonith".
// Each Node is a volume.Device. The model knows which writes were acknowledged, and which disk lacks one.
//
// A primary that loses its connection freezes its writes, and calls the handler. The model has the four
// exceptions that make DRBD's states insufficient:
//
//  1. Nothing freezes after a graceful disconnect, the detachment of a disk, or a connection that breaks
//     during a resync.
//  2. A frozen primary that meets a rebooted peer completes its writes on its own disk.
//  3. A flag in the metadata makes a disk attach as UpToDate.
//  4. A stale disk becomes UpToDate when it connects to a node without a disk.
//
// Nothing happens by itself. The caller chooses the order of the kernel's activities, so any of them
// can be arbitrarily late.
package drbdmodel

import (
	"errors"
	"fmt"

	"linuxha/internal/cluster/volume"
)

// Mirror is both nodes, and the connection between them.
type Mirror struct {
	Nodes [2]*Node
	// Stalled is true while no packet passes. A session survives that until BreakSession.
	Stalled bool

	// session is true while the TCP connection works. Each node notices its end separately.
	session      bool
	acknowledged int
}

// Node is DRBD on one host.
type Node struct {
	Name string
	// Broken makes every attachment fail.
	Broken bool

	mirror *Mirror
	peer   *Node
	memory
	platter
}

// memory is what a node loses with its power.
type memory struct {
	exists, marker bool
	primary        bool
	connection     volume.Connection
	disk, peerDisk volume.Disk
	splitBrain     bool
	resync         resyncPhase // on the target
	frozen         bool
	handler        handlerPhase
}

// platter is the data of a disk, and DRBD's metadata on it.
type platter struct {
	id string
	// stored is the state in the metadata, which is Consistent at best.
	stored volume.Disk
	// peerOutdated is the flag of exception 3.
	peerOutdated bool
	// ahead stands for a generation UUID that the peer does not have.
	ahead bool
	// wasPrimary is set from a promotion to the demotion, so it shows that a primary has crashed.
	wasPrimary bool
	// lacks is the number of the first acknowledged write that is not on the disk, or 0.
	lacks int
}

type resyncPhase int

const (
	noResync resyncPhase = iota
	exchangingBitmaps
	copying
)

type handlerPhase int

const (
	noHandler handlerPhase = iota
	handlerDue
	handlerWaits
	handlerSucceeded // it has exited with 4, which the kernel has yet to process
)

// New returns the mirror of a record that was just created. Only the first disk is formatted.
func New(r volume.Record) *Mirror {
	m := &Mirror{acknowledged: 1} // the file system
	for i, c := range r.Copies {
		m.Nodes[i] = &Node{Name: c.Node, mirror: m}
		m.Nodes[i].Overwrite(c.ID)
		m.Nodes[i].PowerOff()
	}
	first, second := m.Nodes[0], m.Nodes[1]
	first.peer, second.peer = second, first
	first.stored, first.ahead, first.lacks = volume.Consistent, true, 0
	return m
}

// Node returns the node of a host, or nil if that has no copy.
func (m *Mirror) Node(name string) *Node {
	for _, n := range m.Nodes {
		if n.Name == name {
			return n
		}
	}
	return nil
}

// Acknowledged returns the number of writes that clients have seen complete.
func (m *Mirror) Acknowledged() int { return m.acknowledged }

// BreakSession ends the TCP connection. Neither node has noticed that yet.
func (m *Mirror) BreakSession() { m.session = false }

// IsSynchronised reports whether both disks are connected and have every write.
func (m *Mirror) IsSynchronised() bool {
	for _, n := range m.Nodes {
		if n.disk != volume.UpToDate || n.lacks != 0 {
			return false
		}
	}
	return m.session
}

// Check returns an error if an acknowledged write is lost, or if a client could now notice that.
func (m *Mirror) Check() error {
	writers := 0
	for _, n := range m.Nodes {
		local, remote := n.writesTo()
		if !local && !remote {
			continue
		}
		writers++
		source := n
		if !local {
			source = n.peer
		}
		if source.lacks != 0 {
			return fmt.Errorf("%s serves the disk of %s, which lacks acknowledged write %d", n.Name, source.Name, source.lacks)
		}
	}
	if writers > 1 {
		return errors.New("both nodes can complete writes")
	}
	if first, second := m.Nodes[0].lacks, m.Nodes[1].lacks; first != 0 && second != 0 {
		return fmt.Errorf("no disk has every acknowledged write: they lack %d and %d", first, second)
	}
	return nil
}

// writesTo returns the disks on which a write would complete now.
func (n *Node) writesTo() (local, remote bool) {
	if !n.primary || n.frozen {
		return false, false
	}
	local = n.disk == volume.UpToDate
	if n.connection != volume.Established || n.peerDisk == volume.Diskless {
		return local, false
	}
	if !n.mirror.session {
		return false, false
	}
	return local, n.peer.disk == volume.UpToDate
}

// Write is a client's synced write. It reports whether the write was acknowledged.
func (n *Node) Write() bool {
	local, remote := n.writesTo()
	needsPeer := n.connection == volume.Established && n.peerDisk != volume.Diskless
	if !local && !remote || needsPeer && n.mirror.Stalled {
		return false
	}
	n.mirror.acknowledged++
	switch {
	case !remote:
		n.leavePeerBehind()
	case !local:
		n.peer.leavePeerBehind()
	}
	return true
}

// leavePeerBehind records that the newest write is only on this node's disk.
func (n *Node) leavePeerBehind() {
	n.ahead = true
	if n.peer.lacks == 0 {
		n.peer.lacks = n.mirror.acknowledged
	}
}

// PowerOff loses everything but the disk.
func (n *Node) PowerOff() {
	if n.connection == volume.Established {
		n.mirror.session = false
	}
	n.memory = memory{disk: volume.Diskless}
}

// LoseDisk detaches the disk after an I/O error.
func (n *Node) LoseDisk() { n.disk, n.resync = volume.Diskless, noResync }

// KillHandler ends a waiting handler without an exit code, so the writes stay frozen.
func (n *Node) KillHandler() {
	if n.handler == handlerWaits {
		n.handler = noHandler
	}
}

// DeleteMarker loses the run directory.
func (n *Node) DeleteMarker() { n.marker = false }

// Overwrite gives a detached disk new metadata, as a rebuild does.
func (n *Node) Overwrite(id string) {
	n.platter = platter{id: id, stored: volume.Inconsistent, lacks: 1}
}

// Forgive declares that this node's disk has every write that still counts.
func (n *Node) Forgive() { n.lacks, n.peer.lacks = 0, n.mirror.acknowledged }

// DisconnectGracefully ends a working connection by agreement. A primary outdates its peer instead of
// freezing.
func (n *Node) DisconnectGracefully() {
	isMirrored := n.disk == volume.UpToDate && n.peer.disk == volume.UpToDate && n.peerDisk == volume.UpToDate
	if !n.communicates() || !isMirrored {
		return
	}
	for _, x := range n.mirror.Nodes {
		if x.primary {
			x.peerDisk = volume.Outdated
			x.peer.disk = volume.Outdated
		}
	}
	n.leave(volume.StandAlone)
	n.peer.leave(volume.Waiting)
	n.mirror.store()
}

func (n *Node) communicates() bool { return n.mirror.session && !n.mirror.Stalled }

// leave ends this node's side of a connection, or its wait for one.
func (n *Node) leave(next volume.Connection) {
	if n.connection == volume.Established {
		n.mirror.session = false
		if !n.knowsPeerIsStale() {
			n.peerDisk = volume.Unknown
			n.freeze()
		}
	}
	n.connection, n.resync = next, noResync
}

func (n *Node) freeze() {
	n.frozen = n.primary
	if n.frozen && n.disk >= volume.Consistent {
		n.handler = handlerDue
	}
}

// store writes the states that DRBD makes durable at once. Only ClearsFlag clears peerOutdated.
func (m *Mirror) store() {
	for _, n := range m.Nodes {
		if n.disk == volume.Diskless {
			continue
		}
		n.stored = min(n.disk, volume.Consistent)
		if n.knowsPeerIsStale() {
			n.peerOutdated = true
		}
	}
}

func (n *Node) knowsPeerIsStale() bool {
	return n.peerDisk == volume.Inconsistent || n.peerDisk == volume.Outdated
}
