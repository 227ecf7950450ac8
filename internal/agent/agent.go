// Package agent runs the agents of resources and fence devices on this node.
//
// The Runner records each operation in the run directory before anything of it
// starts, so that a restarted daemon knows what was in flight. Programs run in
// sessions of their own and outlive the daemon; what a resource consists of
// (services, processes, addresses) outlives agents and daemon alike.
package agent

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/records"
	"linuxha/internal/agent/said"
	"linuxha/internal/agent/storage"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
	"linuxha/internal/policy/traffic"
	"linuxha/internal/view/redact"
)

// Options configure a Runner. Only Node, Run, Results and Fenced are required.
type Options struct {
	Node string // this node's name
	// Run is the directory of records. It should be emptied at boot; records of
	// other boots are dropped.
	Run  string
	Boot string // this boot's id; "" asks the kernel
	// Restarted: another daemon ran in this boot, so its records have to be there.
	Restarted bool
	// Links are this node's addresses on the cluster links.
	Links []string

	OCFRoot string // "" is /usr/lib/ocf
	InitDir string // of LSB scripts; "" is /etc/init.d
	// FencePath are the directories that are searched for fence agents; nil is
	// /usr/sbin, /usr/bin, /sbin, /bin and those of $PATH.
	FencePath []string
	// Tools is the directory of the commands by which agents talk to the cluster; "": none.
	Tools string
	// Program is this binary, for agents that run it again; "" is the one running.
	Program string
	// ResourceTemp is the directory that OCF agents keep their state in (HA_RSCTMP);
	// it is made if missing. "" is /run/resource-agents.
	ResourceTemp string
	// MountBaselines is a directory that outlasts a boot, for what is known of mount points; "": none.
	MountBaselines string

	// The functions are called from any goroutine and must not block for long.
	Results   func(event.Result)           // once for each Run, and each of Orphans
	Fenced    func(event.FenceCalled)      // once for each Fence
	Inspected func(event.ReplicaInspected) // once for each Replicate

	Daemon plugin.Node       // nil outside a daemon
	Checks *check.Supervisor // nil: no health checks are run

	// These are passed on in plugin.Host, and may be nil.
	Health      func(id string) plugin.Health
	Compare     func(id, address string) traffic.Judgement
	Restarting  func() bool
	GatewayLost func(id string) (lost, holderOnly bool)
	Secrets     func(purpose string) [][32]byte
	Granted     func(event.Operation) bool

	// HoldFiles keeps the files of a resource complete during its start; may be nil.
	HoldFiles func(ctx context.Context, resource string) (release func(), err error)

	Log *slog.Logger // nil is slog.Default(); it never gets values of parameters
}

// Runner runs operations and fence calls. Its methods may be called from any
// goroutine.
type Runner struct {
	o         Options
	host      plugin.Host            // without the active operations, which only openBuiltins needs
	records   *records.Store[record] // of what is in flight
	active    *records.Store[record] // of what is active, by resource
	lost      bool                   // what a former daemon of this boot had recorded is gone
	orphans   []event.Operation
	builtins  map[cluster.Agent]plugin.Agent
	systemd   *systemd.Agent
	timers    *timerReporter
	storage   *storage.Inspector
	metadata  metadataCache
	validated sync.Map      // of verdict, by resource
	learnt    atomic.Uint64 // revision of the configuration whose agents are known

	missingAgents sync.Map // why, by the name of an active resource
	preparations  *preparations

	mu        sync.Mutex
	working   sync.WaitGroup // operations and fence calls, up to their report
	closed    bool
	closing   chan struct{}                      // closed with closed
	running   map[string]context.CancelCauseFunc // by operation id
	fences    map[string]event.FenceCall         // the fence calls among them
	announced map[string]time.Time               // when an address was last announced first, by resource
}

// defaultTimeout of an operation that has none, as Pacemaker's.
const defaultTimeout = 20 * time.Second

