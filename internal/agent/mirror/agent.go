// Package mirror is the agent ha:volume. It runs the driver of package cluster/volume, which makes all
// decisions, on the kernel's DRBD 8.4, and carries out the commands of 'ha volume'.
package mirror

import (
	"context"
	"errors"
	"maps"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/stream"
)

// closeTime is how long the daemon's exit waits for the loops.
const closeTime = 2 * time.Second

// Agent is ha:volume.
type Agent struct {
	host   plugin.Host
	socket handlerSocket

	ctx   context.Context // ends at Close
	close context.CancelFunc
	loops sync.WaitGroup

	// formatting is held while a disk is checked and overwritten, because two volumes may name the same one.
	formatting sync.Mutex

	transfers transferJobs
	guards    hostGuards
	utilities installedUtilities

	mu        sync.Mutex
	instances map[string]*instance
}

// Open returns the agent of a daemon. It starts nothing until this node has a volume.
func Open(host plugin.Host) (plugin.Agent, error) {
	a := &Agent{host: host, instances: map[string]*instance{}}
	a.transfers.last = map[string]*transferJob{}
	a.ctx, a.close = context.WithCancel(context.Background())
	a.socket = handlerSocket{path: socketPath(host), deliver: a.deliver}
	return a, nil
}

// Close ends the loops. DRBD keeps running, and a waiting handler calls the next daemon.
func (a *Agent) Close() {
	a.mu.Lock()
	a.close()
	a.mu.Unlock()
	a.socket.close()
	ended := make(chan struct{})
	go func() {
		a.loops.Wait()
		close(ended)
	}()
	select {
	case <-ended:
	case <-time.After(closeTime): // A command hangs on its disk. Its lock holds up the next daemon's loop.
	}
}

// instance returns the instance of a volume, whose loop then runs until Close.
func (a *Agent) instance(id string) (*instance, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.host.Daemon == nil || a.ctx.Err() != nil {
		return nil, errors.New("a volume needs a running daemon")
	}
	if in := a.instances[id]; in != nil {
		return in, nil
	}
	if _, err := a.socket.open(); err != nil {
		return nil, err
	}
	in := newInstance(a.host, id)
	a.instances[id] = in
	a.loops.Go(func() { in.loop(a.ctx) })
	a.loops.Go(func() { in.encryptor.loop(a.ctx) })
	a.loops.Go(func() { in.watchDifferences(a.ctx) })
	a.loops.Go(func() { in.clearFormerSnapshots(a.ctx) })
	a.loops.Go(func() { in.repeat(a.ctx, regularWork{"rehearsal", rehearsalIsDue, in.rehearseUnattended}) })
	a.loops.Go(func() { in.repeat(a.ctx, regularWork{"comparison", comparisonIsDue, in.compareMonthly}) })
	a.loops.Go(func() { in.watchPackages(a.ctx) })
	return in, nil
}

// running returns the instances whose loops run, by volume.
func (a *Agent) running() map[string]*instance {
	a.mu.Lock()
	defer a.mu.Unlock()
	return maps.Clone(a.instances)
}

func (a *Agent) deliver(id string, call net.Conn) bool {
	in, err := a.instance(id)
	if err != nil {
		return false
	}
	in.calls.add(call)
	in.poke()
	return true
}

// Duties start the loops without any operation, because a frozen primary waits for its loop even in maintenance.
func (a *Agent) Duties() plugin.Duties {
	return plugin.Duties{
		Refresh: a.refresh, Collect: a.collect, Answer: a.answerHost,
		Servers: map[string]plugin.Server{stream.ProtocolVolume: a.serve},
	}
}

func (a *Agent) refresh(state *cluster.State, _ *event.Local, routine bool) {
	for _, record := range state.Volumes {
		if own, _ := volume.CopiesOf(record, a.host.Node); own.Node == "" {
			continue
		}
		a.guardHost(state, routine)
		if routine {
			a.utilities.refresh(a.ctx)
		}
		if _, err := a.instance(record.Resource); err != nil && a.ctx.Err() == nil {
			a.host.Log.Error("cannot watch a volume", "volume", record.Resource, "error", err)
		}
	}
}

