// Package postgres is the built-in agent ha:postgres. It runs one copy of a PostgreSQL database, and
// carries out the orders of package replication. Comments cite that package's rules by number.
//
// Starting the instance starts no server. Only an order does, because only the cluster's record
// tells whether the data is the cluster's own. Every server starts as a replica without a source.
package postgres

import (
	"context"
	"errors"
	"fmt"
	"os/user"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/layout"
	"linuxha/internal/agent/process"
	"linuxha/internal/agent/records"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
)

// The subdirectories of the run directory.
const (
	stateDirectory  = "postgres"        // a record for each started instance, and the output of its job
	serverDirectory = "postgres-server" // the records and logs of the servers
	adminDirectory  = "postgres-admin"  // the logins of 'ha postgres psql'
)

// Agent manages the instances of ha:postgres on this node.
type Agent struct {
	host     plugin.Host
	layout   layout.Host
	user     string // the daemon's
	listen   string // every address, unless tests run several nodes on one host
	oomScore int    // of the postmasters; tests may lack the right to lower one
	removals removals
	states   *records.Store[state]
	servers  *process.Agent

	mu        sync.Mutex
	instances map[string]*instance
}

var _ plugin.Replicator = (*Agent)(nil)

// Open returns the agent of a daemon.
func Open(host plugin.Host) (plugin.Agent, error) {
	a := &Agent{host: host, layout: layout.Host{Root: "/"}, user: "root", listen: "*", oomScore: postmasterOOMScore, instances: map[string]*instance{}}
	if u, err := user.Current(); err == nil {
		a.user = u.Username
	}
	var err error
	a.states, err = records.Open(filepath.Join(host.Run, stateDirectory), func(s *state) error {
		if s.Boot != host.Boot {
			return fmt.Errorf("state of boot %s", s.Boot)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	a.servers, err = process.New(process.Options{Run: filepath.Join(host.Run, serverDirectory), Boot: host.Boot, Notices: a.ended, Log: host.Log})
	if err != nil {
		return nil, err
	}
	return a, nil
}

// ended passes on the end of a server, unless it was wanted.
func (a *Agent) ended(notice event.ResourceNotice) {
	if s, _ := a.states.Get(notice.Name); s.Running {
		a.host.Notify(notice)
	}
}

// Run performs one action.
func (a *Agent) Run(ctx context.Context, op event.Operation) event.Result {
	if op.Timeout > 0 { // the steps of a shutdown share the time
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, op.Timeout+time.Second)
		defer cancel()
	}
	in := a.instance(op.Name)
	if op.Abrupt {
		in.skipCheckpoint()
	}
	switch op.Action {
	case "stop":
		return resultOf(ctx, in.endInTime(ctx, in.stop))
	case "demote":
		return resultOf(ctx, in.endInTime(ctx, in.demote))
	case "monitor":
		return in.monitor(ctx, op)
	case "start", "promote", "reload", "reload-agent", "validate-all":
	default:
		return event.Result{Code: cluster.CodeUnimplemented, Reason: fmt.Sprintf("%s has no action %s", op.Agent, op.Action)}
	}
	if err := in.awaitChanges(ctx); err != nil {
		return resultOf(ctx, err)
	}
	db, err := in.database(ctx, op)
	if errors.As(err, new(invalid)) {
		return event.Result{Code: cluster.CodeNotConfigured, Reason: err.Error()}
	} else if err != nil {
		return event.Result{Code: cluster.CodeNotInstalled, Reason: err.Error()}
	}
	switch op.Action {
	case "start":
		err = db.start(ctx)
	case "promote":
		if op.Promotion == nil {
			return resultOf(ctx, errors.New("only the cluster can promote a replica"))
		}
		err = db.execute(ctx, *op.Promotion)
	case "reload", "reload-agent":
		err = db.reconfigure(ctx)
	}
	return resultOf(ctx, err)
}

func resultOf(ctx context.Context, err error) event.Result {
	if err == nil {
		return event.Result{}
	}
	result := event.Result{Code: cluster.CodeError, Reason: err.Error()}
	if ctx.Err() != nil {
		result.Status = cluster.StatusError
	}
	return result
}

// Inspect reports on this node's copy.
func (a *Agent) Inspect(ctx context.Context, op event.Operation) (replication.Report, error) {
	return a.instance(op.Name).reportInTime(ctx, op, func(ctx context.Context) (replication.Report, error) { return a.inspect(ctx, op) })
}

func (a *Agent) inspect(ctx context.Context, op event.Operation) (replication.Report, error) {
	db, err := a.instance(op.Name).database(ctx, op)
	if err != nil {
		return replication.Report{}, err
	}
	db.audited.note(db)
	report := db.inspect(ctx)
	db.inspectSlots(&report)
	db.inspectCertificate(&report)
	db.inspectTrust(&report)
	db.inspectLimits(&report)
	db.assess(&report)
	db.doChores(&report)
	report.Findings = append(report.Findings, db.findings.all()...)
	return report, nil
}

// Execute carries out an order.
func (a *Agent) Execute(ctx context.Context, op event.Operation, order replication.Order) error {
	return a.instance(op.Name).changeInTime(ctx, op, func(ctx context.Context) error { return a.execute(ctx, op, order) })
}

func (a *Agent) execute(ctx context.Context, op event.Operation, order replication.Order) error {
	db, err := a.instance(op.Name).database(ctx, op)
	if err != nil {
		return err
	}
	if err := db.execute(ctx, order); err != errLater {
		return err
	}
	return nil
}

// Adopt takes over a server whose records were lost.
func (a *Agent) Adopt(l spawn.Left) (bool, error) {
	if len(l.Args) < 3 || l.Args[1] != "-D" {
		return false, nil
	}
	dir, _, err := owner(l.Env["USER"])
	if dir.Path = l.Args[2]; err != nil || !slices.Contains(l.Args, conf.FileArgument(dir.Aside())) {
		return false, nil
	}
	if _, err := a.servers.Adopt(l); err != nil {
		return true, err
	}
	return true, a.states.Put(l.Service, state{Boot: a.host.Boot, Dir: dir, User: l.Env["USER"], Running: true})
}

// Repair rewrites the records that have vanished, and releases the data of removed databases.
func (a *Agent) Repair() (int, error) {
	a.followRemovals()
	states, err := a.states.Repair()
	servers, also := a.servers.Repair()
	return states + servers, errors.Join(err, also)
}

// Close ends the jobs, which the next daemon begins again. Servers, base backups and rewinds keep running.
func (a *Agent) Close() {
	a.mu.Lock()
	instances := a.instances
	a.instances = map[string]*instance{}
	a.mu.Unlock()
	for _, in := range instances {
		in.vitals.changes.cancel()
		in.detachJob()
		in.endChores()
		in.disconnect()
		in.vitals.disks.Release()
	}
	a.servers.Close()
}

// startedIn reports whether an instance other than the named one is started with a data directory.
func (a *Agent) startedIn(path, except string) bool {
	return slices.ContainsFunc(a.states.Names(), func(name string) bool {
		s, _ := a.states.Get(name)
		return name != except && s.Dir.Path == path
	})
}

func (a *Agent) instance(name string) *instance {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.instances[name] == nil {
		s, _ := a.states.Get(name)
		a.instances[name] = &instance{agent: a, name: name, log: a.host.Log.With("resource", name), logReader: make(chan struct{}, 1), trial: s.Trial}
	}
	return a.instances[name]
}
