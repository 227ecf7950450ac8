package files

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
)

const (
	// steadyTime is how long a back end must keep running. Its page does not show that, since a proxy
	// may get it from another node.
	steadyTime    = 3 * time.Second
	unitQueryTime = 5 * time.Second
)

var (
	errCrashed  = errors.New("does not keep running")
	errStarting = errors.New("has not finished starting")
)

// BackEnds returns the units that are no resources.
func (f liveService) BackEnds(units []string) []string {
	state, _ := f.Daemon.State()
	return slices.DeleteFunc(slices.Clone(units), func(unit string) bool { return primitivesOfUnit(state, unit) != nil })
}

func (f liveService) Running(ctx context.Context, units []string) (running []string, err error) {
	rt := f.Runtime()
	for _, unit := range f.BackEnds(units) {
		if rt == nil {
			return nil, errRestarting
		}
		now, err := rt.backEnd(ctx, unit)
		if err != nil {
			return nil, err
		}
		if now.Runs {
			running = append(running, unit)
		}
	}
	return running, nil
}

func (f liveService) Failed(units []string) (failed []string) {
	rt := f.Runtime()
	if rt == nil {
		return nil
	}
	for _, unit := range f.BackEnds(units) {
		if now, err := rt.backEnd(context.Background(), unit); err == nil && now.Failing {
			failed = append(failed, unit)
		}
	}
	return failed
}

func (rt *Runtime) backEnd(ctx context.Context, unit string) (systemd.BackEnd, error) {
	ctx, cancel := context.WithTimeout(ctx, unitQueryTime)
	defer cancel()
	return rt.Systemd.BackEnd(ctx, unit)
}

// backEndWatch follows a back end after its reload.
type backEndWatch struct {
	unit         string
	workedBefore bool

	invocation string
	since      time.Time
	starts     int
}

// observe returns nil once the unit has run for steadyTime. It allows one further start, because some
// servers exit at a reload and rely on Restart=.
func (w *backEndWatch) observe(b systemd.BackEnd, now time.Time) error {
	if b.Invocation != w.invocation {
		w.invocation, w.since = b.Invocation, now
		w.starts++
	}
	crashedAgain := w.starts > 2 || w.starts == 2 && b.Failing && !b.Runs
	switch {
	case b.MayRest:
		return nil
	case b.Stopped, crashedAgain:
		return fmt.Errorf("%s %w; see 'journalctl -u %[1]s' there", w.unit, errCrashed)
	case !b.Works(), now.Sub(w.since) < steadyTime:
		return fmt.Errorf("%s %w; see 'journalctl -u %[1]s' there", w.unit, errStarting)
	}
	return nil
}

// worksElsewhere reports whether another node has a block's files, and no failure of that back end.
func worksElsewhere(state *cluster.State, node, block, unit string) bool {
	return slices.ContainsFunc(state.Members, func(m cluster.Member) bool {
		r := m.Files(block)
		return m.Name != node && m.State == cluster.NodeOnline && r.Digest != "" && !slices.Contains(r.Failed, unit)
	})
}
