package workflow

import (
	"context"
	"slices"
	"time"

	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/ops"
	"linuxha/internal/view/health"
)

// rebootPause is how often a node looks at its turn in a rolling reboot.
const rebootPause = 250 * time.Millisecond

// rebootStep is what a node remembers during one step of its turn. A restarted daemon can do without it.
type rebootStep struct {
	*Workflows
	serial uint64

	validated time.Time // when validate was requested
	last      ops.RebootDecision
	since     time.Time // of last
	quorate   time.Time // when this node last had quorum
}

// takeRebootTurns carries out this node's steps of each rolling reboot.
func (w *Workflows) takeRebootTurns(ctx context.Context) {
	var step rebootStep
	var requested uint64 // the step in which systemd was asked for the reboot
	for ctx.Err() == nil {
		changed := w.Daemon.Changed()
		state, local := w.Daemon.State()
		x := state.Reboot
		if !x.Active() && !x.AwaitsHook() || x.Node != local.Node || x.Step == cluster.RebootRebooting && x.Serial == requested {
			select {
			case <-ctx.Done():
			case <-changed:
			}
			continue
		}
		if step.serial != x.Serial {
			step = rebootStep{Workflows: w, serial: x.Serial, quorate: time.Now()}
		}
		if m := state.Member(x.Node); !local.Quorate {
			step.withoutQuorum(ctx, state)
		} else if m != nil && m.Incarnation == local.Incarnation && m.State == cluster.NodeOnline {
			requested = step.advance(ctx, state)
			step.quorate = time.Now()
		}
		time.Sleep(rebootPause)
	}
}

// withoutQuorum ends the drain for stateless services, since the node that took them over may be
// dead. That halts the rolling reboot when it is committed.
func (r *rebootStep) withoutQuorum(ctx context.Context, s *cluster.State) {
	x := s.Reboot
	own := x.Drained && x.Boot == r.Host.Boot && !s.Config.Has(cluster.Hold{Kind: cluster.HoldStandby, Node: x.Node})
	if own && s.Agreed().HasStateless() && time.Since(r.quorate) > event.UsualRestart {
		r.EndStandby(ctx, "the rolling reboot") // repeating it has no effect
	}
}

// advance commits what is due. If it has begun the reboot, it returns the serial of that step.
func (r *rebootStep) advance(ctx context.Context, s *cluster.State) (requested uint64) {
	d, x := r.Forecasts, s.Reboot
	if r.validated.IsZero() {
		r.validated = time.Now()
		forecast.Validate(ctx, d, "") // it does not wait for slow commands
		return 0
	}
	host := r.runHost(ctx, x)
	host.Validating = r.Serving.Validating(s.Member(x.Node), r.validated)
	host.AwaitsVerify = slices.ContainsFunc(s.Agreed().ClaimedAddresses(), r.Serving.AwaitsVerify)
	host.Problems = health.Of(d.View(), d.Warnings()).Problems
	next := ops.DecideReboot(ops.Env{
		State: s, Now: time.Now(), Caller: ops.Caller{Role: cluster.Admin}, Schedule: d.Foresee,
		Unable: func(next *cluster.State) ([]string, error) { return d.Forecaster().Unable(ctx, next) },
	}, host)
	if next.Step != r.last.Step || next.After != r.last.After {
		r.last, r.since = next, time.Now()
	}
	change := next.RebootChange
	if time.Since(r.since) < next.After {
		change = cluster.RebootChange{Serial: x.Serial, Waits: next.Waits}
	}
	if change.Step == "" && change.Halt == "" && cluster.Shortened(change.Waits) == x.Waits {
		return 0
	}
	r.Daemon.Commit(ctx, cluster.Command{Reboot: &change})
	// Only a step that was committed just now causes a reboot, never one that is found in the state.
	s, _ = r.Daemon.State()
	if x = s.Reboot; change.Step != cluster.RebootRebooting || !x.Active() || x.Step != change.Step || x.Serial == r.serial || x.Node != r.Node {
		return 0
	}
	r.Log.Info("rebooting this host", "requested_by", x.By)
	if err := r.Host.Reboot(ctx); err != nil && ctx.Err() == nil {
		r.Daemon.Commit(ctx, cluster.Command{Reboot: &cluster.RebootChange{Serial: x.Serial, Halt: err.Error()}})
	}
	return x.Serial
}

// runHost does the host's part of the step.
func (r *rebootStep) runHost(ctx context.Context, x *cluster.Reboot) (h ops.RebootHost) {
	if x.AwaitsHook() { // no hook may begin after a halt
		if h.Updating = r.Host.Updating(); !h.Updating {
			forecast.Validate(ctx, r.Forecasts, "")
		}
		return h
	}
	var err error
	switch x.Step {
	case cluster.RebootChecking, cluster.RebootRechecking:
		if h.Updating, err = r.Host.Updating(), r.Host.Check(ctx); err == nil && x.Update {
			err = r.Host.CheckHook()
		}
	case cluster.RebootUpdating:
		if h.Updating, err = r.Host.Update(x.Serial); err != nil {
			forecast.Validate(ctx, r.Forecasts, "") // before the halt lets services return
		}
	}
	if h.Needed = r.Host.Needed(); err != nil {
		h.Problem = err.Error()
	}
	return h
}
