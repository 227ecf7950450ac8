package mirror

import (
	"context"
	"slices"
	"time"

	"linuxha/internal/host/cadence"
)

// A write that the peer has not acknowledged in stallSamples looks, stallPause apart, counts as stalled.
const (
	stallSamples = 4
	stallPause   = 100 * time.Millisecond
)

// StalledBelow returns a volume on which a resource depends, and whose writes wait for the other node,
// or "". It asks the kernel, because a node without quorum cannot commit its reports.
func (a *Agent) StalledBelow(ctx context.Context, resource string) string {
	for id, in := range a.primariesBelow(resource) {
		if in.waitsForPeer(ctx) {
			return id
		}
	}
	return ""
}

// primariesBelow returns the volumes on which a resource depends, and whose primary is this node, by their IDs.
func (a *Agent) primariesBelow(resource string) map[string]*instance {
	below := map[string]*instance{}
	for id, in := range a.running() {
		if in.lastSeen().Primary && slices.Contains(a.host.State().Config.Dependents()(id), resource) {
			below[id] = in
		}
	}
	return below
}

// waitsForPeer reports whether the writes are frozen. It includes the seconds before that, in which
// DRBD has yet to give up on a silent peer.
func (d *drbd) waitsForPeer(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, questionTime)
	defer cancel()
	var unacknowledged int64
	for range stallSamples {
		s, err := d.kernelStatus(ctx)
		switch {
		case err != nil:
			return false
		case s.Frozen:
			return true
		case s.unacknowledged == 0 || s.unacknowledged < unacknowledged:
			return false
		}
		unacknowledged = s.unacknowledged
		cadence.Sleep(ctx, stallPause)
	}
	return true
}