func (a *Agent) collect(state *cluster.State, self *cluster.Member) []cluster.Command {
	reports, packages := map[string]cluster.VolumeReport{}, map[string]map[string]string{}
	upgrades := map[string]time.Time{}
	for id, in := range a.running() {
		upgrades[id] = in.packages.lastUpgrade()
		report := in.report()
		if own, _ := volume.CopiesOf(cluster.VolumeRecord(state, id), a.host.Node); own.Node != "" {
			report.Utilities = a.utilities.get()
		}
		if report != (cluster.VolumeReport{}) {
			reports[id] = report
		}
		if versions := in.packages.get(); len(versions) > 0 {
			packages[id] = versions
		}
	}
	return slices.Concat(cluster.SetVolumeReports(self, reports), cluster.SetPackages(self, packages),
		outdatedRehearsals(state, self, upgrades), cluster.ForgetComparisons(state, self))
}

// Repair restores the socket and the resource files, without which DRBD cannot call the daemon.
func (a *Agent) Repair() (repaired int, err error) {
	instances := a.running()
	if len(instances) == 0 {
		return 0, nil
	}
	reopened, err := a.socket.open()
	if reopened {
		repaired++
	}
	for _, in := range instances {
		if _, missing := os.Stat(in.file(resourceSuffix)); missing == nil || !in.lastSeen().hasDisk() {
			continue
		}
		if _, statusErr := in.status(a.ctx); statusErr != nil { // It restores the record of the attached disk.
			err = errors.Join(err, statusErr)
			continue
		}
		err = errors.Join(err, in.writeResourceFile(cluster.VolumeRecord(a.host.State(), in.id)))
		repaired++
		in.poke()
	}
	return repaired, err
}

func parseParams(pairs []cluster.NVPair) (builtin.VolumeParams, error) {
	params, name, err := builtin.ParseVolume(pairs)
	if err != nil {
		return params, plugin.BadParam(name, "%w", err)
	}
	return params, nil
}

// Prepare does not read the disk, which may hang.
func (a *Agent) Prepare(ctx context.Context, op event.Operation) []cluster.AgentProblem {
	params, err := parseParams(op.Params)
	if err != nil {
		return plugin.Invalid(err)
	}
	disk := params.DiskOn(a.host.Node)
	if disk == "" {
		return nil
	}
	if record := cluster.VolumeRecord(a.host.State(), op.Resource); volume.Exists(record) && !slices.Contains([]int{0, record.Port}, params.Port) {
		return plugin.Invalid(plugin.BadParam("port", "the volume was created with port %d, which cannot be changed", record.Port))
	}
	if params.Link > len(a.host.Links) {
		return plugin.Invalid(plugin.BadParam("link", "there is no link %d; 'ha link' lists the links", params.Link))
	}
	if err := checkHost(ctx); err != nil {
		return []cluster.AgentProblem{{Text: err.Error()}}
	}
	if err := checkBlockDevice(disk); err != nil {
		return plugin.Invalid(plugin.BadParam("disks", "%w", err))
	}
	return nil
}

var goals = map[string]volume.Goal{"start": volume.Start, "promote": volume.Promote, "demote": volume.Demote, "stop": volume.Stop}

