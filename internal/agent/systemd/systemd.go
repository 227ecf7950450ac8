// Package systemd runs operations on systemd units, over D-Bus, and notices when
// a unit changes by itself.
package systemd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// Options connect an Agent to the daemon.
type Options struct {
	Notices    func(event.ResourceNotice) // has a resource monitored at once
	Changed    func()                     // Upgrading may have changed; it must not block
	Granted    func(event.Operation) bool // whether this node may start the instance again in place; may be nil
	IsResource func(unit string) bool     // whether the configuration names a unit; may be nil

	// LastTimerRuns returns when the timers of a resource have last run on any node. It may be nil.
	LastTimerRuns func(resource string) cluster.TimerRuns
}

// Agent runs the operations of class systemd. It connects when it is first needed.
type Agent struct {
	o Options

	life context.Context // of all connections
	end  context.CancelFunc

	connecting chan struct{} // a lock on conn that can be waited for with a timeout
	conn       *dbus.Conn

	dropInsUnread bool // systemd has not been reloaded since Guard changed a guard or another drop-in

	mu         sync.Mutex           // guards the fields below, and the markers
	watched    map[string]string    // resource by unit
	endedByJob map[string]bool      // of the watched units that are down
	lifted     map[string]bool      // Use.Lifted, by unit
	upgrades   map[string]upgrade   // the latest of each resource
	reloads    map[string]ownReload // the latest of each unit

	withoutProcess map[string]bool     // by resource; mu guards it too
	timers         map[string][]string // the timer units of each resource; mu guards it too
}

// New returns the agent. One that runs no operations needs no options.
func New(o Options) *Agent {
	a := &Agent{
		o: o, connecting: make(chan struct{}, 1),
		watched: map[string]string{}, endedByJob: map[string]bool{}, lifted: map[string]bool{}, upgrades: map[string]upgrade{},
		withoutProcess: map[string]bool{},
		timers:         map[string][]string{},
		reloads:        map[string]ownReload{},
	}
	a.life, a.end = context.WithCancel(context.Background())
	return a
}

// Close ends watching.
func (a *Agent) Close() { a.end() }

// follow tells of units that went down by themselves.
func (a *Agent) follow(conn *dbus.Conn, updates <-chan *dbus.PropertiesUpdate, problems <-chan error) {
	check := time.NewTicker(time.Second)
	defer check.Stop()
	for {
		select {
		case u := <-updates:
			state, ok := u.Changed["ActiveState"].Value().(string)
			if !ok {
				continue
			}
			if resource := a.noteState(u.UnitName, state, isJob(u.Changed["Job"].Value())); resource != "" && down(state) {
				a.o.Notices(event.ResourceNotice{Name: resource, Reason: fmt.Sprintf("unit %s is %s", u.UnitName, state)})
			}
		case <-problems:
		case <-check.C:
			if !conn.Connected() {
				a.noticeAll()
				return
			}
		case <-a.life.Done():
			return
		}
	}
}

// noteState keeps how a watched unit has begun to go down, which systemd forgets. It returns its resource.
func (a *Agent) noteState(unit, state string, hasJob bool) (resource string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	resource = a.watched[unit]
	if _, wasDown := a.endedByJob[unit]; resource == "" || !down(state) {
		delete(a.endedByJob, unit)
	} else if !wasDown {
		a.endedByJob[unit] = hasJob
	}
	return resource
}

// noticeAll has every unit monitored after the connection was lost. That finds failures whose
// signal was missed, and connects again.
func (a *Agent) noticeAll() {
	a.mu.Lock()
	resources := slices.Collect(maps.Values(a.watched))
	a.mu.Unlock()
	for _, resource := range resources {
		a.o.Notices(event.ResourceNotice{Name: resource, Reason: "the connection to systemd was lost"})
	}
}

func down(state string) bool {
	return state == "inactive" || state == "failed" || state == "deactivating"
}

// Unit completes a unit's name.
func Unit(name string) string {
	for _, suffix := range []string{".service", ".socket", ".mount", ".timer", ".path", ".target", ".device", ".automount", ".swap", ".slice", ".scope"} {
		if strings.HasSuffix(name, suffix) {
			return name
		}
	}
	return name + ".service"
}

