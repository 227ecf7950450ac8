package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/settings"
)

// How long a primary may wait for others after its shutdown checkpoint.
const (
	replicaGrace  = 200 * time.Millisecond // a replica that is silent can fetch the rest later
	archiverGrace = 10 * time.Second
)

// start marks the instance as started.
func (db database) start(ctx context.Context) error {
	if !db.state().Running || !db.alive(ctx) {
		if err := db.stop(ctx); err != nil {
			return err
		}
		if err := db.agent.states.Put(db.name, state{Boot: db.agent.host.Boot, Dir: db.Dir, User: db.config.User}); err != nil {
			return err
		}
	}
	db.mu.Lock()
	db.rejected = ""
	db.mu.Unlock()
	return db.checkSettings(ctx)
}

// stop returns when no process of the instance is left.
func (in *instance) stop(ctx context.Context) error {
	in.cancelJob()
	in.update(disown) // a stop must work even if the run directory is full
	if err := in.endServer(ctx); err != nil {
		return err
	}
	return in.agent.states.Remove(in.name)
}

// demote shuts the primary down. The next order starts it as a replica.
func (in *instance) demote(ctx context.Context) error {
	if !in.state().Running || in.hung() {
		return in.shutDown(ctx)
	}
	// Dirty pages are written while clients are still served, so that the shutdown is short. It
	// works without that too.
	early, cancel := part(ctx, 2)
	defer cancel()
	replica := false
	in.ask(early, func(s *session.Session) (err error) {
		if replica, err = s.Holds(early, "select pg_is_in_recovery()"); err != nil || replica {
			return err
		}
		return s.Exec(early, "checkpoint")
	})
	if replica && !in.state().Promoted {
		return nil
	}
	return in.shutDown(ctx)
}

// part returns a context that ends when only 1/n of the time of ctx is left.
func part(ctx context.Context, n time.Duration) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}
	return context.WithDeadline(ctx, deadline.Add(-time.Until(deadline)/n))
}

// launch starts a server as a replica (rule 1), and does not wait for its recovery.
func (db database) launch(ctx context.Context, replica conf.Replication) error {
	if err := db.spawn(ctx, replica); err != nil {
		return err
	}
	return db.expect()
}

// expect makes the end of a new server a failure.
func (in *instance) expect() error {
	return in.update(func(s *state) { s.Launches, s.Running = s.Launches+1, true })
}

func (db database) spawn(ctx context.Context, replica conf.Replication) error {
	if err := db.shutDown(ctx); err != nil {
		return err
	}
	if err := db.checkNoServer(); err != nil {
		return err
	}
	if err := db.Dir.Claim(db.config.Name); err != nil {
		return err
	}
	if err := db.update(func(s *state) { s.Dir = db.Dir }); err != nil {
		return err
	}
	for _, debian := range db.agent.layout.Debian() {
		if debian.Data == db.Dir.Path {
			if err := db.Dir.Import(debian.Config, conf.Portable); err != nil {
				return fmt.Errorf("import the configuration from %s: %w", debian.Config, err)
			}
		}
	}
	if db.config.Settings["unix_socket_directories"] == "" {
		if err := db.Dir.MakeDirectory(conf.SocketDirectory, 0o755); err != nil {
			return err
		}
	}
	if err := errors.Join(db.writeSettings(ctx), db.writeReplication(replica), db.Dir.PrepareStart()); err != nil {
		return err
	}
	if _, err := db.upkeep(); err != nil {
		return err
	}
	op := db.process("start", settings.Quote(append([]string{db.Program("postgres")}, db.config.Arguments()...)...))
	if db.account.Credential != nil {
		op.Params = append(op.Params, cluster.NVPair{Name: "user", Value: db.config.User})
	}
	if result := db.agent.servers.Run(ctx, op); result.Code != cluster.CodeOK {
		return fmt.Errorf("start the server: %s: %s", result.Reason, result.Output)
	}
	return nil
}

// process returns an operation of the agent that supervises the server. That agent signals every
// remaining process. To a backend SIGINT would be a cancellation, which acknowledges a commit that no
// replica has confirmed (rule 10).
func (in *instance) process(action, command string) event.Operation {
	return event.Operation{Name: in.name, Action: action, Params: []cluster.NVPair{
		{Name: "command", Value: command},
		{Name: "stop_signal", Value: "QUIT"}, {Name: "stop_timeout", Value: "1s"},
	}}
}

func (in *instance) probe(ctx context.Context) event.Result {
	return in.agent.servers.Run(ctx, in.process("monitor", "postgres"))
}

func (in *instance) alive(ctx context.Context) bool {
	return in.probe(ctx).Code != cluster.CodeNotRunning
}

func (in *instance) hung() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.seen.hung
}

// disown makes the end of the server no failure.
func disown(s *state) { s.Running, s.role = false, role{} }

// shutDown leaves the instance started, and without a server.
func (in *instance) shutDown(ctx context.Context) error {
	if err := in.update(disown); err == errStopped {
		return in.endServer(ctx)
	} else if err != nil {
		return err
	}
	if err := in.endServer(ctx); err != nil {
		return err
	}
	return in.update(func(s *state) { s.Promoted = false })
}

// endServer ends the server, cleanly if it responds in time, and all processes that have outlived it.
func (in *instance) endServer(ctx context.Context) error {
	in.disconnect()
	s := in.state()
	if postmaster := s.Dir.Postmaster(); s.Dir.Path != "" && manages(s.Dir, postmaster) && !in.hung() {
		patience, cancel := part(ctx, 4)
		defer cancel()
		shutDownFast(patience, s.Dir, postmaster.PID)
	}
	if result := in.agent.servers.Run(ctx, in.process("stop", "postgres")); result.Code != cluster.CodeOK {
		return fmt.Errorf("stop the server: %s", result.Reason)
	}
	if err := in.endTool(); err != nil {
		return err
	}
	in.mu.Lock()
	in.seen = observations{}
	in.mu.Unlock()
	return nil
}

// shutDownFast asks for a fast shutdown, and returns when the server has ended or should be made to.
func shutDownFast(ctx context.Context, dir datadir.Dir, pid int) {
	before := dir.ShutDown() // then the server has only just started
	if syscall.Kill(pid, syscall.SIGINT) != nil {
		return
	}
	var checkpointed time.Time
	await(ctx, func() (bool, error) {
		if checkpointed.IsZero() && !before && dir.ShutDown() {
			checkpointed = time.Now()
		}
		waited := time.Since(checkpointed)
		return !dir.Runs(pid) || !checkpointed.IsZero() && (waited > archiverGrace || waited > replicaGrace && !dir.Archiving()), nil
	})
}

// manages reports whether the cluster has started a postmaster.
func manages(dir datadir.Dir, p datadir.Postmaster) bool {
	return p.PID != 0 && slices.Contains(p.Arguments(), conf.FileArgument(dir.Aside()))
}

// checkNoServer fails if any server runs in the data directory.
func (db database) checkNoServer() error {
	if p := db.Dir.Postmaster(); p.PID != 0 {
		return fmt.Errorf("a server that the cluster did not start is running in %s (process %d); stop it", db.Dir.Path, p.PID)
	}
	return nil
}
