package mirror

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
)

// DRBD lets a resync yield to the service only above minResyncRate, which a slow link or disk never reaches.
// The resync then fills the queues in which the service's writes wait.
const (
	// yieldDivisor is by how much a resync slows down when it has been too much for a health check.
	yieldDivisor = 4
	// slowestResync is the lowest limit that DRBD accepts, in KiB per second.
	slowestResync = 250
	// slowedSuffix marks a volume whose limit is lower than its resync_rate, also for the next daemon.
	slowedSuffix = ".slowed"
)

// YieldResync slows down the resyncs of the volumes below a resource, and reports whether there is one.
func (a *Agent) YieldResync(ctx context.Context, resource string) (hasYielded bool) {
	ctx, cancel := context.WithTimeout(ctx, questionTime)
	defer cancel()
	for _, in := range a.primariesBelow(resource) {
		if in.lastSeen().replication != "SyncSource" {
			continue
		}
		err := in.interrupt(ctx, func() error { return in.slowResync(ctx) })
		if err != nil {
			a.host.Log.Warn("cannot slow down a resync", "volume", in.id, "error", err)
		}
		hasYielded = hasYielded || err == nil
	}
	return hasYielded
}

// slowResync lowers the limit of the resync in progress. DRBD passes it on to the peer, which sets the pace.
func (in *instance) slowResync(ctx context.Context) error {
	proc, err := os.ReadFile(procDRBD)
	if err != nil {
		return err
	}
	speed, err := resyncSpeed(string(proc), in.lastSeen().minor)
	if err != nil {
		return err
	}
	if err := in.write(slowedSuffix, "yes"); err != nil {
		return err
	}
	limit := max(speed/yieldDivisor, slowestResync)
	return in.changeMinor(ctx, "disk-options", fmt.Sprintf("--c-max-rate=%dk", limit))
}

// resyncSpeed returns the recent speed of a device's resync in KiB per second, from the text of /proc/drbd.
func resyncSpeed(proc, minor string) (int, error) {
	// The lines that follow a device's first one are indented further than any device's number.
	line := regexp.MustCompile(`(?m)^ *` + minor + `: cs:.*(?:\n(?:\t| {4}).*)*speed: ([\d,]+)`)
	match := line.FindStringSubmatch(proc)
	if match == nil {
		return 0, fmt.Errorf("%s shows no resync of device %s", procDRBD, minor)
	}
	return strconv.Atoi(strings.ReplaceAll(match[1], ",", ""))
}

// restoreResyncRate ends the limit of slowResync when the resync is complete, so that the peer learns of that too.
func (in *instance) restoreResyncRate(ctx context.Context) {
	if in.lastSeen().replication != "Established" || in.read(slowedSuffix) == "" {
		return
	}
	if err := in.applyResyncRate(ctx); err != nil {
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
	if err := d.changeMinor(ctx, "disk-options", least, most); err != nil {
		return err
	}
	return removeIfExists(d.file(slowedSuffix))
}
