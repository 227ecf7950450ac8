package vm

import (
	"context"
	"slices"

	"linuxha/internal/cluster"
)

// commitDisks stores the disks of a guest that ran here last in the replicated state. It returns false
// if that has failed, and a start would use an outdated image.
func (a *Agent) commitDisks(ctx context.Context, g cluster.GuestDisks) bool {
	state, local := a.host.Daemon.State()
	var outdated bool
	if g.Disks, outdated = state.DisksToRecord(g); slices.EqualFunc(g.Disks, state.DisksOf(g.UUID), cluster.GuestDisk.Equal) {
		return true
	}
	if a.isCurrent() && state.TakenOverFrom(local.Node, g.Resource) {
		a.host.Log.Warn("the disks that a guest used here are not recorded, because another node has run it since", "resource", g.Resource)
		return true
	}
	// Without the change, a start goes by the former record, or else by a file that may be unreadable now.
	m := state.Member(local.Node)
	harmless := !outdated && state.DisksOf(g.UUID) == nil && m != nil && m.VMDefinition(cluster.ConfiguredID(g.Resource)).UUID != ""
	if !local.Quorate || state.FormatInUse() < cluster.FormatGuestDisks {
		return harmless
	}
	change := &cluster.GuestDisksChange{GuestDisks: g, Node: local.Node}
	if a.host.Daemon.Commit(ctx, cluster.Command{GuestDisks: change}) != nil {
		return harmless
	}
	return true
}

// isCurrent reports whether this node has quorum, and has caught up since the daemon's start.
func (a *Agent) isCurrent() bool {
	state, local := a.host.Daemon.State()
	if !local.Quorate {
		return false
	}
	m := state.Member(local.Node)
	return m != nil && m.Incarnation == local.Incarnation
}
