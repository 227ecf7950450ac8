package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/replication"
)

// never is the end of a wait that only its context bounds.
var never = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

// promote carries out the order Promote.
func (db database) promote(ctx context.Context, content datadir.Content, order replication.Order) error {
	if content.Label.Copy != order.Copy {
		return fmt.Errorf("the data is copy %d, but copy %d was to be promoted", content.Label.Copy, order.Copy)
	}
	if !db.promoting(ctx, order) {
		if err := db.trigger(ctx, order); err != nil {
			return err
		}
	}
	if err := db.awaitReady(ctx, never); err != nil {
		return err
	}
	return db.ask(ctx, func(s *session.Session) error {
		err := await(ctx, func() (bool, error) { return s.Holds(ctx, "select not pg_is_in_recovery()") })
		if err != nil {
			return err
		}
		if position, err := db.flushed(ctx, s); err != nil {
			return err
		} else if position.Timeline != order.Timeline {
			return fmt.Errorf("the server was promoted onto timeline %d instead of %d", position.Timeline, order.Timeline)
		}
		if err := db.ensureRoles(ctx, s); err != nil || db.state().Enforced != 0 {
			return err
		}
		return db.require(ctx, s, order)
	})
}

// promoting reports whether this order has been given to the server already.
func (db database) promoting(ctx context.Context, order replication.Order) bool {
	if st := db.state(); !st.Running || st.Sealed || st.Promoted && st.Epoch == order.Epoch {
		return st.Running && !st.Sealed
	}
	var position replication.Position
	db.ask(ctx, func(s *session.Session) (err error) { // a replica has none
		position, err = db.flushed(ctx, s)
		return err
	})
	return position.Timeline == order.Timeline
}

// trigger checks the replica, and begins its promotion. Until the server has the order's set, it has
// that of a sealed replica, which confirms nothing.
func (db database) trigger(ctx context.Context, order replication.Order) error {
	if !db.state().Sealed {
		if err := db.seal(ctx, 0, never); err != nil {
			return err
		}
	}
	end, history, err := db.end(ctx)
	if err != nil {
		return err
	}
	if need := order.Position; !need.IsZero() && (end.Offset < need.Offset || !history.Includes(need)) {
		return fmt.Errorf("the replica is at %s, but must have reached %s", end, need)
	}
	lowered := false
	if db.state().Mute.IsZero() {
		if lowered, err = db.lowerLimits(ctx); err != nil {
			return err
		}
	}
	mute := lowered || !db.state().Mute.IsZero()
	if err := db.Dir.Reserve(history, order.Timeline); err != nil {
		return err
	}
	if err := db.update(func(s *state) { s.Promoted, s.role = true, role{} }); err != nil {
		return err
	}
	ordered := role{Epoch: order.Epoch, K: 1}
	if mute {
		err = db.promoteMute(ctx)
	} else {
		ordered.Enforced, ordered.K = order.Set.Serial, order.Set.K
		err = db.ask(ctx, func(s *session.Session) error {
			if err := db.apply(ctx, s, conf.Replication{Standbys: standbys(order)}); err != nil {
				return err
			}
			return s.Exec(ctx, "select pg_promote(false)")
		})
	}
	if err != nil {
		return err
	}
	return db.update(func(s *state) { s.role = ordered })
}

func standbys(order replication.Order) string {
	return conf.Standbys(order.Set.K, order.Set.Names(order.Epoch))
}

// require puts a set in force on the primary (rule 5). WAL senders release the commits that wait, each
// by its own view of the settings. Whether commits wait at all is published by the checkpointer.
func (db database) require(ctx context.Context, s *session.Session, order replication.Order) error {
	if replica, err := s.Holds(ctx, "select pg_is_in_recovery()"); err != nil || replica {
		return errors.Join(err, errors.New("the server is not a primary"))
	}
	k, before := order.Set.K, db.state().K
	if err := db.update(func(s *state) { s.Promoted, s.role = true, role{Epoch: order.Epoch, K: min(k, before)} }); err != nil {
		return err
	}
	if err := db.apply(ctx, s, conf.Replication{Standbys: standbys(order)}); err != nil {
		return err
	}
	if k > 0 && before == 0 {
		if err := db.reloadCheckpointer(ctx, s); err != nil {
			return err
		}
	}
	if k > max(before, 1) { // with a lower K above 0, a sender would release too early
		if err := replaceSenders(ctx, s); err != nil {
			return err
		}
	}
	// A sender gives up its priority when it has reloaded and is no longer named.
	err := await(ctx, func() (bool, error) {
		return s.Holds(ctx, fmt.Sprintf("select %d = 0 or count(*) = 0 from pg_stat_replication where sync_priority > 0 and application_name <> all(%s)",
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
	return db.update(func(s *state) { s.role = role{Epoch: order.Epoch, Enforced: order.Set.Serial, EnforcedAt: end, K: k} })
}

// reloadCheckpointer returns when the checkpointer has reloaded, which it does between checkpoints.
func (db database) reloadCheckpointer(ctx context.Context, s *session.Session) error {
	row, err := s.Row(ctx, "select pid from pg_stat_activity where backend_type = 'checkpointer'")
	if err != nil {
		return err
	}
	db.signal(int(row.Number(0)))
	return s.Exec(ctx, "checkpoint; checkpoint")
}

// replaceSenders ends the senders that confirm commits. Their replicas reconnect.
func replaceSenders(ctx context.Context, s *session.Session) error {
	row, err := s.Row(ctx, `select coalesce(array_agg(pid), '{}') from pg_stat_replication where application_name like 'ha\_e%'`)
	if err != nil {
		return err
	}
	return await(ctx, func() (bool, error) {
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
