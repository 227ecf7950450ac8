package migrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/compat/migrate/host"
	"linuxha/internal/compat/migrate/steps"
	"linuxha/internal/policy/placement"
)

// run is the real steps.World.
type run struct {
	*Migration
	Options
	ctx context.Context
}

// Enter writes to the nodes in a fixed order, so the first node decides between two commands.
func (r *run) Enter(p steps.Phase) error {
	views, err := r.askAll(r.ctx, host.Look)
	if err != nil { // or the nodes would report different phases
		return err
	}
	if err := r.checkRecord(views...); err != nil {
		return err
	}
	before := r.record
	ha, pacemaker := activities(before, views)
	r.record.SinceRevision, r.record.SinceEpoch, r.record.Managed = ha.Version, pacemaker.Version, 0
	r.record.Serial, r.record.Phase = r.record.Serial+1, string(p)
	for _, node := range r.nodes {
		if _, err := r.ask(r.ctx, node, host.Save); err != nil {
			r.record = before
			return err
		}
	}
	return nil
}

// current fails if a newer command has begun, or the other manager has acted. It precedes every
// write that follows a wait.
func (r *run) current() error {
	v, err := r.ask(r.ctx, r.nodes[0], host.Look)
	if err != nil {
		return err
	}
	return r.checkRecord(v)
}

func (r *run) Do(step steps.Step) error {
	if err := r.current(); err != nil {
		return err
	}
	r.Say(string(step))
	err := map[steps.Step]func() error{
		steps.AwaitHA: r.awaitNodes, steps.StartPacemaker: r.startPacemaker, steps.PausePacemaker: r.pausePacemaker,
		steps.Load: r.load, steps.VerifyHA: r.verifyHA, steps.StopPacemaker: r.stopPacemaker, steps.ResumeHA: r.resumeHA,
		steps.PauseHA: r.pauseHA, steps.HandBack: r.handBack, steps.VerifyPacemaker: r.verifyPacemaker,
		steps.ParkHA: r.parkHA, steps.ResumePacemaker: r.resumePacemaker,
	}[step]()
	if err != nil {
		r.Say("that step has failed")
	}
	return err
}

// everywhere has all nodes finish each action before the next. Pacemaker then runs only while every
// node has Corosync, and never acts on a loss of quorum.
func (r *run) everywhere(actions ...string) error {
	for _, action := range actions {
		if _, err := r.askAll(r.ctx, action); err != nil {
			return err
		}
	}
	return nil
}

// whereEnabled runs an action on the nodes that started Pacemaker at boot before the migration.
func (r *run) whereEnabled(action string) error {
	for _, node := range r.nodes {
		if slices.Contains(r.record.AtBoot, node) {
			if _, err := r.ask(r.ctx, node, action); err != nil {
				return err
			}
		}
	}
	return nil
}

// state returns ha's state with all committed changes.
func (r *run) state() (*cluster.State, error) {
	if _, err := r.api.Request(r.ctx, client.Request{Barrier: true}); err != nil {
		return nil, err
	}
	return r.api.State(r.ctx)
}

func (r *run) awaitNodes() error {
	return await(r.ctx, patiently, func() error {
		state, err := r.state()
		if err != nil {
			return err
		}
		for _, m := range state.Members {
			if m.State != cluster.NodeOnline {
				return fmt.Errorf("%s is %s", m.Name, m.State)
			}
		}
		return nil
	})
}

// order gives an order to ha, and waits until ha is idle.
func (r *run) order(do string) error {
	if _, err := r.api.Order(r.ctx, client.Order{Do: do}); err != nil {
		return err
	}
	return r.awaitHA()
}

func (r *run) awaitHA() error {
	return await(r.ctx, patiently, func() error {
		p, err := r.api.Pending(r.ctx)
		if err == nil && len(p.Waits) > 0 {
			err = errors.New("ha still waits for " + p.Waits[0])
		}
		return err
	})
}

func (r *run) pauseHA() error { return r.order("maintenance") }

func (r *run) resumeHA() error {
	_, err := r.api.Order(r.ctx, client.Order{Do: "maintenance-off"})
	return err
}

// stopPacemaker settles twice: for a rebooted host to join, and for the DC to probe it.
func (r *run) stopPacemaker() error {
	if err := r.whereEnabled(host.EnableHA); err != nil { // going back has disabled it
		return err
	}
	return r.everywhere(host.Settle, host.Settle, host.StopPacemaker, host.Mask)
}

func (r *run) startPacemaker() error {
	if err := r.everywhere(host.StartCorosync, host.StartPacemaker); err != nil {
		return err
	}
	// Not for idleness: a busy Pacemaker must still get its services back.
	return await(r.ctx, patiently, func() error {
		s, err := queryCIB(r.ctx)
		if err != nil {
			return err
		}
		return s.joined(r.nodes)
	})
}

func (r *run) pausePacemaker() error {
	if _, err := r.awaitPacemaker(r.ctx, patiently); err != nil { // a recovery must not be cut short
		return err
	}
	if _, err := r.ask(r.ctx, r.local, host.PausePacemaker); err != nil {
		return err
	}
	return r.awaitStored(true)
}