// isUnitName follows systemd.unit(5). A template without an instance is no unit.
var isUnitName = regexp.MustCompile(`^[\w:\\-][\w:.\\-]*(@[\w:.@\\-]+)?\.[a-z]+$`).MatchString

// Run performs one operation. Of its Result, the identity and times are the caller's.
func (a *Agent) Run(ctx context.Context, op event.Operation) event.Result {
	unit := Unit(op.Agent.Type)
	if !isUnitName(unit) {
		return notInstalled(fmt.Errorf("%q is not a valid unit name", unit))
	}
	switch op.Action {
	case "start":
		return a.start(ctx, op, unit)
	case "stop":
		return a.stop(ctx, op, unit)
	case "monitor":
		return a.monitor(ctx, op, unit)
	case "reload", "reload-agent":
		return a.job(ctx, "reload", unit, queueReload)
	}
	return event.Result{Code: cluster.CodeUnimplemented, Reason: "systemd units have no action " + op.Action}
}

func (a *Agent) start(ctx context.Context, op event.Operation, unit string) event.Result {
	s, err := a.withParts(ctx, unit)
	if err != nil {
		return failed(err)
	}
	if state := s[0].text("LoadState"); state != "loaded" {
		return notInstalled(fmt.Errorf("unit %s is %s", unit, state))
	}
	reclaim(unit)
	s.forgetStopEvidence()
	if err := a.hold(unit); err != nil {
		return failed(err)
	}
	if _, err := a.writeDropIn(unit); err != nil {
		return failed(err)
	}
	a.noteTimers(op.Resource, s)
	if err := a.restoreTimerRuns(op.Resource); err != nil {
		return failed(err)
	}
	if err := a.prepareStart(ctx, s); err != nil {
		return failed(err)
	}
	result := a.job(ctx, "start", unit, (*dbus.Conn).StartUnitContext)
	if result.Code != cluster.CodeOK {
		after, _ := a.withParts(ctx, unit) // Without it, the start commands count as executed.
		after.noteHarmlessFailures()
	}
	// The reload comes after the start, so that it does not lengthen a failover.
	if err := a.loadDropIns(ctx); err != nil && result.Code == cluster.CodeOK {
		return failed(err)
	}
	if result.Code != cluster.CodeOK {
		return result
	}
	if len(s) > 1 || s[0].remainsAfterExit() {
		if s, err = a.settled(ctx, unit); err != nil {
			return failed(err)
		}
		s.noteStopEvidence(unlimited)
	}
	if len(s) > 1 && s.hasFailed() { // a wrapper's job succeeds even if those of its parts fail
		return event.Result{Code: cluster.CodeError, Reason: s.fault()}
	}
	s.noteRunningParts()
	a.watch(op.Name, s)
	return result
}

// prepareStart queues the triggers that have stopped with a service: a socket cannot start after it.
func (a *Agent) prepareStart(ctx context.Context, s service) error {
	triggers, err := a.triggersOf(ctx, s)
	if err != nil {
		return err
	}
	triggers = slices.DeleteFunc(triggers, func(m member) bool {
		belongsHere := isHeld(m.name) || m.isWanted() && !a.isResource(m)
		return m.runs() || !belongsHere
	})
	// The cluster paces its own attempts, and systemd's start limit would refuse the one after a repair.
	for _, m := range slices.Concat(triggers, s) {
		a.resetFailed(ctx, m.name)
	}
	for _, m := range triggers {
		if _, err := call(ctx, a, func(conn *dbus.Conn) (int, error) { return conn.StartUnitContext(ctx, m.name, "replace", nil) }); err != nil {
			return fmt.Errorf("start %s: %w", m.name, err)
		}
	}
	return nil
}

// resetFailed clears a unit's start limit. If that fails, the start reports it.
func (a *Agent) resetFailed(ctx context.Context, unit string) {
	_, _ = call(ctx, a, func(conn *dbus.Conn) (any, error) { return nil, conn.ResetFailedUnitContext(ctx, unit) })
}

