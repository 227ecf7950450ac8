package postgres

import (
	"context"
	"errors"
	"fmt"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/replication"
)

// sourcePatience is how long a job waits for an answer from the primary.
const sourcePatience = 20 * time.Second

// clear stops the server, and marks and empties the data directory (rule 8).
func (db database) clear(ctx context.Context, system string) (walDirectory string, err error) {
	if err := errors.Join(db.shutDown(ctx), db.Dir.Claim(db.config.Name)); err != nil {
		return "", err
	}
	if err := db.checkNoServer(); err != nil {
		return "", err
	}
	return db.Dir.Wipe(system)
}

// create is the job Create.
func (db database) create(ctx context.Context, _ replication.Order) error {
	if _, err := db.clear(ctx, ""); err != nil {
		return err
	}
	// The locale exists on every host, and its order does not depend on the version of the C library.
	args := []string{"-D", db.Dir.Staging().Path, "--data-checksums", "--encoding=UTF8", "--locale=C.UTF-8", "--no-instructions",
		"--username=" + db.config.User, "--auth-local=peer", "--auth-host=scram-sha-256"}
	if err := db.run(ctx, "initdb", args...); err != nil {
		return err
	}
	// A replica cannot start with limits below those in pg_control. A start as a primary stores them.
	args = nil
	for _, name := range builtin.PostgresLimits {
		if value := db.config.Settings[name]; value != "" {
			args = append(args, "--"+name+"="+value)
		}
	}
	if args != nil {
		if err := db.run(ctx, "postgres", append(append([]string{"--single", "-D", db.Dir.Staging().Path}, args...), "postgres")...); err != nil {
			return err
		}
	}
	return db.Dir.Unstage()
}

