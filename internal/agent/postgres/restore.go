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
	"linuxha/internal/replication"
)

// adopt labels data that is to become the database. A restored backup is recovered first.
func (db database) adopt(content datadir.Content, order replication.Order) error {
	if err := db.checkUnlogged(content); err != nil { // the plan may not have reached this node
		return err
	}
	if !db.Dir.AwaitsRecovery() && !db.Dir.IsBackup() {
		return db.label(order.Copy)
	}
	order.Kind = replication.Restore
	return db.begin(order, database.restore)
}

// restore is the job Restore. Its server has the recovery settings that the backup tool has left in
// the data directory, and ends as soon as it has reached their target.
func (db database) restore(ctx context.Context, _ replication.Order) error {
	if err := errors.Join(db.takeOver(), db.checkNoServer()); err != nil {
		return err
	}
	if err := errors.Join(db.Dir.EndStandby(), db.write(conf.RestoreFile, db.config.RenderRestore()), db.write(conf.HBAFile, "local all all reject\n")); err != nil {
		return err
	}
	watching, cancel := context.WithCancel(ctx)
	defer cancel()
	go await(watching, func() (bool, error) {
		p := db.Dir.Postmaster()
		return p.Ready && syscall.Kill(p.PID, syscall.SIGINT) == nil, nil
	})
	err := db.run(ctx, "postgres", db.config.RestoreArguments()...)
	if err == nil && !db.Dir.ShutDown() {
		err = errors.New("the server was stopped")
	}
	if reason := lastError(db.toolSaid()); err != nil && ctx.Err() == nil {
		return fmt.Errorf("%s (see %s)", cmp.Or(reason, err.Error()), db.toolOutput())
	}
	return err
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
	return db.checkAdoptable(ctx, c)
}