func (a *Agent) stop(ctx context.Context, op event.Operation, unit string) event.Result {
	a.watch(op.Name, nil)
	a.noteProcesses(op.Resource, nil)
	a.endUpgrade(op.Resource, unit)
	s, err := a.withParts(ctx, unit)
	if err != nil {
		return failed(err)
	}
	a.noteTimers(op.Resource, s)
	s.forgetParts()
	s.noteStopEvidence(0)
	s.noteHarmlessFailures()
	// The drop-in goes first: at a shutdown, a unit that has it could not stop until the
	// daemon has ended, which waits for the unit.
	if err := errors.Join(a.unhold(unit), a.removeDropIn(ctx, unit)); err != nil {
		return failed(err)
	}
	family, err := a.family(ctx, s)
	if err != nil {
		return failed(err)
	}
	defer a.withdrawRuns(ctx, a.timersInRun(ctx, family))
	for _, m := range family {
		if result := a.stopUnit(ctx, m); result.Code != cluster.CodeOK {
			return result
		}
	}
	for _, m := range s {
		switch {
		case m.skipsStopCommands(), m.hasEmptyStart(), m.isHalfStarted():
			err = a.undoFailedStart(ctx, m)
		case m.hasUnprovenStop():
			err = a.repeatStopCommands(ctx, m)
		}
		if err != nil {
			return failed(err)
		}
	}
	return a.confirmStop(ctx, s)
}

// stopUnit stops one unit of a family, and waits for the end of its processes.
func (a *Agent) stopUnit(ctx context.Context, m member) event.Result {
	if m.text("LoadState") == "not-found" && m.stopped() {
		return event.Result{}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go a.unblockStop(ctx, m.name)
	if result := a.job(ctx, "stop", m.name, (*dbus.Conn).StopUnitContext); result.Code != cluster.CodeOK {
		// systemd refuses the job for a relative that may only stop with its unit, and has.
		if state, err := a.settledState(ctx, m.name); err != nil || state != "inactive" {
			return result
		}
	}
	if strings.HasSuffix(m.name, ".service") { // a mount's cgroup may keep a helper that other mounts share
		if err := a.awaitProcesses(ctx, m); err != nil {
			return failed(err)
		}
	}
	return event.Result{}
}

func (a *Agent) monitor(ctx context.Context, op event.Operation, unit string) event.Result {
	s, err := a.withParts(ctx, unit)
	if err == nil && s.hasFailed() {
		if a.restsWithItsService(ctx, s) || a.awaitsUpgrade(ctx, op, s) {
			return event.Result{}
		}
		// A probe does not wait for a queued start, which at boot may itself wait for the cluster.
		probesStoppedUnit := op.Interval == 0 && s[0].stopped() && !s.partlyRuns()
		if !probesStoppedUnit {
			s, err = a.settled(ctx, unit)
		}
	}
	if err == nil && s.hasFailed() && a.completeReload(ctx, op, s) {
		s, err = a.settled(ctx, unit)
	}
	if err != nil {
		return failed(err)
	}
	a.noteTimers(op.Resource, s)
	a.endUpgrade(op.Resource, unit)
	pending := s.pendingStop()
	if !s.hasFailed() && pending == "" {
		return a.foundRunning(ctx, op, s)
	}
	a.watch(op.Name, nil)
	if why := cmp.Or(s.unprovenStop(), s.mayRunInPart(), pending); why != "" {
		return event.Result{Code: cluster.CodeError, Reason: why}
	}
	if op.Interval == 0 && !s.partlyRuns() { // no stop follows such a probe
		if err := a.unhold(unit); err != nil {
			return failed(err)
		}
	}
	switch {
	case s.partlyRuns():
		return event.Result{Code: cluster.CodeError, Reason: s.fault()}
	case s[0].text("LoadState") == "not-found" && op.Interval == 0:
		return notInstalled(fmt.Errorf("unit %s is not-found", unit))
	}
	return event.Result{Code: cluster.CodeNotRunning, Reason: s.fault()}
}

// foundRunning completes a monitor of a service that runs.
func (a *Agent) foundRunning(ctx context.Context, op event.Operation, s service) event.Result {
	unit := s[0].name
	// An error in these two steps is no failure of the service, so the next monitor just tries again.
	_ = a.hold(unit)
	isManaged := op.Interval > 0 && !slices.Contains(op.Meta, unmanaged)
	if isManaged || hasDropIn(unit) {
		_ = a.ensureDropIn(ctx, s[0])
	}
	a.watch(op.Name, s)
	a.noteProcesses(op.Resource, s)
	s.noteRunningParts()
	s.noteStopEvidence(cmp.Or(op.Interval, unlimited)) // The first recurring monitor directly follows the start.
	if fault := s.fault(); fault != "" {
		return event.Result{Code: cluster.CodeDegraded, Reason: fault + "; start or disable it"}
	}
	return event.Result{}
}

// settledState returns the state of a unit once it is either up or down.
func (a *Agent) settledState(ctx context.Context, unit string) (string, error) {
	for {
		state, err := a.property(ctx, unit, "ActiveState")
		if state != "activating" && state != "deactivating" && state != "maintenance" {
			return state, err
		}
		if !cadence.Sleep(ctx, pollPause) {
			return state, fmt.Errorf("unit %s is still %s", unit, state)
		}
	}
}

// watch has a resource monitored when one of these units goes down, and no other.
func (a *Agent) watch(resource string, s service) {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.watched, func(_, r string) bool { return r == resource })
	for _, m := range s {
		a.watched[m.name] = resource
	}
}

