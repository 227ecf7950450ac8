package daemon

import (
	"context"
	"slices"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// diskRecords implements plugin.DiskRecords with the replicated state.
type diskRecords struct{ life *life }

func (r diskRecords) Recorded(uuid string) []cluster.GuestDisk {
	state, _ := r.life.d.State()
	return state.DisksOf(uuid)
}

func (r diskRecords) Record(ctx context.Context, g cluster.GuestDisks) bool {
	state, local := r.life.d.State()
	var outdated bool
	if g.Disks, outdated = state.DisksToRecord(g); slices.EqualFunc(g.Disks, state.DisksOf(g.UUID), cluster.GuestDisk.Equal) {
		return true
	}
	if r.Available() && state.TakenOverFrom(local.Node, g.Resource) {
		r.life.d.log.Warn("the disks that a guest used here are not recorded, because another node has run it since", "resource", g.Resource)
		return true
	}
	// Without the change, a start goes by the former record, or else by a file that may be unreadable now.
	m := state.Member(local.Node)
	harmless := !outdated && state.DisksOf(g.UUID) == nil && m != nil && m.VMDefinition(cluster.ConfiguredID(g.Resource)).UUID != ""
	if !local.Quorate || state.FormatInUse() < cluster.FormatGuestDisks {
		return harmless
	}
	ctx, cancel := context.WithTimeout(ctx, plugin.CommitTime)
	defer cancel()
	change := &cluster.GuestDisksChange{GuestDisks: g, Node: local.Node}
	if r.life.d.Request(ctx, event.Request{Commands: []cluster.Command{{GuestDisks: change}}}).Err != nil {
		return harmless
	}
	r.life.node().AwaitApplied(ctx, state.Index) // the next call compares with it
	return true
}

func (r diskRecords) Available() bool {
	state, local := r.life.d.State()
	if !local.Quorate {
		return false
	}
	m := state.Member(local.Node)
	return m != nil && m.Incarnation == local.Incarnation
}
