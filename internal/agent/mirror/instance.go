package mirror

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/stream"
	"linuxha/internal/host/cadence"
	"linuxha/internal/host/spawn"
)

const (
	// commandTime limits a step of the background loop, which has no operation's timeout.
	commandTime = 30 * time.Second
	// questionTime is how long the peer may take to report on its disk.
	questionTime = 3 * time.Second
)

// instance runs the driver of one volume. One goroutine takes all steps, in the background and for operations.
type instance struct {
	*drbd
	began time.Time
	tasks chan func() // interrupt the background loop
	wake  chan struct{}

	// driverMu is not held during a commit or a question, so that the peer can ask meanwhile.
	driverMu sync.Mutex
	driver   volume.Driver

	// These belong to the loop.
	stopWatching context.CancelFunc // nil unless the watchers run
	watchedDisk  string
	watchers     sync.WaitGroup
	condition    volume.Condition
	lastError    string
	recordedSize int64 // of the mirror at the last recordDiskSize of this connection
	isInStep     bool  // at the last restoreResyncRate

	probe     diskProbe
	encryptor *encryptor
	rechecks  rechecks
	snapshots snapshots
	keepers   sync.WaitGroup // of snapshots

	comparisons comparisons
	packages    packageVersions

	mu          sync.Mutex
	seen        kernelStatus
	resyncTotal int64     // the most that was out of sync during this resync
	slowed      time.Time // when slowResync has last lowered the limit
}

func newInstance(host plugin.Host, id string) *instance {
	in := &instance{drbd: newDRBD(host, id), began: time.Now(), tasks: make(chan func()), wake: make(chan struct{}, 1)}
	in.snapshots.slot = make(chan struct{}, 1)
	in.encryptor = &encryptor{in: in, wake: make(chan struct{}, 1)}
	in.encryptor.gate.log = host.Log.With("volume", id)
	return in
}

// poke makes the loop look at DRBD again.
func (in *instance) poke() {
	select {
	case in.wake <- struct{}{}:
	default:
	}
}

// Write takes the output of 'drbdsetup events2'. Events can arrive out of order, so each one only wakes the loop.
func (in *instance) Write(events []byte) (int, error) {
	in.poke()
	return len(events), nil
}

// device is volume.Device for the duration of a context.
type device struct {
	ctx context.Context
	in  *instance
}

func (d device) Inspect() (volume.Status, error) {
	lock, err := d.in.awaitLock(d.ctx)
	if err != nil {
		return volume.Status{}, err
	}
	lock.Close()
	s, err := d.in.status(d.ctx)
	if err == nil {
		d.in.note(s)
	}
	return s.Status, err
}

func (d device) Perform(action volume.Action, record volume.Record) error {
	d.in.host.Log.Info("change a volume", "volume", d.in.id, "action", action, "serial", record.Serial)
	if action == volume.TakeDown {
		d.in.endSnapshot(notNow{errors.New("the copy was stopped")})
	}
	if action == volume.Connect {
		return d.in.connectEncrypted(d.ctx, record)
	}
	return d.in.perform(d.ctx, action, record)
}

// connectEncrypted lets DRBD connect only after the kernel has the rules for the volume's packets.
func (in *instance) connectEncrypted(ctx context.Context, record volume.Record) error {
	if err := in.writeResourceFile(record); err != nil {
		return err
	}
	ends, err := in.ends(record)
	if err != nil {
		return err
	}
	if err := in.encryptor.prepare(ends); err != nil {
		return err
	}
	return in.connect(ctx, ends)
}

// loop keeps the mirror whole, and runs the tasks, until ctx ends.
func (in *instance) loop(ctx context.Context) {
	defer in.keepers.Wait()
	defer in.calls.abandon()
	defer in.unwatch()
	for ctx.Err() == nil {
		limited, cancel := context.WithTimeout(ctx, commandTime)
		step, view := in.takeStep(limited, volume.Maintain)
		in.recordDiskSize(limited)
		in.restoreResyncRate(limited)
		cancel()
		in.watch(ctx)
		in.reportFailure(view.Record)

		var task func()
		if step.Kind == volume.Wait {
			task = in.await(ctx, view, step.Pause, in.tasks)
		} else {
			select {
			case task = <-in.tasks:
			default:
			}
		}
		if task != nil {
			task()
		}
	}
}

