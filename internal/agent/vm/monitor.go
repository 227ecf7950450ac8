package vm

import (
	"context"
	"errors"
	"time"

	"github.com/digitalocean/go-libvirt"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

const (
	crashed       = "the guest has crashed"
	watchdogFired = "the guest's watchdog has fired"
)

// rebootPatience is the least time that a guest gets to write a dump and to reboot after a fault.
const rebootPatience = 10 * time.Minute

var errUnknownGuest = errors.New("libvirt does not know the guest")

func (a *Agent) monitor(ctx context.Context, g *guest, params builtin.VMParams, probe bool) event.Result {
	q, err := a.find(g, params.Definition)
	if err != nil {
		return failed(err)
	}
	if q == nil {
		if probe {
			a.releaseTPM(ctx, g.name)
		}
		return a.notRunning(g, probe)
	}
	g.mayHaveChanged()
	s, unwatched := a.inspect(ctx, q)
	if probe && a.held(s) {
		// The remains of a start or migration that was not completed. Only the operation that
		// brought the guest here could know that it runs nowhere else.
		if err := a.powerOff(ctx, g, q, time.Second); err != nil {
			return failed(err)
		}
		return a.monitor(ctx, g, params, probe)
	}
	if !q.Alive() {
		return a.notRunning(g, probe)
	}
	rec, _ := a.records.Get(g.name)
	if rec.Fault != "" && sinceBoot()-rec.FaultAt > max(rebootPatience, params.ShutdownTimeout) {
		a.amend(g, func(r *record) { r.Failure = rec.Fault + ", and it has not rebooted" })
	}
	if unwatched == nil && rec.Waits != s.waits {
		a.amend(g, func(r *record) { r.Waits = s.waits })
	}
	if reason := a.failure(g, s); reason != "" {
		return event.Result{Code: cluster.CodeError, Reason: reason}
	}
	a.report(g, func(c *cluster.ResourceCondition) {
		c.Paused = s.waits != "" || s.DomainState == libvirt.DomainPmsuspended || s.pausedFor(libvirt.DomainPausedUser) || s.pausedFor(libvirt.DomainPausedUnknown)
		c.PausedFor, c.Fault = s.waits, rec.Fault
		if c.Unwatched = ""; unwatched != nil {
			c.Unwatched = unwatched.Error()
		} else {
			c.FrozenSince = time.Time{}
		}
	})
	if s.waits == cluster.PausedForDump { // its end has no event
		time.AfterFunc(time.Second, func() { a.notice(crashed, func(o *guest) bool { return o == g }) })
	}
	if unwatched == nil && (s.mark.Resource == "" || s.mark.ResumeOn != "") {
		// It was started by hand, or an operation could not finish. The next monitor tries again.
		a.amend(g, func(rec *record) { rec.Resumed = false })
		a.ask(ctx, func(s *session) error { return s.setMark(q.uuid, mark{Resource: g.name}) })
	}
	return event.Result{}
}

func (a *Agent) notRunning(g *guest, probe bool) event.Result {
	a.report(g, func(c *cluster.ResourceCondition) { c.FrozenSince = time.Time{} }) // no stop may follow
	result := event.Result{Code: cluster.CodeNotRunning}
	if rec, known := a.records.Get(g.name); known && !probe {
		if result.Reason = rec.Failure; result.Reason == "" {
			result.Reason = ended(rec.Process.PID)
		}
	}
	return result
}

// inspect returns a guest's state. If libvirt does not answer, it returns why, together with the
// state that libvirt saved last.
func (a *Agent) inspect(ctx context.Context, q *qemu) (current state, unwatched error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() { // libvirt holds the guest's lock while it cleans up after QEMU
		select {
		case <-q.Done():
			cancel()
		case <-ctx.Done():
		}
	}()
	unwatched = a.ask(ctx, func(s *session) (err error) {
		current, err = s.confirmedState(q.uuid)
		return err
	})
	if libvirt.IsNotFound(unwatched) || unwatched == nil && current.DomainState == libvirt.DomainShutoff {
		return state{}, errUnknownGuest
	}
	if unwatched != nil {
		saved, _ := a.savedStates() // without them, nothing is known
		current = saved[q.uuid]
		if rec, _ := a.records.Get(current.mark.Resource); rec.Resumed && current.DomainState == libvirt.DomainPaused {
			current.DomainState = libvirt.DomainRunning
		}
	}
	if current.unexplained || unwatched != nil && !current.running() {
		rec, _ := a.records.Get(current.mark.Resource)
		current.waits = rec.Waits
	}
	return current, unwatched
}

// failure returns why a guest that has a process counts as failed, or "".
func (a *Agent) failure(g *guest, s state) string {
	rec, _ := a.records.Get(g.name)
	switch {
	case s.waits != "":
		return ""
	case rec.Failure != "":
		return rec.Failure
	case s.DomainState == libvirt.DomainCrashed, s.pausedFor(libvirt.DomainPausedCrashed):
		return crashed
	case s.pausedFor(libvirt.DomainPausedIoerror):
		return "the guest was paused by an I/O error"
	case a.held(s), s.pausedFor(libvirt.DomainPausedMigration) && !s.migrating:
		return "the guest was left paused by a start or migration that did not finish"
	}
	return ""
}

// Find implements plugin.Finder.
func (a *Agent) Find(_ context.Context, op event.Operation) (stop string, err error) {
	found, err := a.search(op.Name, builtin.ParseVMParams(op.Params).Definition)
	if err != nil {
		return "", err
	}
	saved, err := a.savedStates()
	for _, rec := range found {
		if saved[rec.UUID].mark.ResumeOn != a.host.Node { // otherwise the cluster is bringing it here
			return "virsh destroy " + rec.UUID, nil
		}
	}
	return "", err
}
