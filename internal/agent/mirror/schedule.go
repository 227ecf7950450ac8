package mirror

import (
	"context"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

const (
	// schedulePause is the time between two looks at whether regular work is due.
	schedulePause = 10 * time.Second
	// postponement follows work that could not be completed, and may have loaded the disks all the same.
	postponement = 10 * time.Minute
)

// regularWork is something that a node does for a volume by itself, from time to time.
type regularWork struct {
	name  string
	isDue func(state *cluster.State, node string, params builtin.VolumeParams, id string, now time.Time) bool
	do    func(context.Context) error
}

// repeat does the work whenever it is due, until ctx ends.
func (in *instance) repeat(ctx context.Context, work regularWork) {
	var next time.Time
	for awaitTick(ctx) {
		if time.Now().Before(next) {
			continue
		}
		next = time.Now().Add(schedulePause)
		params, err := in.params()
		if err != nil || !in.view().CanCommit || !work.isDue(in.host.State(), in.host.Node, params, in.id, time.Now()) {
			continue
		}
		if err := work.do(ctx); err != nil && ctx.Err() == nil {
			in.host.Log.Warn("regular work on a volume is postponed", "volume", in.id, "work", work.name, "error", err)
			next = time.Now().Add(postponement)
		}
	}
}
