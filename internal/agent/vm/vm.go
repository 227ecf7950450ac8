// Package vm is the built-in agent ha:vm: a transient QEMU guest, controlled through libvirt's
// socket.
//
// Two rules keep a guest from running twice, without relying on QEMU's image lock:
//
//   - A guest is active as long as a QEMU process has its UUID. libvirt's opinion and the
//     definition are not needed to find that process, or to end it.
//   - libvirt never lets a guest run by itself. It is created and migrated paused. The agent
//     resumes it after a start once its process is on record, and after a migration once the
//     source's process is gone.
package vm

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/records"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/relay"
	"linuxha/internal/driver/stream"
	"linuxha/internal/host/spawn"
)

// Agent runs the operations of ha:vm.
type Agent struct {
	host    plugin.Host
	libvirt string                 // libvirt's run directory
	records *records.Store[record] // by resource
	// pending, by resource, are disks that the cluster has yet to record. They outlast the guest's stop.
	pending *records.Store[cluster.GuestDisks]
	// lastUUIDs, by resource, identify a guest that was started by hand while its definition is unreadable.
	lastUUIDs sync.Map

	definitions atomic.Pointer[map[string]cluster.VMDefinition] // by resource; nil until they are read
	relay       *relay.Relay                                    // nil outside a daemon

	life      context.Context // ends with Close
	close     context.CancelFunc
	watchers  sync.WaitGroup
	subscribe sync.Once // starts followEvents

	mu     sync.Mutex
	guests map[string]*guest // by resource
}

// guest is what is known of one resource.
type guest struct {
	name string
	busy sync.Mutex // one operation at a time

	preserving chan struct{} // held while its disks are noted or recorded
	changed    chan struct{} // asks for another preserve

	// The rest is guarded by Agent.mu, as are changes to its record.
	qemu      *qemu // nil: none is watched
	starting  bool  // a start is under way
	retrying  bool  // keepRecording runs
	ending    bool  // the end of its process is expected
	condition cluster.ResourceCondition

	statusFile string // libvirt's; "" until it is known
}

// record is on file from the moment a guest's process is known until its stop.
type record struct {
	UUID    string   `json:"uuid"`
	Process spawn.ID `json:"process"`
	// Disks are those that the process had at the last look.
	Disks []cluster.GuestDisk `json:"disks,omitempty"`
	// Failure is an event that leaves no trace in the guest's state, such as a watchdog's reset.
	Failure string `json:"failure,omitempty"`
	// Fault is an event at FaultAt, a time since boot, that becomes a Failure unless the guest reboots.
	Fault   string        `json:"fault,omitempty"`
	FaultAt time.Duration `json:"fault_at,omitempty"`
	// Waits is the last known cause of its present pause.
	Waits cluster.PauseCause `json:"waits,omitempty"`
	// MigratedBy is the operation that has handed the guest over to its target.
	MigratedBy string `json:"migrated_by,omitempty"`
	// Resumed: QEMU has resumed the guest after its last migration failed, and libvirt has not seen that.
	Resumed bool `json:"resumed,omitempty"`
	// Stop is the operation that waits for the guest's shutdown until PowerOff, a time since boot.
	Stop     string        `json:"stop,omitempty"`
	PowerOff time.Duration `json:"power_off,omitempty"`
}

// Open returns the agent of a daemon.
func Open(host plugin.Host) (plugin.Agent, error) { return open(host, "/run/libvirt") }

