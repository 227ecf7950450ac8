package mirror

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster"
)

// DRBD lets a resync yield to the service only above minResyncRate, which a slow link or disk never reaches.
// The resync then fills the queues in which the service's writes wait.
const (
	// yieldDivisor is by how much a resync slows down when it has been too much for a health check.
	yieldDivisor = 4
	// slowestResync is the lowest limit that DRBD accepts, in KiB per second.
	slowestResync = 250
	// defaultResyncLimit is the one that 'drbdsetup show' leaves out, in KiB per second.
	defaultResyncLimit = 102400
)

// YieldResyncs slows down the resyncs and comparisons of this node, if a resource is on one of its volumes. They
// may all share a link or a disk. It returns when it has last slowed one down.
func (a *Agent) YieldResyncs(ctx context.Context, resource string) (last time.Time) {
	if len(a.primariesBelow(resource)) == 0 {
		return last
	}
	ctx, cancel := context.WithTimeout(ctx, questionTime)
	defer cancel()
	for _, in := range a.running() {
		if !slices.Contains([]string{"SyncSource", "VerifyS"}, in.lastSeen().replication) {
			continue
		}
		if err := in.interrupt(ctx, func() error { return in.slowResync(ctx) }); err != nil {
			a.host.Log.Warn("cannot slow down a resync", "volume", in.id, "error", err)
		}
		in.mu.Lock()
		last = cluster.Later(last, in.slowed)
		in.mu.Unlock()
	}
	return last
}

// slowResync lowers the limit of the resync in progress, once. DRBD passes it on to the peer, which sets the pace.
func (in *instance) slowResync(ctx context.Context) error {
	if isSlowed, err := in.isSlowed(ctx); isSlowed || err != nil {
		return err
	}
	proc, err := os.ReadFile(procDRBD)
	if err != nil {
		return err
	}
	speed, err := resyncSpeed(string(proc), in.lastSeen().minor)
	if err != nil {
		return err
	}
	limit := speed / yieldDivisor
	if limit < slowestResync { // It has yet to get going, and is not the cause.
		return nil
	}
	if err := in.changeMinor(ctx, "disk-options", fmt.Sprintf("--c-max-rate=%dk", limit)); err != nil {
		return err
	}
	in.host.Log.Warn("a resync now yields to a service, because a health check has timed out", "volume", in.id, "KiB/s", limit)
	in.mu.Lock()
	defer in.mu.Unlock()
	in.slowed = time.Now()
	return nil
}

// isSlowed reports whether DRBD has a lower limit than the configuration. It may have got that from the peer.
func (d *drbd) isSlowed(ctx context.Context) (bool, error) {
	params, err := d.params()
	if err != nil {
		return false, err
	}
	setup, err := d.kernelSetup(ctx)
	return cmp.Or(setup.resyncLimit, defaultResyncLimit) < params.ResyncRate*1024, err
}

// resyncSpeed returns the recent speed of a device's resync in KiB per second, from the text of /proc/drbd.
func resyncSpeed(proc, minor string) (int, error) {
	speed := procField(proc, minor, `speed: ([\d,]+)`)
	if speed == "" {
		return 0, fmt.Errorf("%s shows no resync of device %s", procDRBD, minor)
	}
	return strconv.Atoi(strings.ReplaceAll(speed, ",", ""))
}

// restoreResyncRate ends a lower limit once the copies are in step.
func (in *instance) restoreResyncRate(ctx context.Context) {
	wasInStep := in.isInStep
	in.isInStep = in.lastSeen().replication == "Established"
	if wasInStep || !in.isInStep {
		return
	}
	isSlowed, err := in.isSlowed(ctx)
	if isSlowed && err == nil {
		err = in.applyResyncRate(ctx)
	}
	if err != nil {
		in.host.Log.Warn("cannot restore the rate of resyncs", "volume", in.id, "error", err)
	}
}

// applyResyncRate gives DRBD the configured rates.
func (d *drbd) applyResyncRate(ctx context.Context) error {
	params, err := d.params()
	if err != nil {
		return err
	}
	least := fmt.Sprintf("--c-min-rate=%dM", min(minResyncRate, params.ResyncRate))
	most := fmt.Sprintf("--c-max-rate=%dM", params.ResyncRate)
	return d.changeMinor(ctx, "disk-options", least, most)
}
