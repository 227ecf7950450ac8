package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/postgres/archive"
	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/event"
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
	return db.accept(ctx)
}

// launch starts a server as a replica (R1), and does not wait for its recovery.
func (db database) launch(ctx context.Context, replica conf.Replication) error {
	db.launching.Lock()
	defer db.launching.Unlock()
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
	if err := db.makeRoom(ctx); err != nil {
		db.log.Warn("cannot remove WAL from the full disk", "error", err)
	}
	params, fallback := db.startable()
	if err := errors.Join(db.takeOver(), db.update(func(s *state) { s.Dir, s.Environment = db.Dir, digestOf(params.Environment) })); err != nil {
		return err
	}
	archive.Hold(db.Dir)
	if dirs := params.Settings["unix_socket_directories"]; dirs == "" || strings.Contains(dirs, conf.SocketDirectory) {
		if err := db.Dir.MakeDirectory(conf.SocketDirectory, 0o755); err != nil {
			return err
		}
	}
	if err := errors.Join(db.writeSettings(ctx, params), db.writeReplication(replica), db.Dir.PrepareStart()); err != nil {
		return err
	}
	if _, err := db.upkeep(); err != nil {
		return err
	}
	op := db.process("start", settings.Quote(append([]string{db.Program("postgres")}, db.config.Arguments()...)...))
	if db.account.Credential != nil {
		op.Params = append(op.Params, cluster.NVPair{Name: "user", Value: db.config.User})
	}
	op.Params = append(op.Params, cluster.NVPair{Name: "environment", Value: settings.Quote(withOOMReset(params.Environment)...)})
	labelLog(db.agent.servers.Log(db.name).Path)
	result := db.agent.servers.Run(ctx, op)
	db.beginTrial(params, fallback)
	if result.Code != cluster.CodeOK {
		db.judgeTrial(result)
		return fmt.Errorf("start the server: %s: %s", result.Reason, whyEnded(result))
	}
	db.protectPostmaster()
	return nil
}

// process returns an operation of the agent that supervises the server. That agent signals every
// remaining process. To a backend SIGINT would be a cancellation, which acknowledges a commit that no
// replica has confirmed (R10).
func (in *instance) process(action, command string) event.Operation {
	return event.Operation{Name: in.name, Action: action, Params: []cluster.NVPair{
		{Name: "command", Value: command},
		{Name: "stop_signal", Value: "QUIT"}, {Name: "stop_timeout", Value: "1s"},
	}}
}

func (in *instance) probe(ctx context.Context) event.Result {
	op := in.process("monitor", "postgres")
	op.Interval = time.Second // a recurring monitor asks for the postmaster alone, not for what it has left
	return in.agent.servers.Run(ctx, op)
}

func (in *instance) alive(ctx context.Context) bool {
	return in.probe(ctx).Code != cluster.CodeNotRunning
}

// manages reports whether the cluster has started a postmaster.
func manages(dir datadir.Dir, p datadir.Postmaster) bool {
	return p.PID != 0 && slices.Contains(p.Arguments(), conf.FileArgument(dir.Aside()))
}

// checkNoServer fails if any server runs in the data directory.
func (db database) checkNoServer() error {
	if p := db.Dir.Postmaster(); p.PID != 0 {
		return fmt.Errorf("a server that the cluster did not start is running in %s (%s); stop it", db.Dir.Path, p.Describe())
	}
	return nil
}