// Run performs an operation.
func (a *Agent) Run(ctx context.Context, op event.Operation) event.Result {
	needsParams := op.Action == "start" || op.Action == "validate-all"
	if _, err := parseParams(op.Params); err != nil && needsParams {
		return event.Result{Code: cluster.CodeNotConfigured, Reason: err.Error()}
	}
	goal, isGoal := goals[op.Action]
	switch {
	case op.Action == "monitor" && a.lacksCopy(op.Resource):
		return event.Result{Code: cluster.CodeNotRunning}
	case op.Action == "stop" && a.lacksCopy(op.Resource):
		return event.Result{}
	case op.Action == "monitor":
		return a.monitor(ctx, op)
	case op.Action == "validate-all":
		return event.Result{}
	case op.Action == "reload" || op.Action == "reload-agent":
		return resultOf(ctx, a.reload(ctx, op.Resource))
	case !isGoal:
		return event.Result{Code: cluster.CodeUnimplemented, Reason: "there is no action " + op.Action}
	case goal == volume.Stop && !moduleIsLoaded() && a.running()[op.Resource] == nil:
		return event.Result{}
	}
	in, err := a.instance(op.Resource)
	if err != nil {
		return resultOf(ctx, err)
	}
	return resultOf(ctx, in.interrupt(ctx, func() error { return in.reach(ctx, goal) }))
}

// lacksCopy reports whether the record lists no copy on this node, so that no instance can run here. That
// needs none of DRBD's programs, whose timeout on a busy host would get the node fenced.
func (a *Agent) lacksCopy(id string) bool {
	if a.host.Daemon == nil {
		return false
	}
	state, local := a.host.Daemon.State()
	// A state from before this daemon's join may lack the record by which its predecessor attached a disk.
	if self := state.Member(a.host.Node); self == nil || self.Incarnation != local.Incarnation {
		return false
	}
	own, _ := volume.CopiesOf(cluster.VolumeRecord(state, id), a.host.Node)
	// The record can also lose a copy that is attached, when quorum is forced.
	attachedID, _ := newDRBD(a.host, id).attached()
	return own.Node == "" && attachedID == ""
}

func resultOf(ctx context.Context, err error) event.Result {
	if err == nil {
		return event.Result{}
	}
	result := event.Result{Code: cluster.CodeError, Reason: err.Error()}
	if ctx.Err() != nil {
		result.Status = cluster.StatusError // The runner turns this into a timeout or a cancellation.
	}
	return result
}

var monitorCodes = map[volume.Condition]int{
	volume.Stopped:           cluster.CodeNotRunning,
	volume.RunsAsSecondary:   cluster.CodeOK,
	volume.RunsAsPrimary:     cluster.CodePromoted,
	volume.FailedAsSecondary: cluster.CodeError,
	volume.FailedAsPrimary:   cluster.CodeFailedPromoted,
}

// monitor does not wait for the loop, which may be waiting for a commit.
func (a *Agent) monitor(ctx context.Context, op event.Operation) event.Result {
	id := op.Resource
	in := a.running()[id]
	var status kernelStatus
	var err error
	if in != nil && op.Interval > 0 {
		status, err = in.recentStatus(ctx, in.status, op.Timeout/2)
	} else {
		status, err = newDRBD(a.host, id).status(ctx)
	}
	if err != nil {
		return resultOf(ctx, err)
	}
	condition, reason := volume.Monitor(cluster.VolumeRecord(a.host.State(), id), a.host.Node, status.Status)
	if in != nil && status.Exists != in.lastSeen().Exists {
		in.poke() // The loop gets no events for a resource that it has not seen.
	}
	return event.Result{Code: monitorCodes[condition], Reason: reason}
}

// lookup asks the kernel for the status of a volume.
type lookup func(context.Context) (kernelStatus, error)

// recentStatus returns a primary's last status if DRBD's tools take too long, as on a host that a resync saturates.
// That is no reason to stop a service: the loop follows DRBD's events, and the disk has its own probe.
func (in *instance) recentStatus(ctx context.Context, look lookup, patience time.Duration) (kernelStatus, error) {
	if !in.lastSeen().Primary {
		return look(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	status, err := look(ctx)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return in.lastSeen(), nil
	}
	return status, err
}

// reload applies a new resync_rate. The encryptor follows the configuration by itself.
func (a *Agent) reload(ctx context.Context, id string) error {
	in, err := a.instance(id)
	if err != nil {
		return err
	}
	return in.interrupt(ctx, func() error { return in.applyResyncRate(ctx) })
}
