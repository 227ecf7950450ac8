package vm

import (
	"context"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/host/cadence"
)

// recordDisks passes a guest's disks on to the cluster. They are pending until it has them, or no
// longer needs them. The caller holds g.preserving.
func (a *Agent) recordDisks(ctx context.Context, g *guest) {
	if a.host.Daemon == nil {
		return
	}
	disks, pending := a.pending.Get(g.name)
	rec, _ := a.records.Get(g.name)
	if rec.Disks != nil {
		disks, pending = cluster.GuestDisks{Resource: g.name, UUID: rec.UUID, Disks: rec.Disks}, true
		if err := a.pending.Put(g.name, disks); err != nil {
			a.host.Log.Error("cannot note the disks of a guest", "resource", g.name, "error", err)
		}
	}
	// After a migration, only the target knows the current disks.
	if pending && (rec.MigratedBy != "" || a.commitDisks(ctx, disks)) {
		a.pending.Remove(g.name) // otherwise it is tried again
	}
	a.reportPending(g)
}

// reportPending reports whether a guest has pending disks, and has them recorded later if so.
func (a *Agent) reportPending(g *guest) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, g.condition.DisksUnrecorded = a.pending.Get(g.name); g.condition.DisksUnrecorded && !g.retrying && a.life.Err() == nil {
		g.retrying = true
		a.watchers.Go(func() { a.keepRecording(g) })
	}
}

func (a *Agent) keepRecording(g *guest) {
	for again := true; again && cadence.Sleep(a.life, time.Second); {
		if a.host.Daemon != nil && a.isCurrent() {
			g.inTurn(a.life, func() { a.recordDisks(a.life, g) })
		}
		a.mu.Lock()
		again = g.condition.DisksUnrecorded
		g.retrying = again
		a.mu.Unlock()
	}
}

// recordedDisks returns the disks that a guest used last, as far as this node or the cluster knows.
func (a *Agent) recordedDisks(uuid string) []cluster.GuestDisk {
	for _, resource := range a.pending.Names() {
		if pending, _ := a.pending.Get(resource); pending.UUID == uuid {
			return pending.Disks
		}
	}
	return a.host.State().DisksOf(uuid)
}