// interrupt runs a function in the loop, so that the driver takes no step meanwhile.
func (in *instance) interrupt(ctx context.Context, task func() error) error {
	done := make(chan error, 1)
	select {
	case in.tasks <- func() { done <- task() }:
	case <-ctx.Done():
		return errBusy
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	// The task normally ends at once, and knows better what it was waiting for.
	select {
	case err := <-done:
		return err
	case <-time.After(time.Second):
		return errBusy
	}
}

// reach takes the steps to a goal. It runs in the loop.
func (in *instance) reach(ctx context.Context, goal volume.Goal) error {
	waitsFor := errBusy.Error()
	for ctx.Err() == nil {
		switch step, view := in.takeStep(ctx, goal); step.Kind {
		case volume.Done:
			in.condition, _ = volume.Monitor(view.Record, in.host.Node, in.lastSeen().Status)
			return nil
		case volume.Fail:
			return errors.New(step.Reason)
		case volume.Wait:
			waitsFor = step.Reason
			in.await(ctx, view, step.Pause, nil)
		}
	}
	return errors.New(waitsFor)
}

// view returns what the driver needs to know of the cluster, without the time.
func (in *instance) view() volume.View {
	state, local := in.host.Daemon.State()
	view := cluster.VolumeView(state, in.id, in.host.Node)
	view.CanCommit = local.CanCommit()
	// With both disks hung, excluding the peer's copy would free no write.
	if in.peerReport(state).DiskHangs && in.probe.waited() < slowTime {
		view.PeerLost = true
	}
	return view
}

func (in *instance) peerReport(state *cluster.State) cluster.VolumeReport {
	_, peer := volume.CopiesOf(cluster.VolumeRecord(state, in.id), in.host.Node)
	return cluster.VolumeReportOn(state.Member(peer.Node), in.id)
}

// takeStep carries out the driver's next step, unless that is to wait or the end of the goal.
func (in *instance) takeStep(ctx context.Context, goal volume.Goal) (volume.Step, volume.View) {
	in.driverMu.Lock()
	view := in.view()
	timed := view
	timed.Now = time.Since(in.began)
	step := in.driver.Next(goal, timed, device{ctx, in})
	if step.Kind == volume.Act {
		in.logError(string(step.Action), in.driver.Perform(device{ctx, in}))
	}
	in.driverMu.Unlock()

	switch step.Kind {
	case volume.Propose:
		err := in.commit(ctx, step.Change, "")
		in.logError(string(step.Change.Kind), err)
		in.driverMu.Lock()
		in.driver.Committed(err)
		in.driverMu.Unlock()
	case volume.AskPeer:
		answer := in.askPeer(ctx, view.Record)
		in.driverMu.Lock()
		in.driver.Answered(answer)
		in.driverMu.Unlock()
	}
	return step, view
}

// logError logs a failure once, although the driver repeats the step.
func (in *instance) logError(step string, err error) {
	if err == nil || err.Error() == in.lastError {
		return
	}
	in.lastError = err.Error()
	in.host.Log.Warn("a step of a volume has failed", "volume", in.id, "step", step, "error", err)
}

// commit proposes a change of the record. by is the administrator who requests it, if any.
func (in *instance) commit(ctx context.Context, change volume.Change, by string) error {
	_, local := in.host.Daemon.State()
	command := cluster.VolumeCommand(in.id, local.Incarnation, change)
	if volume.IsAdministrative(change) {
		command.Volume.From, command.Volume.By = cluster.Incarnation{}, by
	}
	return in.host.Daemon.Commit(ctx, command)
}

func (in *instance) askPeer(ctx context.Context, record volume.Record) volume.Answer {
	ctx, cancel := context.WithTimeout(ctx, questionTime)
	defer cancel()
	_, peer := volume.CopiesOf(record, in.host.Node)
	reply, err := ask(ctx, in.host, peer.Node, question{Volume: in.id, About: aboutRole})
	if err != nil {
		return volume.Answer{}
	}
	return reply.Role
}

// answerPeer is the other end of askPeer.
func (in *instance) answerPeer(ctx context.Context) volume.Answer {
	in.driverMu.Lock()
	defer in.driverMu.Unlock()
	answer := in.driver.Answer(device{ctx, in})
	if in.probe.waited() >= slowTime {
		answer.Attached = false
	}
	return answer
}

// await sleeps until the driver may have another step, or returns a task. A pause of 0 has no end.
func (in *instance) await(ctx context.Context, view volume.View, pause time.Duration, tasks <-chan func()) func() {
	// No event shows the progress of a resync, and none arrives before the watchers run.
	seen := in.lastSeen()
	needsPolling := seen.receivesResync() || tasks == nil
	if needsPolling && (pause == 0 || pause > plugin.ReportPause) {
		pause = plugin.ReportPause
	}
	var timeout <-chan time.Time
	if pause > 0 {
		timeout = time.After(pause)
	}
	for {
		changed := in.host.Daemon.Changed()
		if in.view() != view {
			return nil
		}
		var readdressed <-chan time.Time
		if seen.Connection == volume.Waiting {
			if ends, _ := in.ends(view.Record); ends != seen.wantedEnds {
				readdressed = cadence.Next(plugin.ReportPause)
			}
		}
		select {
		case <-changed:
		case <-readdressed:
			return nil
		case task := <-tasks:
			return task
		case <-in.wake:
			return nil
		case <-timeout:
			return nil
		case <-ctx.Done():
			return nil
		}
	}
}

// recordDiskSize notes where the metadata is, so that a start finds it after the disk was enlarged. The
// kernel moves it to the disk's end at each connection and resize, but drbdadm notes only its own resize.
func (in *instance) recordDiskSize(ctx context.Context) {
	s := in.lastSeen()
	if s.Connection != volume.Established || !s.hasDisk() {
		in.recordedSize = 0
		return
	}
	if s.size != in.recordedSize {
		in.recordedSize = s.size
		_, err := run(ctx, nil, "drbdsetup", "check-resize", s.minor)
		in.logError("check-resize", err)
	}
}

// watch runs the watchers of DRBD's events and of the disk for as long as the resource exists.
func (in *instance) watch(ctx context.Context) {
	_, disk := in.attached()
	exists := in.lastSeen().Exists
	if !exists || disk != in.watchedDisk {
		in.unwatch()
	}
	if !exists || in.stopWatching != nil {
		return
	}
	ctx, in.stopWatching = context.WithCancel(ctx)
	in.watchedDisk = disk
	in.watchers.Go(func() { in.followEvents(ctx) })
	if disk != "" {
		in.watchers.Go(func() { in.probe.run(ctx, disk, in) })
	}
}

func (in *instance) unwatch() {
	if in.stopWatching != nil {
		in.stopWatching()
		in.watchers.Wait()
		in.stopWatching = nil
	}
}

// followEvents misses no change, because drbdsetup begins with the present state.
func (in *instance) followEvents(ctx context.Context) {
	for {
		err := spawn.Run(ctx, spawn.Job{Args: []string{"drbdsetup", "events2", in.name}, Dir: "/", Stdout: in, Tethered: true})
		if !cadence.Sleep(ctx, time.Second) {
			return
		}
		in.host.Log.Warn("the watcher of a volume has ended, and is started again", "volume", in.id, "error", err)
		in.poke()
	}
}

// reportFailure has the instance monitored at once if its condition has changed outside of an operation.
func (in *instance) reportFailure(record volume.Record) {
	condition, reason := volume.Monitor(record, in.host.Node, in.lastSeen().Status)
	wasRunning := in.condition == volume.RunsAsPrimary || in.condition == volume.RunsAsSecondary
	if wasRunning && condition != in.condition {
		in.host.Notify(event.ResourceNotice{Name: in.id, Reason: reason})
	}
	in.condition = condition
}

func (in *instance) note(s kernelStatus) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.seen = s
	in.resyncTotal = max(in.resyncTotal, s.outOfSync)
	if !s.receivesResync() {
		in.resyncTotal = 0
	}
}

