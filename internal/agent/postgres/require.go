package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/host/cadence"
)

// require puts a set in force on the primary (R5). WAL senders release the commits that wait, each
// by its own view of the settings. Whether commits wait at all is published by the checkpointer.
func (db database) require(ctx context.Context, s *session.Session, order replication.Order, until time.Time) error {
	if replica, err := s.Holds(ctx, "select pg_is_in_recovery()"); err != nil || replica {
		return errors.Join(err, errors.New("the server is not a primary"))
	}
	if _, err := db.upkeep(); err != nil {
		return err
	}
	k, before := order.Set.K, db.state().K
	if err := db.update(func(s *state) { s.Promoted, s.role = true, role{Epoch: order.Epoch, K: min(k, before)} }); err != nil {
		return err
	}
	if err := db.apply(ctx, s, db.primaryRole(ctx, s, order)); err != nil {
		return err
	}
	if k > 0 && before == 0 {
		if err := db.reloadCheckpointer(ctx, s, until); err != nil {
			return err
		}
	}
	if k > max(before, 1) { // with a lower K above 0, a sender would release too early
		if err := replaceSenders(ctx, s); err != nil {
			return err
		}
	}
	// A sender gives up its priority when it has reloaded and is no longer named.
	err := cadence.Poll(ctx, func() (bool, error) {
		return s.Holds(ctx, fmt.Sprintf("select %d = 0 or count(*) = 0 from pg_stat_replication where sync_priority > 0 and lower(application_name) <> all(%s)",
			k, session.Literal("{"+strings.Join(order.Set.Names(order.Epoch), ",")+"}")))
	})
	if err != nil {
		return err
	}
	// The replicas' answers to this record also release the commits that the new set has confirmed.
	end, err := writeRecord(ctx, s)
	if err != nil {
		return err
	}
	return db.update(func(s *state) {
		s.role = role{Epoch: order.Epoch, Enforced: order.Set.Serial, EnforcedAt: end, K: k, Standbys: standbys(order)}
	})
}

// reloadCheckpointer returns when the checkpointer has reloaded, which it does before each of these
// waits. A CHECKPOINT would show that too, but can take minutes.
func (db database) reloadCheckpointer(ctx context.Context, s *session.Session, until time.Time) error {
	var checkpointer wakeups
	return cadence.Poll(ctx, func() (bool, error) {
		row, err := s.Row(ctx, `select pid, wait_event in ('CheckpointerMain', 'CheckpointWriteDelay')
			from pg_stat_activity where backend_type = 'checkpointer'`)
		switch {
		case err != nil:
			return false, err
		case row.Bool(1) && checkpointer.cycled(db, int(row.Number(0))):
			return true, nil
		case time.Now().After(until):
			return false, errLater
		}
		return false, nil
	})
}

// replaceSenders ends the senders that confirm commits. Their replicas reconnect.
func replaceSenders(ctx context.Context, s *session.Session) error {
	row, err := s.Row(ctx, `select coalesce(array_agg(pid), '{}') from pg_stat_replication where application_name ilike 'ha\_e%'`)
	if err != nil {
		return err
	}
	return cadence.Poll(ctx, func() (bool, error) {
		return s.Holds(ctx, "select count(pg_terminate_backend(pid)) = 0 from pg_stat_replication where pid = any("+session.Literal(row[0])+")")
	})
}

// writeRecord writes and flushes a WAL record without effect, and returns its end.
func writeRecord(ctx context.Context, s *session.Session) (uint64, error) {
	row, err := s.Row(ctx, "select pg_logical_emit_message(true, 'ha', '') - '0/0'")
	if err != nil {
		return 0, err
	}
	return row.Number(0), nil
}
