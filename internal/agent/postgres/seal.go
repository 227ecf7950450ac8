package postgres

import (
	"context"
	"fmt"
	"strings"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// seal makes the server a sealed replica (R2). It returns errLater if that takes beyond until.
func (db database) seal(ctx context.Context, epoch uint64, until time.Time) error {
	st := db.state()
	mute := !st.Mute.IsZero() && !db.Dir.Postmaster().Ready && db.alive(ctx)
	if mute && st.Sealed {
		return db.update(func(s *state) { s.Epoch = epoch })
	}
	for restart := !st.Running || st.Promoted || mute; ; restart = true {
		if restart {
			if err := db.launch(ctx, conf.Sealed); err != nil {
				return err
			}
		}
		if sealed, err := db.trySeal(ctx, until); err != nil {
			return err
		} else if sealed {
			db.replay.sealed()
			return db.update(func(s *state) { s.Epoch, s.Sealed = epoch, true })
		}
	}
}

// trySeal returns false if the server needs a restart.
func (db database) trySeal(ctx context.Context, until time.Time) (sealed bool, err error) {
	if err := db.update(func(s *state) { s.role = role{} }); err != nil {
		return false, err
	}
	restart := false
	err = cadence.Poll(ctx, func() (bool, error) {
		switch err := db.awaitReady(ctx, time.Now()); {
		case err == nil:
			return true, db.ask(ctx, func(s *session.Session) (err error) {
				restart, err = db.drain(ctx, s, until)
				return err
			})
		case err == errLater && db.mute():
			end, err := db.endOfWAL(ctx)
			if err != nil {
				return false, err
			}
			return true, db.update(func(s *state) { s.Mute = end })
		case err == errLater && time.Now().Before(until):
			return false, nil
		default:
			return false, err
		}
	})
	if restart || err != nil {
		return false, err
	}
	_, own, err := db.end(ctx)
	if err != nil {
		return false, err
	}
	if newest, err := db.Dir.Newest(); err != nil || newest.Timeline() <= own.Timeline() {
		return true, err
	}
	// The replica knows of a timeline that it has not reached. It would insist on that one, and could
	// neither follow a sibling nor be promoted onto one.
	if err := db.shutDown(ctx); err != nil {
		return false, err
	}
	return false, db.Dir.ForgetAfter(own)
}

func (db database) awaitReady(ctx context.Context, until time.Time) error {
	return cadence.Poll(ctx, func() (bool, error) {
		switch {
		case db.Dir.Postmaster().Ready:
			db.passTrial(ctx)
			return true, nil
		case !db.alive(ctx): // the cluster counts the failure, and restarts the instance
			result := db.probe(ctx)
			db.agent.ended(event.ResourceNotice{Name: db.name, Reason: result.Reason})
			return false, fmt.Errorf("the server has ended: %s: %s", result.Reason, whyEnded(result))
		case !time.Now().Before(until):
			return false, errLater
		}
		return false, nil
	})
}

// replay is the state of a replica's startup process, which replays the WAL.
type replay struct {
	pid                int // 0: the server is a primary, though the process may take a moment to exit
	wait               string
	receiver           int // the PID of the WAL receiver, or 0
	paused             bool
	received, replayed uint64
	source             string // primary_conninfo
}

// idle reports whether the startup process waits before it looks for WAL again. It has then stopped
// the receiver, and starts none before it has acted on a pending reload.
func (r replay) idle() bool { return r.wait == "RecoveryRetrieveRetryInterval" && r.receiver == 0 }

// blocked reports whether a query keeps the startup process waiting.
func (r replay) blocked() bool {
	return strings.HasPrefix(r.wait, "RecoveryConflict") || strings.HasPrefix(r.wait, "Buffer") || r.wait == "relation"
}

func readReplay(ctx context.Context, s *session.Session) (replay, error) {
	row, err := s.Row(ctx, `select max(pid) filter (where backend_type = 'startup' and pg_is_in_recovery()), max(wait_event) filter (where backend_type = 'startup'),
		max(pid) filter (where backend_type = 'walreceiver'), case when pg_is_in_recovery() then pg_is_wal_replay_paused() end,
		pg_last_wal_receive_lsn() - '0/0', pg_last_wal_replay_lsn() - '0/0', current_setting('primary_conninfo') from pg_stat_get_activity(null)`)
	if err != nil {
		return replay{}, err
	}
	return replay{pid: int(row.Number(0)), wait: row[1], receiver: int(row.Number(2)), paused: row.Bool(3), received: row.Number(4), replayed: row.Number(5), source: row[6]}, nil
}

// drain removes the replica's source and waits for the end of replay, or finds that it needs a restart.
func (db database) drain(ctx context.Context, s *session.Session, until time.Time) (restart bool, err error) {
	r, err := readReplay(ctx, s)
	if err != nil || r.pid == 0 {
		return true, err
	}
	if err := db.apply(ctx, s, conf.Sealed); err != nil {
		return false, err
	}
	db.signal(r.pid)
	var startup wakeups
	var position uint64
	err = cadence.Poll(ctx, func() (bool, error) {
		var err error
		r, err = readReplay(ctx, s)
		switch {
		case err != nil:
			return false, err
		case r.idle() && r.received <= r.replayed:
			return true, nil
		case db.replay.sealIsStuck(r, time.Now()):
			restart = true
			return true, db.endStuckReplica(ctx)
		case r.idle():
			// The rest is an incomplete record, or WAL that the process has not looked at since the
			// receiver ended. It is the former if the process finds nothing when it is woken.
			if position != r.replayed {
				position, startup = r.replayed, wakeups{}
			}
			return startup.cycled(db, r.pid), nil
		case r.paused:
			if restart, err = db.outgrown(ctx, s); restart || err != nil {
				return true, err
			}
			err = s.Exec(ctx, "select pg_wal_replay_resume()")
		case r.blocked():
			err = s.Exec(ctx, `select pg_terminate_backend(pid) from pg_stat_activity
				where backend_type = 'client backend' and pid <> pg_backend_pid() and state <> 'idle' and application_name <> 'ha'`)
		}
		if err == nil && time.Now().After(until) {
			err = errLater
		}
		return false, err
	})
	if restart || err != nil {
		return restart, err
	}
	return false, db.update(func(s *state) { s.SealedAt = r.replayed })
}