func (in *instance) lastSeen() kernelStatus {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.seen
}

func (in *instance) report() cluster.VolumeReport {
	in.mu.Lock()
	defer in.mu.Unlock()
	r := cluster.VolumeReport{
		Synchronising: in.seen.receivesResync(),
		Inconsistent:  in.seen.Disk == volume.Inconsistent,
		Frozen:        in.seen.Frozen,
		Diverged:      in.seen.SplitBrain,
		DiskIsSlow:    in.probe.waited() >= slowTime,
		DiskHangs:     in.probe.waited() >= hangTime,
		DiskWrites:    in.probe.isProven(),
		Different:     in.different(),
		GateFault:     in.encryptor.gate.lastFault(),
		Comparison:    in.comparisons.lastProgress(),
		Unsettled:     in.rechecks.hasUnsettled.Load(),
	}
	r.Stage, r.EncryptionFault = in.encryptor.report()
	if in.resyncTotal > 0 {
		r.Percent = int(100 * (in.resyncTotal - in.seen.outOfSync) / in.resyncTotal)
	}
	return r
}

// noAnswer is the error of a question that has not reached the other node, or has timed out.
type noAnswer struct{ error }

// ask puts a question to the agent of another node.
func ask(ctx context.Context, host plugin.Host, node string, q question) (r reply, err error) {
	m := host.State().Member(node)
	if m == nil {
		return r, fmt.Errorf("%s is not a member of the cluster", node)
	}
	if err := plugin.Ask(ctx, host.Daemon, m, stream.ProtocolVolume, q, &r); err != nil {
		return r, noAnswer{fmt.Errorf("cannot ask %s: %w", node, err)}
	}
	if r.Error != "" {
		return r, fmt.Errorf("on %s: %s", node, r.Error)
	}
	return r, nil
}
