package vm

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/digitalocean/go-libvirt"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// Conclude implements plugin.Concluder. The daemon's end has cut the tunnel, so the migration has
// either succeeded before, or fails.
func (a *Agent) Conclude(op event.Operation) (outcome event.Result) {
	g := a.lock(op.Name)
	defer g.busy.Unlock()
	if rec, _ := a.records.Get(g.name); rec.MigratedBy == op.ID {
		return event.Result{}
	}
	why := errors.New("the daemon was restarted during the migration")
	q, err := a.find(g, "")
	if err != nil || q == nil {
		return failed(errors.Join(why, err))
	}
	defer func() { a.reportEnd(g, outcome) }()
	saved, _ := a.savedStates() // without them, no freeze is reported
	defer a.observe(g, q, saved[q.uuid].mark.ResumeOn != "", func(time.Time) time.Duration { return longestIdle })()
	return a.settle(g, q, why)
}

// settle finds out whether a failed migration has left the guest here. The target's copy has not
// been resumed, and will not be: that happens only after the process here is gone.
func (a *Agent) settle(g *guest, q *qemu, why error) event.Result {
	ctx, cancel := context.WithTimeout(a.life, settleTimeout) // also after the operation was cancelled
	defer cancel()
	lastRun := q.lastRun()
	for {
		err := a.ask(ctx, func(s *session) error { return s.reclaim(q.uuid, g.name) })
		a.reportLibvirt(g, err)
		if err == nil || !q.Alive() {
			return declined(q, why)
		}
		if ran := lastRun(); !cadence.Sleep(ctx, retryPause) {
			if a.life.Err() == nil && a.isAsBefore(g, q, time.Since(ran) < longestIdle) {
				return declined(q, why)
			}
			return event.Result{Code: cluster.CodeError, Reason: fmt.Sprintf("%v, and the guest's state is unknown: %v", why, err)}
		}
	}
}

// isAsBefore decides without libvirt whether a failed migration has left a guest as it was. No
// handover can follow, because the tunnel is closed. active: its CPUs have run lately, or that is unknown.
func (a *Agent) isAsBefore(g *guest, q *qemu, active bool) bool {
	saved, _ := a.savedStates()
	switch s := saved[q.uuid]; {
	case s.running():
		return active
	case s.DomainState != libvirt.DomainPaused:
	case s.mark.ResumeOn == "": // an administrator has paused it
		return true
	case active && q.activity() != "":
		a.amend(g, func(rec *record) { rec.Resumed = true })
		return true
	}
	return false
}

// reclaim returns nil once a guest has no migration job, and is not paused by one.
func (s *session) reclaim(uuid, resource string) error {
	if busy, err := s.hasJob(uuid); err != nil {
		return err
	} else if busy {
		s.DomainAbortJob(domainOf(uuid)) // it may be ending already
		return errors.New("its migration job does not end")
	}
	current, err := s.state(uuid)
	if err != nil {
		return err
	}
	// libvirt leaves it paused if it was restarted while it waited for the target's answer.
	if current.pausedFor(libvirt.DomainPausedMigration) || current.pausedFor(libvirt.DomainPausedUnknown) && current.mark.ResumeOn != "" {
		if err := s.DomainResume(domainOf(uuid)); err != nil {
			return err
		}
	} else if !current.running() && !current.pausedFor(libvirt.DomainPausedUser) {
		return errors.New("it is not running")
	}
	return s.setMark(uuid, mark{Resource: resource})
}

// declined is the result of a migration that has changed nothing, unless the guest has died.
func declined(q *qemu, why error) event.Result {
	if !q.Alive() {
		return event.Result{Code: cluster.CodeError, Reason: fmt.Sprintf("%v, and %s", why, ended(q.PID))}
	}
	return event.Result{Code: cluster.CodeError, Reason: why.Error(), Declined: true}
}
