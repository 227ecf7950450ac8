package postgres

import (
	"context"
	"errors"
	"time"

	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// monitor checks the server, if the instance should have one.
func (in *instance) monitor(ctx context.Context, op event.Operation) event.Result {
	before, started := in.agent.states.Get(in.name)
	switch {
	case !started:
		return event.Result{Code: cluster.CodeNotRunning}
	case !before.Running && before.Promoted:
		return event.Result{Code: cluster.CodeFailedPromoted, Reason: "the primary is shutting down"}
	case !before.Running || in.currentJob() != nil:
		return event.Result{}
	}
	result := in.check(ctx, op, before)
	if after := in.state(); !before.Promoted && (!after.Running || after.Launches != before.Launches) {
		return event.Result{} // an order has restarted the server meanwhile
	}
	return result
}

func (in *instance) check(ctx context.Context, op event.Operation, st state) event.Result {
	running, began := event.Result{}, time.Now()
	if st.Promoted {
		running.Code = cluster.CodePromoted
	}
	result := in.probe(ctx)
	if result.Code == cluster.CodeOK {
		primary, err := in.servesInTime(ctx, op)
		if reason, failed := errors.AsType[outdone](err); failed {
			return event.Result{Code: cluster.CodeFailedPromoted, Reason: string(reason)}
		}
		excused := err == errAbandoned || session.Refused(err)
		in.mu.Lock()
		in.seen.hung = err != nil && !excused && time.Since(began) > op.Timeout/2
		in.mu.Unlock()
		switch {
		case err == nil && primary:
			return event.Result{Code: cluster.CodePromoted}
		case err == nil:
			return event.Result{}
		case excused:
			return running
		}
		result = resultOf(ctx, err)
		if ctx.Err() != nil { // the driver's error only says that it was interrupted
			result.Reason = "the server hangs: it did not answer a new session in time"
		}
		if probe := in.probe(ctx); probe.Code != cluster.CodeOK {
			result = probe
		} else if !st.Promoted && err != errDisplaced && (err == errNotReady || !st.Dir.Postmaster().Ready) { // recovery has no timeout
			return running
		}
	}
	if result.Output != "" {
		result.Output = whyEnded(result)
	}
	if in.full() {
		result.Reason = fullDisk(st.Dir.Path) + "; " + result.Reason
	}
	if st.Promoted { // so that a demotion ends the backends before another replica is promoted
		result.Code = cluster.CodeFailedPromoted
	}
	return result
}

// outdone is why a running primary fails: a replica is better off.
type outdone string

func (o outdone) Error() string { return string(o) }

const errYields outdone = "the primary's disk is full, and a replica has room"

// servesInTime returns errAbandoned if one test write has hung for about as long as the server, so
// that disk_timeout decides instead of the monitor's timeout. A disk that is only slow is no excuse.
func (in *instance) servesInTime(ctx context.Context, op event.Operation) (primary bool, err error) {
	reason, monitors := in.reasonToFail(op), &in.vitals.monitors
	defer monitors.cancel()
	if err = errAbandoned; reason == "" && !(monitors.pending() && in.diskHangs()) { // blocked threads must not pile up
		primary, err = abandonable(ctx, monitors, func(waited time.Duration) bool {
			reason = in.reasonToFail(op)
			late := op.Timeout > 0 && waited > op.Timeout*3/4
			return reason != "" || late && in.testDisks().Waiting > max(op.Timeout/4, waited-hangsAfter)
		}, func(ctx context.Context) (bool, error) { return in.serves(ctx, op) })
	}
	if reason != "" {
		return true, outdone(reason)
	}
	return primary, err
}

func (in *instance) noteConnecting(since time.Time) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.seen.connecting = since
}

// serves reports whether the server is a primary. Only a new session shows that the postmaster works.
func (in *instance) serves(ctx context.Context, op event.Operation) (primary bool, err error) {
	if in.displaced() {
		return false, errDisplaced
	}
	upkeep, cancel := part(ctx, 2) // it may wait for a user's lock, which is no failure
	defer cancel()
	in.noteConnecting(time.Now())
	s, err := in.connect(ctx)
	in.noteConnecting(time.Time{})
	if session.Refused(err) && op.Interval != 0 { // the session that is still open may be able to repair it
		in.ask(upkeep, func(s *session.Session) error {
			primary, err := s.Holds(upkeep, "select not pg_is_in_recovery()")
			return errors.Join(err, in.maintain(upkeep, op, s, primary))
		})
	}
	if err != nil {
		return false, err
	}
	defer s.Close()
	if primary, err = s.Holds(ctx, "select not pg_is_in_recovery()"); err != nil || op.Interval == 0 {
		return primary, err
	}
	if primary && in.yields(ctx, s) {
		return true, errYields
	}
	if err := in.maintain(upkeep, op, s, primary); err != nil {
		in.log.Warn("cannot maintain the database's configuration", "error", err)
	}
	return primary, nil
}

func (in *instance) maintain(ctx context.Context, op event.Operation, s *session.Session, primary bool) error {
	if in.diskHangs() {
		return nil
	}
	db, err := in.database(ctx, op)
	if err != nil {
		return err
	}
	changed, err := db.upkeep()
	if changed {
		db.reload()
	}
	if err == nil && primary {
		err = errors.Join(db.ensureDatabase(ctx, s), db.ensureRoles(ctx, s))
	}
	if primary && in.state().Promoted { // an earlier version of ha, or a full disk, has left no note
		err = errors.Join(err, db.Dir.NotePrimary())
	}
	_, unaudited := db.audit(ctx, s)
	err = errors.Join(err, unaudited, db.auditSubscriptions(ctx, s), db.saveLastSettings())
	return errors.Join(err, in.noteSpare(ctx, s), in.countConnections(ctx, s), db.Dir.NoteTablespaces(), db.Dir.ForbidAlterSystem())
}
