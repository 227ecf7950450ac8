package agent

import (
	"context"
	"errors"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/host/spawn"
)

// adopt takes over what the previous daemon of this boot had in flight (SAFETY.md#operation-records:
// a restarted daemon ends or awaits it before it reports).
func (r *Runner) adopt() error {
	for _, id := range r.records.Names() {
		rec, _ := r.records.Get(id)
		var p *spawn.Process
		if rec.Process != nil {
			var err error
			if p, err = spawn.Find(*rec.Process, r.o.Boot); err != nil {
				return err
			}
		}
		if rec.Operation == nil {
			r.endFencing(id, &rec, p)
			continue
		}
		r.orphans = append(r.orphans, *rec.Operation)
		if err := r.resume(&rec, p); err != nil {
			return err
		}
	}
	return nil
}

// endFencing ends a fence agent whose caller is gone: the verdict that it acts on
// is not this daemon's.
func (r *Runner) endFencing(id string, rec *record, p *spawn.Process) {
	if rec.Process != nil {
		r.o.Log.Warn("end a fence agent of the previous daemon", "fencing", rec.Fence)
		if err := rec.Process.Kill(); err != nil {
			r.o.Log.Error("a fence agent cannot be killed", "error", err)
		}
		rec.Process.Collect()
	}
	if p != nil {
		p.Forget()
	}
	if out, err := r.reopenOutput(id); err == nil {
		r.linger(out)
	}
	r.forget(id)
}

// resume completes an orphan within its original timeout, and reports its result.
func (r *Runner) resume(rec *record, p *spawn.Process) error {
	op := *rec.Operation
	out, err := r.reopenOutput(op.ID)
	if err != nil {
		return err
	}
	if rec.Begun == 0 { // older versions did not record it
		rec.Begun = bootClock()
	}
	_, byUnit := r.timeoutOf(op)
	limit, perform := r.performerOf(op, byUnit && rec.Process == nil, max(rec.Deadline-bootClock(), time.Millisecond))
	ctx, ok := r.begin(op.ID, limit)
	if !ok {
		out.Close()
		return nil
	}
	if op.Action == "start" { // a repetition that cannot begin does not show that nothing is active
		r.amend(op, func(active *record) { active.Before = true })
	}
	op.SkipDuplicateCheck = false // the reason for it may be out of date
	started := time.Now().Add(rec.Begun - bootClock())
	go func() {
		e := r.awaitOrphan(ctx, rec, p, out)
		// The result of a fence device's operation is more than that of its last program.
		if e.cause != nil || e.exit.Known && op.Agent.Class != "stonith" {
			rec.ended = &e
		} else if agent, ok := r.builtins[op.Agent].(plugin.Concluder); ok && op.Action == "migrate_to" {
			r.end(op, started, agent.Conclude(op))
			return
		} else if !rec.repeatable() && !(op.Action == "migrate_from" && ok) {
			r.end(op, started, failed(errOutcomeUnknown))
			return
		}
		r.end(op, started, perform(ctx, op, rec))
	}()
	return nil
}

var errOutcomeUnknown = errors.New("the daemon was restarted during this operation, and its result is unknown")

// awaitOrphan returns how the program of an orphan has ended, if it had one. p is nil if it
// does not run any more.
func (r *Runner) awaitOrphan(ctx context.Context, rec *record, p *spawn.Process, out output) (e ending) {
	if p != nil {
		return r.await(ctx, p, out)
	}
	if rec.Process != nil {
		e = ending{exit: rec.Process.Collect(), output: out.text()}
	}
	r.linger(out)
	return e
}

// repeatable reports whether an orphan without a result may be run again. Within its timeout,
// the cluster cannot tell the repetition of an idempotent action from a slow agent.
func (rec *record) repeatable() bool {
	switch op := rec.Operation; op.Action {
	case "start", "stop", "promote", "demote", "reload", "reload-agent", "monitor":
		return op.Interval == 0 && !rec.Test && bootClock() < rec.Deadline // the leader orders a recurring monitor again
	}
	return false
}