var (
	errCancelled = errors.New("cancelled")
	errTimeout   = errors.New("timed out")
	errClosed    = plugin.ErrDaemonStops
)

// New returns a Runner that has taken over what a previous daemon of this boot
// left in flight: see Orphans.
func New(o Options) (*Runner, error) {
	if err := o.complete(); err != nil {
		return nil, fmt.Errorf("prepare to run agents: %w", err)
	}
	r := &Runner{o: o, running: make(map[string]context.CancelCauseFunc), fences: make(map[string]event.FenceCall), announced: make(map[string]time.Time), closing: make(chan struct{})}
	r.preparations = newPreparations()
	gone := o.Restarted && Gone(o.Run)
	if err := r.open(gone); err != nil {
		r.Close()
		return nil, fmt.Errorf("prepare to run agents: %w", err)
	}
	if gone {
		if err := r.findLeft(); err != nil {
			r.Close()
			return nil, fmt.Errorf("find unrecorded processes: %w", err)
		}
	}
	if err := r.adopt(); err != nil {
		r.Close()
		return nil, fmt.Errorf("resume pending operations: %w", err)
	}
	r.working.Go(r.watchRecords)
	return r, nil
}

// open opens the records, and the agents that are built in.
func (r *Runner) open(gone bool) (err error) {
	o := &r.o
	if err := r.noteLoss(gone); err != nil {
		return err
	}
	if r.records, err = openRecords(filepath.Join(o.Run, "operations"), o.Boot); err != nil {
		return err
	}
	if err := r.sweepOutputs(); err != nil {
		return err
	}
	if r.active, err = openRecords(filepath.Join(o.Run, "active"), o.Boot); err != nil {
		return err
	}
	r.host = r.newHost()
	r.systemd = systemd.New(systemd.Options{
		Notices:    r.host.MonitorNow,
		Changed:    r.host.NoteFinding,
		Granted:    o.Granted,
		IsResource: r.ConfiguresUnit,

		LastTimerRuns: func(id string) cluster.TimerRuns { return cluster.LastTimerRuns(r.host.State(), id) },
	})
	r.timers = &timerReporter{daemon: r.host.Daemon, systemd: r.systemd}
	if o.Checks != nil {
		o.Checks.FollowUpgrades(r.upgrading)
	}
	r.storage = r.newInspector()
	return r.openBuiltins()
}

// forget removes the record of an operation that was reported.
func (r *Runner) forget(id string) {
	if err := r.records.Remove(id); err != nil {
		r.o.Log.Error("a restarted daemon would treat a completed operation as pending", "operation", id, "error", err)
	}
}

// complete fills in defaults.
func (o *Options) complete() error {
	if o.Node == "" || o.Run == "" || o.Results == nil || o.Fenced == nil {
		return errors.New("node, run directory and the functions for results are required")
	}
	if o.Boot == "" {
		boot, err := spawn.BootID()
		if err != nil {
			return err
		}
		o.Boot = boot
	}
	if o.Program == "" {
		program, err := os.Executable()
		if err != nil {
			return err
		}
		o.Program = program
	}
	o.places()
	if o.Health == nil {
		o.Health = func(string) plugin.Health { return plugin.Absent }
	}
	if o.Compare == nil {
		o.Compare = func(string, string) traffic.Judgement { return traffic.Judgement{} }
	}
	if o.Restarting == nil {
		o.Restarting = func() bool { return false }
	}
	if o.GatewayLost == nil {
		o.GatewayLost = func(string) (bool, bool) { return false, false }
	}
	if o.Log == nil {
		o.Log = slog.Default()
	}
	return nil
}

// places fills in where agents are.
func (o *Options) places() {
	defaults(&o.OCFRoot, "/usr/lib/ocf")
	defaults(&o.InitDir, "/etc/init.d")
	defaults(&o.ResourceTemp, "/run/resource-agents")
	if o.FencePath == nil {
		for _, dir := range append([]string{"/usr/sbin", "/usr/bin", "/sbin", "/bin"}, filepath.SplitList(os.Getenv("PATH"))...) {
			if !slices.Contains(o.FencePath, dir) {
				o.FencePath = append(o.FencePath, dir)
			}
		}
	}
}

