package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"syscall"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/host/cadence"
)

// adopt labels data that is to become the database. A restored backup is recovered first.
func (db database) adopt(content datadir.Content, order replication.Order) error {
	if err := db.checkUnlogged(content); err != nil { // the plan may not have reached this node
		return err
	}
	if err := db.checkHasSettings(); err != nil {
		return fmt.Errorf("%w; %s", err, missingSettingsHint)
	}
	if !db.needsRestore() {
		return db.label(order.Copy)
	}
	order.Kind = replication.Restore
	return db.begin(order, database.restore)
}

// restore is the job Restore. Its server has the recovery settings that the backup tool has left in
// the data directory, and ends as soon as it has reached their target.
func (db database) restore(ctx context.Context, order replication.Order) error {
	arguments, err := db.prepareRestore(ctx, order.Timeline)
	if err != nil {
		return err
	}
	defer db.Dir.EndRecovery() // what it leaves is harmless
	watching, cancel := context.WithCancel(ctx)
	defer cancel()
	go cadence.Poll(watching, func() (bool, error) {
		p := db.Dir.Postmaster()
		return p.Ready && syscall.Kill(p.PID, syscall.SIGINT) == nil, nil
	})
	err = db.run(ctx, "postgres", arguments...)
	if err == nil && !db.Dir.ShutDown() {
		err = errors.New("the server was stopped")
	}
	if reason := lastError(db.toolSaid()); err != nil && ctx.Err() == nil {
		return fmt.Errorf("%s (see %s)", cmp.Or(reason, err.Error()), db.toolOutput())
	}
	return err
}

// prepareRestore writes that server's files, and returns its arguments.
func (db database) prepareRestore(ctx context.Context, usedTimeline uint32) ([]string, error) {
	if err := errors.Join(db.Dir.Claim(db.config.Name), db.checkNoServer()); err != nil {
		return nil, err
	}
	f, err := db.readFormer()
	if err != nil {
		return nil, err
	}
	c, err := db.control(ctx)
	if err != nil {
		return nil, err
	}
	db.config.Own, db.config.Limits = f.flat, c.limits()
	// A backup that needs no archive gets a new timeline too: the archive continues its old one differently.
	command := cmp.Or(conf.Value(f.flat+f.auto, "restore_command"), "false")
	return db.config.RestoreArguments(datadir.SkipUsedTimelines + command),
		errors.Join(db.write(conf.RestoreFile, db.config.RenderRestore()), db.write(conf.HBAFile, "local all all reject\n"), db.Dir.BeginRecovery(usedTimeline))
}

// checkNotRestored keeps a restored backup from starting as a replica, which would discard its
// recovery target, and replay what the administrator meant to undo.
func (db database) checkNotRestored() error {
	if db.Dir.IsBackup() && db.Dir.AwaitsRecovery() {
		return fmt.Errorf("%s holds a restored backup; to make it the database, run 'ha resource stop %s' and 'ha postgres adopt %[2]s %s'; to discard it, run 'ha postgres rebuild %[2]s %[3]s'",
			db.Dir.Path, db.config.Name, db.agent.host.Node)
	}
	return nil
}

// checkReplacement reports why 'ha postgres adopt' could not use this node's data.
func (db database) checkReplacement(ctx context.Context) []cluster.AgentProblem {
	c := db.examine()
	if err := db.checkNoServer(); err != nil {
		return refuse(cluster.AgentProblem{Text: err.Error()})
	} else if c.Data != replication.Present {
		return refuse(cluster.AgentProblem{Text: cmp.Or(c.Problem, "there is no complete database in "+db.Dir.Path), Hint: "restore it there, or set the options version and data"})
	}
	r := remarks(append(db.checkAdoptable(ctx, c), db.checkWALDirectory()...))
	r.add("", "%s holds %s", db.Dir.Path, db.describeData(ctx))
	if f, err := db.readFormer(); err == nil { // the job reports an error
		db.previewReplacedSettings(&r, f)
	}
	if db.Dir.Unadopted() {
		return append(r, db.previewAdoption(ctx)...)
	}
	return r
}

// describeData lets the administrator notice a wrong node, or a missing recovery target.
func (db database) describeData(ctx context.Context) string {
	c, _ := db.control(ctx) // checkAdoptable reports that
	if !db.needsRestore() {
		return "no backup, but a database whose last checkpoint was on " + c["Time of latest checkpoint"]
	}
	f, _ := db.readFormer() // the job reports that
	settings, target := conf.Values(f.flat+f.auto), "the end of the archive"
	for _, suffix := range []string{"", "_lsn", "_name", "_time", "_xid"} {
		target = cmp.Or(settings["recovery_target"+suffix], target)
	}
	if settings["restore_command"] == "" {
		target = "its own end, since it has no restore_command"
	}
	return fmt.Sprintf("a backup of %s, without replication slots; it is recovered to %s", c["Time of latest checkpoint"], target)
}

func (db database) needsRestore() bool { return db.Dir.AwaitsRecovery() || db.Dir.IsBackup() }
