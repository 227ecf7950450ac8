package postgres

import (
	"context"
	"fmt"
	"sync"
	"syscall"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster"
	"linuxha/internal/host/cadence"
)

// How long a primary may wait for others when it shuts down.
const (
	senderGrace   = 200 * time.Millisecond // other programs and laggards can fetch the rest later
	replicaGrace  = 3 * time.Second        // unless its successor gets the shutdown checkpoint, it needs a rewind
	archiverGrace = 10 * time.Second
)

// stop returns when no process of the instance is left.
func (in *instance) stop(ctx context.Context) error {
	defer in.releaseDisks(ctx, in.state().Dir)
	in.cancelJob()
	s := in.state()
	if s.Running && s.Dir.Postmaster().Ready { // the cause may have been removed for this restart
		in.retrySettings()
	}
	in.update(disown) // a stop must work even if the run directory is full
	if err := in.endServer(ctx); err != nil {
		return err
	}
	if s.Dir.Path != "" && !in.diskHangs() && s.Dir.Postmaster().PID == 0 {
		s.Dir.AllowAlterSystem()
		in.releaseIfRemoved(s.Dir)
	}
	return in.agent.states.Remove(in.name)
}

// demote shuts the primary down. The next order starts it as a replica.
func (in *instance) demote(ctx context.Context) error {
	if !in.state().Running || in.hung() {
		return in.shutDown(ctx)
	}
	var isReplica bool
	in.agent.host.WhileServing(in.name, func() { isReplica = in.prepareShutdown(ctx) })
	if isReplica && !in.state().Promoted {
		return nil
	}
	return in.shutDown(ctx)
}

// prepareShutdown writes a primary's dirty pages while clients are still served, so that its shutdown is short.
// That works without it too. It reports whether the server is a replica.
func (in *instance) prepareShutdown(ctx context.Context) (replica bool) {
	early, cancel := part(ctx, 2)
	defer cancel()
	in.ask(early, func(s *session.Session) (err error) {
		if replica, err = s.Holds(early, "select pg_is_in_recovery()"); err != nil || replica {
			return err
		}
		if err := s.Exec(early, "checkpoint"); err != nil {
			return err
		}
		laggards, err := findLaggards(early, s)
		if err == nil {
			err = endConsumersIfAlone(early, s, laggards)
		}
		in.mu.Lock()
		defer in.mu.Unlock()
		in.seen.laggards = laggards
		return err
	})
	return replica
}

// part returns a context that ends when only 1/n of the time of ctx is left.
func part(ctx context.Context, n time.Duration) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}
	return context.WithDeadline(ctx, deadline.Add(-time.Until(deadline)/n))
}

func (in *instance) hung() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.seen.hung
}

// skipCheckpoint has the server ended like one that hangs. A clean shutdown would wait for replicas
// that its gate has cut off.
func (in *instance) skipCheckpoint() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.seen.hung = true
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
	in.endTrial(ctx)
	s := in.state()
	if postmaster := s.Dir.Postmaster(); s.Dir.Path != "" && manages(s.Dir, postmaster) && !in.hung() {
		patience, cancel := part(ctx, 4)
		defer cancel()
		in.mu.Lock()
		laggards := in.seen.laggards
		in.mu.Unlock()
		shutDownFast(patience, s.Dir, postmaster.PID, laggards)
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
// The shutdown checkpoint waits for every WAL sender, so all but those of healthy replicas are ended.
func shutDownFast(ctx context.Context, dir datadir.Dir, pid int, laggards []int) {
	began := time.Now()
	before := dir.ShutDown() // then the server has only just started
	if syscall.Kill(pid, syscall.SIGINT) != nil {
		return
	}
	unwanted := sync.OnceValue(func() []int { return append(dir.SendersExcept(conf.ReplicationRoles), laggards...) })
	var checkpointed time.Time
	cadence.Poll(ctx, func() (bool, error) {
		if checkpointed.IsZero() && !before && dir.ShutDown() {
			checkpointed = time.Now()
		}
		if time.Since(began) > senderGrace {
			endSenders(dir, unwanted())
		}
		if !checkpointed.IsZero() && dir.Archiving() { // its retries take seconds, and the copies keep that WAL
			dir.SignalFailedArchiver(syscall.SIGTERM)
		}
		waited := time.Since(checkpointed)
		return !dir.Runs(pid) || !checkpointed.IsZero() && (waited > archiverGrace || waited > replicaGrace && !dir.Archiving()), nil
	})
}
