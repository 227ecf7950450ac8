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

// schedule reports whether a node has to do some work for a volume now.
type schedule func(state *cluster.State, node string, params builtin.VolumeParams, id string, now time.Time) bool

func (in *instance) isDue(by schedule) bool {
	params, err := in.params()
	return err == nil && in.view().CanCommit && by(in.host.State(), in.host.Node, params, in.id, time.Now())
}

// regularWork is something that a node does for a volume by itself, from time to time.
type regularWork struct {
	name  string
	isDue schedule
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
		if !in.isDue(work.isDue) {
			continue
		}
		if err := work.do(ctx); err != nil && ctx.Err() == nil {
			in.host.Log.Warn("regular work on a volume is postponed", "volume", in.id, "work", work.name, "error", err)
			next = time.Now().Add(postponement)
		}
	}
}