func open(host plugin.Host, libvirt string) (*Agent, error) {
	a := &Agent{host: host, libvirt: libvirt, guests: map[string]*guest{}}
	if host.Daemon != nil {
		a.relay = a.newRelay()
	}
	var err error
	a.records, err = records.Open(filepath.Join(host.Run, "vm"), func(rec *record) error {
		if rec.Process.Boot != host.Boot {
			return errors.New("of another boot")
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if a.pending, err = records.Open(filepath.Join(host.Run, "vm-disks"), func(*cluster.GuestDisks) error { return nil }); err != nil {
		return nil, err
	}
	a.life, a.close = context.WithCancel(context.Background())
	for _, resource := range a.pending.Names() {
		a.reportPending(a.guest(resource))
	}
	return a, nil
}

// Duties implements plugin.Feature.
func (a *Agent) Duties() plugin.Duties {
	return plugin.Duties{
		Detached: []plugin.Task{a.readDefinitions},
		Collect:  a.definitionChanges,
		Servers:  map[string]plugin.Server{stream.ProtocolMigrate: a.serveMigration},
	}
}

// Repair rewrites the records that have vanished, and returns their number.
func (a *Agent) Repair() (int, error) {
	processes, err := a.records.Repair()
	disks, other := a.pending.Repair()
	return processes + disks, errors.Join(err, other)
}

// Close ends all watching. The guests keep running.
func (a *Agent) Close() {
	a.mu.Lock()
	a.close()
	a.mu.Unlock()
	a.watchers.Wait()
}

// Run performs one operation.
func (a *Agent) Run(ctx context.Context, op event.Operation) event.Result {
	g := a.lock(op.Name)
	defer g.busy.Unlock()
	params := builtin.ParseVMParams(op.Params)
	switch op.Action {
	case "start":
		return a.start(ctx, g, params)
	case "stop":
		return a.stop(ctx, g, op, params)
	case "monitor":
		return a.monitor(ctx, g, params, op.Interval == 0)
	case "migrate_to":
		return a.migrateTo(ctx, g, op, params)
	case "migrate_from":
		return a.migrateFrom(ctx, g)
	case "validate-all":
		if _, err := validate(params); err != nil {
			return event.Result{Code: cluster.CodeNotConfigured, Reason: err.Error()}
		}
		return event.Result{}
	case "reload", "reload-agent": // the definition waits for the next start
		return event.Result{}
	}
	return event.Result{Code: cluster.CodeUnimplemented, Reason: fmt.Sprintf("%s has no action %s", op.Agent, op.Action)}
}

// Conditions implements plugin.Reporter.
func (a *Agent) Conditions() map[string]cluster.ResourceCondition {
	a.mu.Lock()
	defer a.mu.Unlock()
	all := map[string]cluster.ResourceCondition{}
	for name, g := range a.guests {
		if g.condition != (cluster.ResourceCondition{}) {
			all[name] = g.condition
		}
	}
	return all
}

// report changes a guest's condition. What the condition points to is replaced, never changed.
func (a *Agent) report(g *guest, change func(*cluster.ResourceCondition)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change(&g.condition)
}

// amend changes a guest's record, if it has one.
func (a *Agent) amend(g *guest, change func(*record)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if rec, known := a.records.Get(g.name); known {
		change(&rec)
		if err := a.records.Put(g.name, rec); err != nil {
			a.host.Log.Error("cannot update the record of a guest", "resource", g.name, "error", err)
		}
	}
}

// lock returns what is known of a resource, locked for an operation.
func (a *Agent) lock(resource string) *guest {
	g := a.guest(resource)
	g.busy.Lock()
	return g
}

func (a *Agent) guest(resource string) *guest {
	a.mu.Lock()
	defer a.mu.Unlock()
	g := a.guests[resource]
	if g == nil {
		g = &guest{name: resource, preserving: make(chan struct{}, 1), changed: make(chan struct{}, 1)}
		a.guests[resource] = g
	}
	return g
}

// validate returns the definition, if all parameters are fit for a start.
func validate(params builtin.VMParams) (*builtin.Domain, error) {
	if params.Err != nil {
		return nil, plugin.BadParam(params.Invalid, "%w", params.Err)
	}
	if params.Definition == "" {
		return nil, plugin.MissingParam("definition")
	}
	domain, err := builtin.ParseDomain(params.Definition)
	if err != nil {
		return nil, plugin.BadParam("definition", "%w", err)
	}
	return domain, nil
}

func failed(err error) event.Result {
	return event.Result{Code: cluster.CodeError, Status: cluster.StatusError, Reason: err.Error()}
}

// storagePatience is how long a question to a file system may take.
const storagePatience = 2 * time.Second
