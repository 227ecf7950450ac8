package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"syscall"
	"time"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/replication"
)

// stage stops the server, and prepares the directories for a new copy.
func (db database) stage(ctx context.Context, next datadir.Outside) error {
	if err := errors.Join(db.shutDown(ctx), db.Dir.Claim(db.config.Name)); err != nil {
		return err
	}
	if err := db.checkNoServer(); err != nil {
		return err
	}
	if db.portInUse() { // a node that joins was not checked by a plan
		return fmt.Errorf("another program is listening on port %d; if it is Debian's empty cluster, run 'pg_dropcluster --stop %d main'", db.config.Port, db.Version)
	}
	// Root creates only the configured path. The server's user controls any that is read from the disk.
	if wal := db.config.WALDirectory; wal != "" {
		if err := db.Dir.CheckWALDirectory(next.WAL); err != nil {
			return err
		}
		if err := db.Dir.MakeDirectory(wal, 0o700); err != nil {
			return err
		}
	}
	return db.Dir.PrepareStaging(db.Version, next)
}

// wipe marks the data directory and removes the old copy (R8), apart from WAL that is not archived.
func (db database) wipe(ctx context.Context, next datadir.Outside) error {
	if err := db.checkNoServer(); err != nil {
		return err
	}
	if err := db.keeper().Rescue(ctx, math.MaxUint64, math.MaxUint64); err != nil {
		return err
	}
	return db.Dir.Wipe(db.Version, next)
}

// stagingOptions tell initdb and pg_basebackup where to write.
func (db database) stagingOptions(next datadir.Outside) []string {
	args := []string{"-D", db.Dir.Staging()}
	if next.WAL != "" {
		args = append(args, "--waldir="+db.Dir.WALStaging(next.WAL))
	}
	for _, location := range next.Tablespaces {
		args = append(args, datadir.TablespaceMapping(location))
	}
	return args
}

// checkWALDirectory reports a wal_directory that a new copy could not use, or the present one does not.
func (db database) checkWALDirectory() []cluster.AgentProblem {
	wal := db.Dir.WALDirectory(db.config.WALDirectory)
	if wal == db.Dir.WALDirectory("") {
		return nil
	}
	if err := db.Dir.CheckWALDirectory(wal); err != nil {
		return refuse(cluster.AgentProblem{Parameter: "wal_directory", Text: err.Error()})
	}
	if db.Dir.Examine().Data != replication.Present {
		return nil
	}
	return []cluster.AgentProblem{{Remark: true, Text: "the existing copy keeps its WAL where it is, and not in " + wal,
		Hint: fmt.Sprintf("to move it, run 'ha postgres rebuild %s %s' while that is a replica", db.config.Name, db.agent.host.Node)}}
}

