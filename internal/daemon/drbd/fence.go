package drbd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/host/cadence"
)

// Only the primary can tell that it has outlived its peer's copy: to the peer, a broken link looks like
// the primary's crash. So the primary records it, in the constraint that DRBD's handler would place.

// step is what a node has to do about the constraint of one mirror.
type step int

const (
	nothing step = iota
	place
	resume // the writes that wait for it
	lift
)

// nextStep decides by the kernel's status, which is newer than the state.
func nextStep(state *cluster.State, node string, m cluster.DRBDMirror, now status) step {
	placed := false
	for _, l := range cluster.DRBDFencesOf(&state.Config, m.Clone) {
		if cluster.DRBDFenceOwner(l) != node {
			return nothing // another node has newer writes, and only it or an administrator can tell otherwise
		}
		placed = placed || l.ID == cluster.DRBDFenceFor(m, node).ID
	}
	promotedElsewhere := slices.ContainsFunc(state.Grants, func(g cluster.Grant) bool {
		return g.Resource == m.Resource && g.Role == cluster.GrantPromoted && !g.HeldBy(node)
	})
	switch {
	case placed && now.isWhole():
		return lift
	case !now.writesAlone() || promotedElsewhere:
		return nothing
	case !placed:
		return place
	case now.frozen:
		return resume
	}
	return nothing
}

// keepFences repeats each step until it succeeds. It also does so in maintenance, as the handler does.
func (w *Watcher) keepFences(ctx context.Context) {
	complaint := ""
	for mirrors := w.await(ctx); mirrors != nil; mirrors = w.await(ctx) {
		var err error
		for _, m := range mirrors {
			if m.OnePrimary {
				err = errors.Join(err, w.updateFence(ctx, m))
			}
		}
		if err != nil && ctx.Err() == nil && err.Error() != complaint {
			w.log.Warn("cannot yet bring the constraints of DRBD up to date", "error", err)
		}
		complaint = fmt.Sprint(err)
		select {
		case <-ctx.Done():
		case <-cadence.Next(plugin.ReportPause):
		}
	}
}

// awaitsLift reports whether a mirror has a constraint that none of DRBD's handlers would lift, because
// the cluster placed it for lack of a fencing policy.
func awaitsLift(state *cluster.State, m cluster.DRBDMirror) bool {
	return cluster.WaitsForDRBDPrimary(state, m) && cluster.DRBDFencesOf(&state.Config, m.Clone) != nil
}

// updateFence leaves the other constraints of a later version than 8 to DRBD's handlers.
func (w *Watcher) updateFence(ctx context.Context, m cluster.DRBDMirror) error {
	state, local := w.daemon.State()
	if plugin.ReportingMember(state, local) == nil {
		return nil
	}
	isOwnTask := isVersion8()
	if !isOwnTask && !awaitsLift(state, m) {
		return nil
	}
	now, err := readStatus(ctx, m.Name)
	if err != nil {
		return err
	}
	next := nextStep(state, local.Node, m, now)
	if !isOwnTask && next != lift {
		return nil
	}
	switch next {
	case place:
		return w.daemon.Commit(ctx, fenceCommand(next, state, local.Node, m))
	case lift:
		return w.lift(ctx, state, local.Node, m)
	case resume:
		return w.resume(ctx, local.Node, m, now)
	}
	return nil
}

// fenceCommand places or lifts the constraint. It is rejected if the configuration has changed since state.
func fenceCommand(next step, state *cluster.State, node string, m cluster.DRBDMirror) cluster.Command {
	fence := cluster.DRBDFenceFor(m, node)
	change := &cluster.ConfigChange{Base: state.Revision, Config: state.Config, By: "ha on " + node}
	others := slices.DeleteFunc(slices.Clone(state.Config.Locations), func(l cluster.Location) bool { return l.ID == fence.ID })
	if next == place {
		change.Config.Locations = append(others, fence)
		change.Note = fmt.Sprintf("only %s has the newest data of %s, so no other node may be promoted", node, m.Clone)
	} else {
		change.Config.Locations = others
		change.Note = fmt.Sprintf("both copies of %s are up to date again", m.Clone)
	}
	return cluster.Command{Config: change}
}

// lift removes the constraint while no handler runs. If the link broke again meanwhile, a handler would
// find the constraint still in place, and let the writes continue without it.
func (w *Watcher) lift(ctx context.Context, state *cluster.State, node string, m cluster.DRBDMirror) error {
	lock, err := lockHandlers(lockDirectory, m.Name)
	if err != nil {
		return err
	}
	defer lock.Close()
	now, err := readStatus(ctx, m.Name)
	if err != nil || nextStep(state, node, m, now) != lift {
		return err
	}
	// A change that has timed out may still be committed, until another one has replaced its revision.
	for next := lift; ; {
		err := w.daemon.Commit(ctx, fenceCommand(next, state, node, m))
		if current, _ := w.daemon.State(); err == nil || current.Revision != state.Revision {
			return err
		}
		if !cadence.Sleep(ctx, plugin.ReportPause) {
			return err
		}
		next = place
	}
}

// resume first commits an event. The state after that shows whether the constraint is still in force.
func (w *Watcher) resume(ctx context.Context, node string, m cluster.DRBDMirror, now status) error {
	text := fmt.Sprintf("%s resumes the writes to %s without its peer", node, m.Clone)
	event := &cluster.Event{Kind: "resource", Severity: "warning", Node: node, Resource: m.Resource, Text: text}
	if err := w.daemon.Commit(ctx, cluster.Command{Event: event}); err != nil {
		return err
	}
	if state, _ := w.daemon.State(); nextStep(state, node, m, now) != resume {
		return nil
	}
	for _, minor := range now.minors {
		if _, err := run(ctx, "drbdsetup", "resume-io", minor); err != nil {
			return err
		}
	}
	return nil
}
