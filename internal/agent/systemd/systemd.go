// Package systemd runs operations on systemd units, over D-Bus, and notices when
// a unit changes by itself.
package systemd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// Agent runs the operations of class systemd. It connects when it is first needed.
type Agent struct {
	notices func(event.ResourceNotice)

	life context.Context // of all connections
	end  context.CancelFunc

	connecting chan struct{} // a lock on conn that can be waited for with a timeout
	conn       *dbus.Conn

	mu      sync.Mutex
	watched map[string]string // resource by unit
}

// New returns the agent.
func New(notices func(event.ResourceNotice)) *Agent {
	a := &Agent{notices: notices, connecting: make(chan struct{}, 1), watched: make(map[string]string)}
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
			if !ok || !down(state) {
				continue
			}
			a.mu.Lock()
			resource := a.watched[u.UnitName]
			a.mu.Unlock()
			if resource != "" {
				a.notices(event.ResourceNotice{Name: resource, Reason: fmt.Sprintf("unit %s is %s", u.UnitName, state)})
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

// noticeAll has every unit monitored after the connection was lost. That finds failures whose
// signal was missed, and connects again.
func (a *Agent) noticeAll() {
	a.mu.Lock()
	resources := slices.Collect(maps.Values(a.watched))
	a.mu.Unlock()
	for _, resource := range resources {
		a.notices(event.ResourceNotice{Name: resource, Reason: "the connection to systemd was lost"})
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

// Run performs one operation. Of its Result, the identity and times are the caller's.
func (a *Agent) Run(ctx context.Context, op event.Operation) event.Result {
	unit := Unit(op.Agent.Type)
	if strings.ContainsAny(unit, "/\x00") || strings.HasPrefix(unit, ".") {
		return notInstalled(fmt.Errorf("%q is not a valid unit name", unit))
	}
	switch op.Action {
	case "start":
		return a.start(ctx, op, unit)
	case "stop":
		return a.stop(ctx, unit)
	case "monitor":
		return a.monitor(ctx, op, unit)
	case "reload", "reload-agent":
		return a.job(ctx, "reload", unit, queueReload)
	}
	return event.Result{Code: cluster.CodeUnimplemented, Reason: "systemd units have no action " + op.Action}
}

func (a *Agent) start(ctx context.Context, op event.Operation, unit string) event.Result {
	if state, err := a.loadState(ctx, unit); err != nil {
		return failed(err)
	} else if state != "loaded" {
		return notInstalled(fmt.Errorf("unit %s is %s", unit, state))
	}
	if err := writeDropIn(unit, starting(unit)); err != nil {
		return failed(err)
	}
	// The cluster paces its own attempts, and systemd's start limit would refuse the one after a repair.
	_, _ = call(ctx, a, func(conn *dbus.Conn) (any, error) { return nil, conn.ResetFailedUnitContext(ctx, unit) })
	result := a.job(ctx, "start", unit, (*dbus.Conn).StartUnitContext)
	if err := a.completeDropIn(ctx, unit); err != nil && result.Code == cluster.CodeOK {
		return failed(err)
	}
	if result.Code == cluster.CodeOK {
		a.watch(unit, op.Name)
	}
	return result
}

func (a *Agent) stop(ctx context.Context, unit string) event.Result {
	a.watch(unit, "")
	properties, err := a.properties(ctx, unit)
	if err != nil {
		return failed(err)
	}
	if properties["LoadState"] == "not-found" {
		return event.Result{}
	}
	// The drop-in goes first: while ha.service itself stops, a unit that is ordered
	// before it could not stop until the daemon has ended, which waits for the unit.
	if err := a.removeDropIn(ctx, unit); err != nil {
		return failed(err)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go a.unblockStop(ctx, unit)
	if result := a.job(ctx, "stop", unit, (*dbus.Conn).StopUnitContext); result.Code != cluster.CodeOK {
		return result
	}
	if group, _ := properties["ControlGroup"].(string); strings.HasSuffix(unit, ".service") { // a mount's cgroup may keep a helper that other mounts share
		if err := a.awaitProcesses(ctx, unit, group); err != nil {
			return failed(err)
		}
	}
	return event.Result{}
}

func (a *Agent) monitor(ctx context.Context, op event.Operation, unit string) event.Result {
	state, err := a.settledState(ctx, unit)
	if err != nil {
		return failed(err)
	}
	if state == "active" || state == "reloading" {
		if err := a.completeDropIn(ctx, unit); err != nil { // of a start that an earlier daemon began
			return failed(err)
		}
		if op.Interval > 0 && !slices.Contains(op.Meta, unmanaged) {
			a.adoptUnit(ctx, unit)
		}
		a.watch(unit, op.Name)
		return event.Result{}
	}
	a.watch(unit, "")
	load, err := a.loadState(ctx, unit)
	if err == nil && load == "not-found" && op.Interval == 0 {
		return notInstalled(fmt.Errorf("unit %s is %s", unit, load))
	}
	return event.Result{Code: cluster.CodeNotRunning, Reason: fmt.Sprintf("unit %s is %s", unit, state)}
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

// watch makes resource the one that is told of unit, "" nobody.
func (a *Agent) watch(unit, resource string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if resource == "" {
		delete(a.watched, unit)
	} else {
		a.watched[unit] = resource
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
		if state, err := a.property(ctx, Unit(name), "ActiveState"); err == nil && (state == "inactive" || state == "failed") {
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