// create is the job Create.
func (db database) create(ctx context.Context, _ replication.Order) error {
	next := datadir.Outside{WAL: db.Dir.WALDirectory(db.config.WALDirectory)}
	if err := db.stage(ctx, next); err != nil {
		return err
	}
	if err := db.wipe(ctx, next); err != nil {
		return err
	}
	// The locale exists on every host, and its order does not depend on the version of the C library.
	args := []string{"--data-checksums", "--encoding=UTF8", "--locale=C.UTF-8", "--no-instructions",
		"--username=" + db.config.User, "--auth-local=peer", "--auth-host=scram-sha-256"}
	if err := db.run(ctx, "initdb", append(db.stagingOptions(next), args...)...); err != nil {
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
	if found, err := db.resumeRewind(ctx, primary, order); found {
		return err
	}
	if err := db.checkAdoptedLibraries(ctx, primary); err != nil {
		return err
	}
	// A complete copy is not repeated because its server did not start, or the job was interrupted.
	id := fmt.Sprintln(order.System, order.Timeline, order.Copy, db.config.WALDirectory)
	if copied, _ := db.Dir.Copied(); copied != id {
		if err := db.replace(ctx, primary, id); err != nil {
			return err
		}
	}
	if err := db.keeper().Copied(ctx, order.System); err != nil {
		return err
	}
	err = db.recover(ctx, primary)
	if _, untouched := db.Dir.Copied(); err != nil && (untouched || ctx.Err() != nil) {
		return err
	}
	return errors.Join(err, db.Dir.NoteCopied(""))
}

// replace puts a base backup in the place of the data.
func (db database) replace(ctx context.Context, primary origin, id string) error {
	rows, err := primary.Rows(ctx, "select path from pg_tablespace, pg_tablespace_location(oid) path where path like '/%'")
	if err != nil {
		return err
	}
	next := datadir.Outside{WAL: db.Dir.WALDirectory(db.config.WALDirectory)}
	for _, row := range rows {
		next.Tablespaces = append(next.Tablespaces, row[0])
	}
	if db.state().Task == id {
		if err = db.resume(ctx, "pg_basebackup"); db.state().Task == "" && db.Dir.Staged() {
			err = nil // only its parent is sure to get its exit status
		}
	} else if err = db.stage(ctx, next); err != nil {
		return err
	} else {
		err = db.backUp(ctx, primary, next, id)
	}
	if ctx.Err() != nil { // a stop does not wait for files to be removed
		return context.Cause(ctx)
	} else if err != nil {
		db.cramped.Store(db.Dir.Room() < leastRoom)
		return errors.Join(cmp.Or(db.damage(ctx, primary), err), db.Dir.DropStaging(next))
	}
	err = db.wipe(ctx, next)
	if db.cramped.Store(errors.Is(err, syscall.ENOSPC)); err != nil {
		return err
	}
	if err := db.Dir.Unstage(); err != nil {
		return err
	}
	return db.Dir.NoteCopied(id)
}

// backUp stages a base backup. The old copy may be the only intact one, so it stays if there is room for
// both, and otherwise until the primary has shown that it can read its own.
func (db database) backUp(ctx context.Context, primary origin, next datadir.Outside, id string) error {
	keep := db.Dir.Exists("global/pg_control") // also after a failed rewind, which may have changed little
	if keep && !db.hasRoomFor(ctx, primary) {
		if err := db.rehearse(ctx, primary); err != nil {
			return fmt.Errorf("there is no room for two copies, and the old one stays because a test of the primary's has failed: %w", err)
		}
		keep = false
	}
	if !keep {
		if err := db.wipe(ctx, next); err != nil {
			return err
		}
	}
	return db.runTask(ctx, id, "pg_basebackup", slices.Concat(primary.backupOptions(ctx), db.stagingOptions(next), []string{"--wal-method=stream", "--no-clean"})...)
}

func (o origin) backupOptions(ctx context.Context) []string {
	args := []string{"--dbname=" + o.role.Source, "--checkpoint=fast", "--progress", "--no-password", "--manifest-checksums=none"}
	if o.value(ctx, "show ignore_checksum_failure") == "on" {
		args = append(args, "--no-verify-checksums")
	}
	return args
}

// hasRoomFor estimates whether a second copy fits. If that is wrong, the next attempt knows.
func (db database) hasRoomFor(ctx context.Context, primary origin) bool {
	size, err := primary.Row(ctx, "select sum(pg_database_size(oid)) from pg_database where has_database_privilege(oid, 'connect')")
	return err == nil && !db.cramped.Load() && db.Dir.DataRoom() > size.Number(0)/8*9+2*leastRoom
}

// rehearse has the primary make a base backup and discard it. Without its WAL, which the slot keeps,
// the backup would wait for the archive.
func (db database) rehearse(ctx context.Context, primary origin) error {
	const slot = "'ha_rehearsal_' || pg_backend_pid()"
	if err := primary.Exec(ctx, "select pg_create_physical_replication_slot("+slot+", true, true)"); err != nil {
		return err
	}
	if err := db.run(ctx, "pg_basebackup", append(primary.backupOptions(ctx), "--target=blackhole", "--wal-method=fetch")...); err != nil {
		return err
	}
	return primary.Exec(ctx, "select pg_drop_replication_slot("+slot+")")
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
		lost, err := primary.lostWAL(asking)
		if cancel(); err != nil || lost {
			return errors.Join(fmt.Errorf("%s can no longer supply the WAL that makes the copy consistent", primary.node), err)
		}
	}
}