// primaryOf opens a session on an order's source, and fails unless that is the expected primary.
func (db database) primaryOf(ctx context.Context, order replication.Order) (*session.Session, error) {
	if err := db.Dir.Claim(db.config.Name); err != nil {
		return nil, err
	}
	if _, err := db.upkeep(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, sourcePatience)
	defer cancel()
	s, err := db.connectTo(ctx, order.Source)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", order.Source, err)
	}
	replica, err := s.Holds(ctx, "select pg_is_in_recovery()")
	var identity session.Row
	if err == nil {
		identity, err = s.Row(ctx, "IDENTIFY_SYSTEM")
	}
	if err == nil && (replica || identity[0] != order.System || identity.Number(1) != uint64(order.Timeline)) {
		err = fmt.Errorf("%s is not the database's primary on timeline %d", order.Source, order.Timeline)
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// rebuild is the job Rebuild.
func (db database) rebuild(ctx context.Context, order replication.Order) error {
	primary, err := db.primaryOf(ctx, order)
	if err != nil {
		return err
	}
	defer primary.Close()
	source, err := db.source(order.Source, copyName)
	if err != nil {
		return err
	}
	walDirectory, err := db.clear(ctx, order.System)
	if err != nil {
		return err
	}
	args := []string{"-D", db.Dir.Path, "--dbname=" + source + conf.Keepalives, "--wal-method=stream", "--checkpoint=fast", "--progress", "--no-password", "--no-manifest"}
	if walDirectory != "" {
		args = append(args, "--waldir="+walDirectory)
	}
	if err := db.run(ctx, "pg_basebackup", args...); err != nil {
		return err
	}
	return db.recover(ctx, primary, order.Source)
}

// rewind is the job Rewind.
func (db database) rewind(ctx context.Context, order replication.Order) error {
	primary, err := db.primaryOf(ctx, order)
	if err != nil {
		return err
	}
	defer primary.Close()
	source, err := db.source(order.Source, copyName)
	if err != nil {
		return err
	}
	// The slot keeps the WAL that makes the copy consistent. Without a checkpoint on the new timeline,
	// pg_rewind 15 finds nothing to do (rule 7).
	row, err := primary.Row(ctx, fmt.Sprintf(`select timeline_id = %d, convert_from(pg_read_binary_file('pg_wal/%s'), 'SQL_ASCII'),
		pg_create_physical_replication_slot('ha_rewind_' || pg_backend_pid(), true, true) from pg_control_checkpoint()`,
		order.Timeline, datadir.HistoryFile(order.Timeline)))
	if err == nil && !row.Bool(0) {
		err = primary.Exec(ctx, "checkpoint")
	}
	if err != nil {
		return err
	}
	lagging, err := db.setAside(ctx, datadir.ParseHistory(order.Timeline, row[1]))
	if err != nil {
		return err
	}
	if err := errors.Join(db.checkNoServer(), db.Dir.Mark(order.System)); err != nil {
		return err
	}
	if lagging {
		// pg_rewind 15 takes the last checkpoint's timeline for the copy's. A crash recovery writes one.
		if err := db.Dir.EndStandby(); err != nil {
			return err
		}
		if err := db.run(ctx, "postgres", "--single", "-D", db.Dir.Path, conf.FileArgument(db.Dir.Aside()), "--archive_mode=off", "template1"); err != nil {
			return err
		}
	}
	if err := db.run(ctx, "pg_rewind", "-D", db.Dir.Path, "--source-server="+source+conf.Keepalives, "--progress", "--no-ensure-shutdown"); err != nil {
		return err
	}
	return db.recover(ctx, primary, order.Source)
}

// setAside shuts the replica down cleanly, and saves the WAL that is not part of a history. It
// reports whether the last checkpoint is on an earlier timeline than the end of the WAL.
func (db database) setAside(ctx context.Context, history replication.History) (lagging bool, err error) {
	if err := db.seal(ctx, 0, never); err != nil {
		return false, err
	}
	end, own, err := db.end(ctx)
	if err != nil {
		return false, err
	}
	// pg_rewind takes the end of a replica's WAL from pg_control. A shutdown stores it there only if it
	// has no restartpoint to make.
	if err := db.ask(ctx, func(s *session.Session) error { return s.Exec(ctx, "checkpoint") }); err != nil && err != errNotReady {
		return false, err
	}
	if err := db.shutDown(ctx); err != nil {
		return false, err
	}
	c, err := db.control(ctx)
	if err != nil {
		return false, err
	}
	fork := forkOf(own, history, end.Offset)
	saved, err := db.Dir.SaveWAL(fork, end.Offset, c.number("Bytes per WAL segment"))
	if err != nil {
		return false, fmt.Errorf("save the WAL that has diverged: %w", err)
	}
	db.log.Info("saved the WAL that the rewind cuts off", "from", session.LSN(fork), "to", session.LSN(end.Offset), "directory", saved)
	return c.number("Latest checkpoint's TimeLineID") != uint64(end.Timeline), nil
}

// forkOf returns the offset at which two histories part, or end if that is earlier.
func forkOf(a, b replication.History, end uint64) uint64 {
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for _, rest := range []replication.History{a, b} {
		if len(rest) > 0 {
			end = min(end, rest[0].Start)
		}
	}
	return end
}

// recover streams from the primary until the new copy is consistent, and seals it.
func (db database) recover(ctx context.Context, primary *session.Session, node string) error {
	source, err := db.source(node, copyName)
	if err != nil {
		return err
	}
	if err := db.launch(ctx, conf.Following(source)); err != nil {
		return err
	}
	for {
		switch err := db.awaitReady(ctx, time.Now().Add(time.Second)); err {
		case nil:
			return db.seal(ctx, 0, never)
		case errLater:
		default:
			return err
		}
		asking, cancel := context.WithTimeout(ctx, sourcePatience)
		lost, err := primary.Holds(asking, "select count(*) > 0 from pg_replication_slots where slot_name = 'ha_rewind_' || pg_backend_pid() and wal_status = 'lost'")
		if cancel(); err != nil || lost {
			return errors.Join(fmt.Errorf("%s can no longer supply the WAL that makes the copy consistent", node), err)
		}
	}
}
