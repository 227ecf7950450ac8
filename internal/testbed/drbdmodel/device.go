package drbdmodel

import (
	"errors"
	"fmt"

	"linuxha/internal/cluster/volume"
)

// Inspect implements volume.Device.
func (n *Node) Inspect() (volume.Status, error) { return n.Status(), nil }

// Status is Inspect without the error, which the model never has.
func (n *Node) Status() volume.Status {
	status := volume.Status{
		Exists:       n.exists,
		Started:      n.marker,
		Primary:      n.primary,
		Connection:   n.connection,
		Disk:         n.disk,
		PeerDisk:     n.peerDisk,
		Frozen:       n.frozen,
		HandlerWaits: n.handler == handlerWaits,
		SplitBrain:   n.splitBrain,
	}
	if n.disk != volume.Diskless {
		status.CopyID = n.id
	}
	return status
}

// Perform implements volume.Device. Like DRBD, it knows nothing of the record's flags.
func (n *Node) Perform(action volume.Action, r volume.Record) error {
	defer n.mirror.store()
	switch action {
	case volume.AttachDisk:
		own, _ := volume.CopiesOf(r, n.Name)
		return n.attach(own.ID)
	case volume.WriteMarker:
		n.marker = true
	case volume.RemoveMarker:
		n.marker = false
	case volume.Connect:
		if !n.exists || n.connection != volume.StandAlone {
			return errors.New("the resource is not StandAlone")
		}
		n.connection = volume.Waiting
	case volume.Disconnect:
		n.leave(volume.StandAlone)
	case volume.MakePrimary:
		return n.promote(volume.Consistent)
	case volume.ForcePrimary:
		return n.promote(volume.Inconsistent)
	case volume.MakeSecondary:
		n.demote()
	case volume.ReleaseHandler:
		n.endHandler(handlerSucceeded)
	case volume.DismissHandler:
		n.endHandler(noHandler)
	case volume.ResumeIO:
		if n.frozen {
			n.thaw()
		}
	case volume.Resize:
		return n.resize()
	case volume.TakeDown:
		n.takeDown()
	default:
		return fmt.Errorf("there is no action %q", action)
	}
	return nil
}

func (n *Node) attach(id string) error {
	n.exists = true
	switch {
	case n.disk != volume.Diskless:
		return errors.New("a disk is attached already")
	case n.Broken:
		return errors.New("the disk does not respond")
	case n.id != id:
		return errors.New("the disk has another ID")
	}
	n.disk, n.peerDisk = n.stored, volume.Unknown
	if n.peerOutdated {
		n.peerDisk = volume.Outdated
		if n.disk == volume.Consistent {
			n.disk = volume.UpToDate
		}
	}
	return nil
}

// promote makes the node primary, if its disk is at least as good as needed.
func (n *Node) promote(needed volume.Disk) error {
	isConnected := n.connection == volume.Established
	switch {
	case n.disk < needed:
		return errors.New("need access to UpToDate data")
	case isConnected && n.peer.primary:
		return errors.New("multiple primaries are not allowed")
	}
	n.primary, n.wasPrimary = true, true
	if !isConnected { // the handler has returned 4
		n.disk, n.peerDisk, n.ahead = volume.UpToDate, volume.Outdated, true
	}
	return nil
}

func (n *Node) demote() {
	n.primary, n.frozen = false, false
	if n.handler != handlerWaits {
		n.handler = noHandler
	}
	if n.disk != volume.Diskless {
		n.wasPrimary = false
	}
}

// endHandler ends a waiting call. The kernel ignores the exit code if it has connected meanwhile.
func (n *Node) endHandler(next handlerPhase) {
	if n.handler != handlerWaits {
		return
	}
	n.handler = next
	if n.connection == volume.Established {
		n.handler = noHandler
	}
}

func (n *Node) resize() error {
	isMirrored := n.communicates() && n.disk == volume.UpToDate && n.peer.disk == volume.UpToDate
	if !n.primary || !isMirrored {
		return errors.New("the mirror is not whole")
	}
	n.beginResync()
	return nil
}

func (n *Node) takeDown() {
	n.DisconnectGracefully()
	marker := n.marker
	n.PowerOff()
	n.marker = marker
}