// Has reports whether there may be such a unit: false only if systemd says so, or does not run.
func (a *Agent) Has(ctx context.Context, name string) bool {
	state, err := a.loadState(ctx, Unit(name))
	return err == nil && state != "not-found" || err != nil && ctx.Err() != nil
}

// Active tells whether the unit is active.
func (a *Agent) Active(ctx context.Context, name string) bool {
	state, err := a.property(ctx, Unit(name), "ActiveState")
	return err == nil && state == "active"
}

// AwaitExit reports whether the unit goes down before ctx ends. It polls, because a signal can
// come before the start has returned, or belong to the previous stop. A unit that is still
// deactivating does not count: an administrator may be restarting it.
func (a *Agent) AwaitExit(ctx context.Context, name string) bool {
	for cadence.Sleep(ctx, pollPause) {
		if s, err := a.withParts(ctx, Unit(name)); err == nil && s.hasFailed() && !s.changing() {
			return true
		}
	}
	return false
}

// Enabled tells whether systemd starts the unit at boot.
func (a *Agent) Enabled(ctx context.Context, name string) bool {
	state, err := a.property(ctx, Unit(name), "UnitFileState")
	return err == nil && state == "enabled"
}

// Units lists the names of the units that are installed; none where systemd does not run.
func (a *Agent) Units(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	files, err := call(ctx, a, func(conn *dbus.Conn) ([]dbus.UnitFile, error) { return conn.ListUnitFilesContext(ctx) })
	if err != nil {
		return nil
	}
	names := make([]string, 0, len(files))
	for _, f := range files {
		names = append(names, filepath.Base(f.Path))
	}
	return names
}

// Metadata describes a unit. The advice for monitor and reload is Pacemaker's.
func (a *Agent) Metadata(ctx context.Context, agent cluster.Agent) (*cluster.AgentMetadata, error) {
	unit := Unit(agent.Type)
	properties, err := a.properties(ctx, unit)
	if err != nil {
		return nil, fmt.Errorf("metadata of %s: %w", agent, err)
	}
	if state := properties["LoadState"]; state != "loaded" {
		return nil, fmt.Errorf("metadata of %s: unit %s is %s", agent, unit, state)
	}
	description, _ := properties["Description"].(string)
	timeouts := timeoutsOf(properties)
	return &cluster.AgentMetadata{Agent: agent, Version: "1.1", Short: description, Actions: []cluster.AdvisedAction{
		{Name: "start", Timeout: timeouts["start"].Default},
		{Name: "stop", Timeout: timeouts["stop"].Default},
		{Name: "monitor", Timeout: 100 * time.Second, Interval: time.Minute},
		{Name: "reload", Timeout: 100 * time.Second},
		{Name: "meta-data", Timeout: 5 * time.Second},
	}}, nil
}

func (a *Agent) loadState(ctx context.Context, unit string) (string, error) {
	return a.property(ctx, unit, "LoadState")
}

func failed(err error) event.Result {
	if errors.Is(err, errNoSystemd) {
		return notInstalled(errNoSystemd)
	}
	return event.Result{Code: cluster.CodeError, Status: cluster.StatusError, Reason: err.Error()}
}

func notInstalled(err error) event.Result {
	return event.Result{Code: cluster.CodeNotInstalled, Status: cluster.StatusNotInstalled, Reason: err.Error()}
}