func defaults(option *string, value string) {
	if *option == "" {
		*option = value
	}
}

// Run starts op and returns; its Result comes later. The record is on file
// before anything starts.
func (r *Runner) Run(op event.Operation) {
	op = r.asStarted(op)
	least, byUnit := r.timeoutOf(op)
	op.Timeout = least
	limit, perform := r.performerOf(op, byUnit, least)
	if mounts := r.mountsLeavingWith(op); mounts != nil {
		limit, perform = limit+syncTime, r.afterSync(mounts, limit, perform)
	}
	ctx, ok := r.begin(op.ID, limit)
	if !ok {
		return
	}
	if op.Action == "reload" && op.Agent.Class == "ocf" {
		op.Action = "reload-agent" // their "reload" is that of the service
	}
	started := time.Now()
	record := r.inFlight(op)
	if err := errors.Join(r.noteActive(op), r.records.Put(op.ID, *record)); err != nil {
		r.end(op, started, notRun(fmt.Errorf("not started: %w", err)))
		return
	}
	go func() {
		result := perform(ctx, op, record)
		if op.Action == "stop" || op.Action == "demote" {
			started = started.Add(r.preparations.takeTime(op.Name))
		}
		r.end(op, started, result)
	}()
}

// begin returns the context of an operation, or false if it must not run.
func (r *Runner) begin(id string, timeout time.Duration) (context.Context, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil, false
	}
	if _, double := r.running[id]; double {
		r.o.Log.Error("an operation's id was used twice; the second one is refused", "operation", id)
		return nil, false
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	if timeout > 0 {
		timer := time.AfterFunc(timeout, func() { cancel(errTimeout) })
		context.AfterFunc(ctx, func() { timer.Stop() })
	}
	r.running[id] = cancel
	r.working.Add(1)
	return ctx, true
}

// end reports a result and forgets the operation, unless the daemon stops: then
// the record remains, and the next daemon finds the orphan.
func (r *Runner) end(op event.Operation, started time.Time, result event.Result) {
	defer r.working.Done()
	r.mu.Lock()
	cancel := r.running[op.ID]
	delete(r.running, op.ID)
	closed := r.closed
	if at, ok := r.announced[op.Name]; ok && op.Action == "start" {
		result.Announced = max(at.Sub(started), 0)
		delete(r.announced, op.Name)
	}
	r.mu.Unlock()
	cancel(nil)
	if closed {
		return
	}
	result.ID, result.Started, result.Duration = op.ID, started, time.Since(started)
	level := slog.LevelInfo
	if op.Action == "monitor" { // they would drown all else
		level = slog.LevelDebug
	}
	r.o.Log.Log(context.Background(), level, "operation ended", "resource", op.Name, "action", op.Action, "code", result.Code, "status", result.Status, "took", result.Duration)
	r.noteResult(op, result)
	if showsParameters(op, result) {
		result.ForceRestart, result.RestartDigest = r.restarts(op)
	}
	r.o.Results(result)
	r.forget(op.ID)
}

// noteAnnounced keeps when an address was announced until its start has ended.
func (r *Runner) noteAnnounced(resource string, at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.announced[resource] = at
}

// AnnounceAgain has the built-in agents repeat where their resources are.
func (r *Runner) AnnounceAgain() {
	for _, a := range r.builtins {
		if announcer, ok := a.(plugin.Announcer); ok {
			announcer.AnnounceAgain()
		}
	}
}

// closePatience bounds how long Close waits for what is just ending.
const closePatience = 10 * time.Second

// Cancel ends an operation: its programs are killed. The Result still comes.
func (r *Runner) Cancel(id string) {
	r.mu.Lock()
	cancel := r.running[id]
	r.mu.Unlock()
	if cancel != nil {
		cancel(errCancelled)
	}
}