func (r *run) resumePacemaker() error {
	if err := r.everywhere(host.ReturnUnits); err != nil {
		return err
	}
	if err := r.whereEnabled(host.EnablePacemaker); err != nil { // it may have been disabled since
		return err
	}
	if _, err := r.ask(r.ctx, r.local, host.ResumePacemaker); err != nil {
		return err
	}
	return r.awaitStored(false)
}

// awaitStored waits until the mode would survive a reboot of any host.
func (r *run) awaitStored(paused bool) error {
	return await(r.ctx, time.Minute, func() error {
		views, err := r.askAll(r.ctx, host.Look)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(views, func(v *client.HandoverView) bool { return v.Paused != paused }); i >= 0 {
			return fmt.Errorf("the stored CIB on %s does not have maintenance-mode=%t", r.nodes[i], paused)
		}
		return nil
	})
}

// load imports the CIB again, because agents have changed their records since the check. It commits
// the attributes together with the resources, whose probes read them.
func (r *run) load() error {
	s, err := r.awaitPacemaker(r.ctx, patiently)
	if err != nil {
		return err
	}
	if err := r.awaitHA(); err != nil { // the probes of an interrupted attempt write records too
		return err
	}
	state, err := r.state()
	if err != nil {
		return err
	}
	report := &Report{Unsupported: unsupported(s)}
	cfg, err := report.convert(s, &state.Config)
	if err != nil {
		return err
	}
	if refusals := report.Refusals(r.record.Accepted); len(refusals) > 0 {
		return errors.New(strings.Join(refusals, "; "))
	}
	r.record.Blocks = blocks(cfg)
	change := cluster.ConfigChange{Base: state.Revision, Config: *withMaintenance(cfg, true), Note: "imported from Pacemaker"}
	r.record.Revision, err = r.configure(change, toHA(&s.Status, state)...)
	if err != nil {
		return err
	}
	r.record.Parked = nil
	return r.Enter(steps.Loading) // 'back' needs the blocks even if the migration is finished by hand
}

func (r *run) configure(change cluster.ConfigChange, more ...cluster.Command) (revision uint64, err error) {
	if err := r.current(); err != nil {
		return 0, err
	}
	return r.api.Request(r.ctx, client.Request{AllowRemoval: true, Commands: append(more, cluster.Command{Config: &change})})
}

func (r *run) handBack() error {
	s, err := r.awaitPacemaker(r.ctx, patiently)
	if err != nil {
		return err
	}
	state, err := r.state()
	if err != nil {
		return err
	}
	for _, line := range slices.Concat(clearInPacemaker(r.record.Blocks, &state.Config, s), toPacemaker(state, s)) {
		if err := r.current(); err != nil {
			return err
		}
		if _, err := host.Run(r.ctx, line[0], line[1:]...); err != nil {
			return err
		}
	}
	return await(r.ctx, patiently, func() error { // attributes may be dampened
		s, err := queryCIB(r.ctx)
		if err != nil {
			return err
		}
		if left := toPacemaker(state, s); left != nil {
			return fmt.Errorf("%q has had no effect", strings.Join(left[0], " "))
		}
		return nil
	})
}

func (r *run) verifyHA() error {
	if err := r.awaitHA(); err != nil {
		return err
	}
	if err := r.order("probe"); err != nil { // the results of an earlier attempt are stale
		return err
	}
	return r.verify("ha", func(_ *snapshot, state *cluster.State) ([]action, error) {
		next := state.WithConfig(*withMaintenance(&state.Config, false))
		return decide(placement.Config(next), quorateStatus(next))
	})
}

func (r *run) verifyPacemaker() error {
	if _, err := host.Run(r.ctx, "crm_resource", "--refresh"); err != nil { // its first probes saw stale records
		return err
	}
	return r.verify("Pacemaker", func(s *snapshot, _ *cluster.State) ([]action, error) {
		resumed, err := s.resumed()
		if err != nil {
			return nil, err
		}
		return resumed.simulate(r.ctx)
	})
}

func quorateStatus(state *cluster.State) *cluster.Status {
	status := placement.Status(state, time.Now())
	status.Quorate = true
	return status
}

// verify fails unless both managers see the same instances, and the new one would leave them alone.
func (r *run) verify(successor string, plan func(*snapshot, *cluster.State) ([]action, error)) error {
	s, err := r.awaitPacemaker(r.ctx, patiently)
	if err != nil {
		return err
	}
	state, err := r.state()
	if err != nil {
		return err
	}
	theirs, err1 := active(&s.Config, &s.Status)
	ours, err2 := active(placement.Config(state), quorateStatus(state))
	actions, err3 := plan(s, state)
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	found := contrast("sees", theirs, ours)
	if changes := disruptions(actions); changes != nil {
		found = append(found, successor+" would "+strings.Join(changes, ", "))
	}
	if found != nil && !r.Force {
		return errors.New(strings.Join(found, "; ") + " (--force accepts that)")
	}
	for _, text := range found {
		r.Say("forced: " + text)
	}
	return nil
}
