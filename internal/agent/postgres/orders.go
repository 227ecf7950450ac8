package postgres

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/host/cadence"
)

// copyName is the name of a replica that confirms no commits.
const copyName = "ha_copy"

// orderPatience is how long an order waits for a busy server. It then returns errLater, which is no
// failure: the order is given again, unless another one has become more urgent.
const orderPatience = time.Second

var errLater = errors.New("not yet")

// never is the end of a wait that only its context bounds.
var never = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

func (db database) execute(ctx context.Context, order replication.Order) error {
	if _, started := db.agent.states.Get(db.name); !started {
		return errStopped
	}
	if job := db.currentJob(); job != nil {
		return fmt.Errorf("the job %s is still running", job.kind)
	}
	content := db.examine()
	if err := admits(content, order); err != nil {
		return fmt.Errorf("%s: %w", db.Dir.Path, err)
	}
	switch order.Kind {
	case replication.Create:
		return db.begin(order, database.create)
	case replication.Rewind:
		return db.begin(order, database.rewind)
	case replication.Rebuild:
		return db.begin(order, database.rebuild)
	case replication.Label:
		if order.System == "" {
			return db.adopt(content, order)
		}
		return db.label(order.Copy)
	case replication.Seal:
		if err := db.checkNotRestored(); err != nil {
			return err
		}
		return db.sealAsOrdered(ctx, order.Epoch)
	case replication.Fetch:
		return db.follow(ctx, order.Epoch, order.Source, copyName)
	case replication.Follow:
		return db.follow(ctx, order.Epoch, order.Source, order.Name)
	case replication.Promote:
		return db.promote(ctx, content, order)
	case replication.Require:
		return db.ask(ctx, func(s *session.Session) error { return db.require(ctx, s, order, time.Now().Add(orderPatience)) })
	case replication.Retain:
		if !db.Dir.Postmaster().Ready {
			return nil // it is given again
		}
		return db.ask(ctx, func(s *session.Session) error { return db.retain(ctx, s, order.Keep) })
	}
	return fmt.Errorf("unknown order %q", order.Kind)
}

// admits returns why an order must not touch the data.
func admits(c datadir.Content, order replication.Order) error {
	vacant := c.Data == replication.Empty || c.Data == replication.Partial
	switch {
	case order.Replaces != 0 && order.Replaces == c.Label.Copy:
		return nil
	case c.Data == replication.Unusable:
		return errors.New(c.Problem)
	case vacant && (order.Kind == replication.Create || order.Kind == replication.Rebuild):
		return nil
	case vacant:
		return errors.New("there is no complete database")
	case order.Kind == replication.Create:
		return errors.New("there is a database already")
	case c.System != order.System && (order.System != "" || order.Kind != replication.Label && order.Kind != replication.Seal):
		return fmt.Errorf("the database has the system identifier %s, but the cluster's has %q", c.System, order.System)
	}
	return nil
}

func (db database) label(id replication.CopyID) error {
	if err := db.takeOver(); err != nil {
		return err
	}
	db.Dir.NoteTablespaces() // each monitor tries again
	return db.Dir.SetLabel(datadir.Label{Node: db.agent.host.Node, Copy: id})
}

// follow makes a replica receive WAL from another node's server.
func (db database) follow(ctx context.Context, epoch uint64, node, name string) error {
	source, err := db.source(node, db.streamName(name))
	if err != nil {
		return err
	}
	db.forgetFailure()
	st := db.state()
	if !st.Sealed && (st.Source != node || st.Epoch != epoch) {
		return errors.New("the replica is not sealed")
	}
	if err := db.Dir.ForgetByHand(); err != nil {
		return err
	}
	db.markStaleSlots()
	if err := db.update(func(s *state) { s.role = role{Mute: st.Mute} }); err != nil {
		return err
	}
	if st.Mute.IsZero() {
		err = db.ask(ctx, func(s *session.Session) error { return db.apply(ctx, s, conf.Following(source)) })
	} else {
		err = db.writeReplication(conf.Following(source))
		db.reload()
	}
	if err != nil {
		return err
	}
	return db.update(func(s *state) { s.Epoch, s.Source, s.Name = epoch, node, name })
}

// reload has the server read its files again.
func (db database) reload() {
	db.signal(db.Dir.Postmaster().PID)
}

// signal sends SIGHUP to a process of the server. That makes it reload, and wakes it.
func (db database) signal(pid int) {
	if db.Dir.Runs(pid) {
		syscall.Kill(pid, syscall.SIGHUP) // it may have just ended
	}
}

// reloadPatience is how long a reload may take before the files are searched for errors.
const reloadPatience = time.Second

// apply returns when a session has the new role. The postmaster signals one process after another,
// so the others may not have it yet.
func (db database) apply(ctx context.Context, s *session.Session, r conf.Replication) error {
	if _, err := db.upkeep(); err != nil {
		return err
	}
	if err := db.writeReplication(r); err != nil {
		return err
	}
	db.reload()
	began := time.Now()
	return cadence.Poll(ctx, func() (bool, error) {
		done, err := s.Holds(ctx, fmt.Sprintf("select current_setting('primary_conninfo') = %s and current_setting('synchronous_standby_names') = %s",
			session.Literal(r.Source), session.Literal(r.Standbys)))
		if done || err != nil || time.Since(began) < reloadPatience {
			return done, err
		}
		row, err := s.Row(ctx, "select "+fileErrors)
		if err == nil && row[0] != "" {
			err = errors.New("the server cannot reload its configuration: " + row[0])
		}
		return false, err
	})
}

// fileErrors is an expression for the first error in the configuration files, other than a setting
// that needs a restart.
const fileErrors = `(select concat(sourcefile, ':', sourceline, ': ', error) from pg_file_settings
		where error is not null and error not like '%without restarting%'
			and coalesce(lower(name), '') not in (select name from pg_settings where context = 'postmaster') limit 1)`