// Orphans are the operations that were in flight when the previous daemon ended.
// This one completes them, and reports their Results.
func (r *Runner) Orphans() []event.Operation { return slices.Clone(r.orphans) }

// Close ends all watching. Services, processes and addresses stay as they are;
// programs in flight go on as orphans, and no result is reported any more.
func (r *Runner) Close() {
	r.mu.Lock()
	if !r.closed {
		close(r.closing)
	}
	r.closed = true
	for _, cancel := range r.running {
		cancel(errClosed)
	}
	r.mu.Unlock()
	ended := make(chan struct{})
	go func() {
		r.working.Wait()
		close(ended)
	}()
	select {
	case <-ended:
	case <-time.After(closePatience):
		r.o.Log.Error("some agents have not exited; the next daemon takes over their operations")
	}
	for _, a := range r.builtins {
		a.Close()
	}
	if r.storage != nil {
		r.storage.Close()
	}
	if r.systemd != nil {
		r.systemd.Close()
	}
}

// perform runs op by its agent's class.
func (r *Runner) perform(ctx context.Context, op event.Operation, record *record) event.Result {
	params, err := plugin.ResolveParams(op)
	if err != nil {
		return event.Result{Code: cluster.CodeNotInstalled, Status: cluster.StatusNoSecrets, Reason: err.Error()}
	}
	secrets := said.Secrets(op.Params, params)
	op.Params = params
	var result event.Result
	if r.o.Checks == nil || record.Test {
		result = r.carryOutWithFiles(ctx, op, record)
	} else {
		result = r.carryOutChecked(ctx, op, record)
	}
	// Secrets go first: what is cut out of a text could hold a half of one.
	reason, output := redact.Values(secrets, said.Plain(result.Reason)), redact.Values(secrets, said.Plain(result.Output))
	if result.Reason = said.Why(reason, ""); explains(op, result) && !record.Test {
		result.Reason = said.Why(reason, output)
	}
	if result.Output = output; !record.Test {
		result.Output = cut(output, maxOutput)
	}
	return result
}

// explains tells whether what was printed says why something is not as it should be.
func explains(op event.Operation, result event.Result) bool {
	if result.Status != cluster.StatusDone {
		return true
	}
	switch result.Code {
	case cluster.CodeOK, cluster.CodePromoted:
		return false
	case cluster.CodeNotRunning:
		return op.Interval > 0 // a probe asks just that
	}
	return true
}

// carryOut runs op, whose parameters are resolved.
func (r *Runner) carryOut(ctx context.Context, op event.Operation, record *record) event.Result {
	switch op.Agent.Class {
	case "ocf":
		return r.runOCF(ctx, op, record)
	case "lsb":
		return r.runLSB(ctx, op, record)
	case "systemd":
		return r.runUnit(ctx, op)
	case "service":
		if r.isUnit(ctx, op.Agent) {
			return r.runUnit(ctx, op)
		}
		return r.runLSB(ctx, op, record)
	case "stonith":
		return r.runDevice(ctx, op, record)
	}
	if a := r.builtins[op.Agent]; a != nil {
		return closedBy(ctx, a.Run(ctx, op))
	}
	return notInstalled(fmt.Errorf("there is no agent %s", op.Agent))
}

// closedBy gives a result that was cut short the status of what cut it.
func closedBy(ctx context.Context, result event.Result) event.Result {
	if result.Status != cluster.StatusError {
		return result
	}
	switch context.Cause(ctx) {
	case errCancelled:
		result.Status = cluster.StatusCancelled
	case errTimeout:
		result.Status = cluster.StatusTimeout
	}
	return result
}

func notInstalled(err error) event.Result {
	return event.Result{Code: cluster.CodeNotInstalled, Status: cluster.StatusNotInstalled, Reason: err.Error()}
}
