package postgres

import (
	"context"
	"errors"
	"fmt"
	"time"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/replication"
)

// clear stops the server, and marks and empties the data directory (rule 8).
func (db database) clear(ctx context.Context, tablespaces []string) (walDirectory string, err error) {
	if err := errors.Join(db.shutDown(ctx), db.Dir.Claim(db.config.Name)); err != nil {
		return "", err
	}
	if err := db.checkNoServer(); err != nil {
		return "", err
	}
	if db.portInUse() { // a node that joins was not checked by a plan
		return "", fmt.Errorf("another program is listening on port %d; if it is Debian's empty cluster, run 'pg_dropcluster --stop %d main'", db.config.Port, db.Version)
	}
	return db.Dir.Wipe(db.Version, tablespaces)
}

// create is the job Create.
func (db database) create(ctx context.Context, _ replication.Order) error {
	if _, err := db.clear(ctx, nil); err != nil {
		return err
	}
	// The locale exists on every host, and its order does not depend on the version of the C library.
	args := []string{"-D", db.Dir.Staging(), "--data-checksums", "--encoding=UTF8", "--locale=C.UTF-8", "--no-instructions",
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
		if err := db.run(ctx, "postgres", append(append([]string{"--single", "-D", db.Dir.Staging()}, args...), "postgres")...); err != nil {
			return err
		}
	}
	return db.Dir.Unstage()
}

// rebuild is the job Rebuild.
func (db database) rebuild(ctx context.Context, order replication.Order) error {
	primary, err := db.openOrigin(ctx, order)
	if err != nil {
		return err
	}
	defer primary.Close()
	if err := db.checkAdoptedLibraries(ctx, primary); err != nil {
		return err
	}
	rows, err := primary.Rows(ctx, "select path from pg_tablespace, pg_tablespace_location(oid) path where path like '/%'")
	if err != nil {
		return err
	}
	var tablespaces []string
	for _, row := range rows {
		tablespaces = append(tablespaces, row[0])
	}
	walDirectory, err := db.clear(ctx, tablespaces)
	if err != nil {
		return err
	}
	args := []string{"-D", db.Dir.Staging(), "--dbname=" + primary.role.Source, "--wal-method=stream", "--checkpoint=fast", "--progress", "--no-password", "--no-manifest"}
	for _, location := range tablespaces {
		args = append(args, datadir.TablespaceMapping(location))
	}
	if walDirectory != "" {
		args = append(args, "--waldir="+walDirectory)
	}
	if err := db.run(ctx, "pg_basebackup", args...); err != nil {
		return err
	}
	if err := db.Dir.Unstage(); err != nil {
		return err
	}
	return db.recover(ctx, primary)
}

// recover streams from the primary until the new copy is consistent, and seals it.
func (db database) recover(ctx context.Context, primary origin) error {
	if err := db.launch(ctx, primary.role); err != nil {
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
		asking, cancel := context.WithTimeout(ctx, originPatience)
		lost, err := primary.Holds(asking, "select count(*) > 0 from pg_replication_slots where slot_name = 'ha_rewind_' || pg_backend_pid() and wal_status = 'lost'")
		if cancel(); err != nil || lost {
			return errors.Join(fmt.Errorf("%s can no longer supply the WAL that makes the copy consistent", primary.node), err)
		}
	}
}
