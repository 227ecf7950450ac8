package postgres

import (
	"context"
	"errors"
	"fmt"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/host/cadence"
)

// promote carries out the order Promote.
func (db database) promote(ctx context.Context, content datadir.Content, order replication.Order) error {
	if content.Label.Copy != order.Copy {
		return fmt.Errorf("the data is copy %d, but copy %d was to be promoted", content.Label.Copy, order.Copy)
	}
	db.forgetFailure()
	if !db.promoting(ctx, order) {
		if err := db.trigger(ctx, order); err != nil {
			return err
		}
	}
	if err := db.awaitReady(ctx, never); err != nil {
		return err
	}
	return db.ask(ctx, func(s *session.Session) error {
		err := cadence.Poll(ctx, func() (bool, error) { return s.Holds(ctx, "select not pg_is_in_recovery()") })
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
		return db.require(ctx, s, order, never)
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
	if err := errors.Join(db.Dir.ForgetByHand(), db.Dir.NotePrimary()); err != nil {
		return err
	}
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
		ordered.Enforced, ordered.K, ordered.Standbys = order.Set.Serial, order.Set.K, standbys(order)
		err = db.ask(ctx, func(s *session.Session) error {
			if err := db.apply(ctx, s, db.primaryRole(ctx, s, order)); err != nil {
				return err
			}
			if err := db.endSlotWorker(ctx, s); err != nil {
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
