package storage

import (
	"context"
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

func succeeded(r event.Result) bool {
	return r.Status == cluster.StatusDone && r.Code == cluster.CodeOK
}

// Around runs an operation with the guards of its resource's storage.
func (i *Inspector) Around(ctx context.Context, op event.Operation, run func() event.Result) event.Result {
	probesMount := op.Action == "monitor" && op.Interval == 0 && cluster.IsMountAgent(op.Agent)
	if op.Action != "start" && op.Action != "stop" && !probesMount || op.Agent == cluster.VirtualIPAgent {
		return run()
	}
	state := i.host.State()
	t, found := i.taskOf(ctx, state, op.Resource)
	removed := state.Config.FindResource(op.Resource) == nil
	if !found && !removed {
		return run()
	}
	if t.Mount == nil || !op.Agent.MayBeUnit() { // rules, or a change since the start, give it other parameters
		t.Mount = i.mountOf(ctx, op.Resource, op.Agent, op.Params)
	}
	switch {
	case !t.usesStorage():
		return run()
	case probesMount:
		result := run()
		if succeeded(result) { // the recovery would end a second mount before the next inspection
			i.refresh(ctx, op.Resource, 0)
		}
		return result
	}
	former, done := i.beginChange(op.Resource, op.Action == "stop" && t.Mount != nil)
	defer done()
	switch {
	case op.Action == "start":
		return i.start(ctx, state, t, former, run)
	case removed && i.hasHeir(ctx, t):
		return event.Result{}
	case t.hasDisk() && !t.Mount.Builtin:
		return i.stopAndRelease(ctx, t, run)
	}
	return run()
}

// beginChange suspends the inspections of a resource, or for an unmount all of them, and returns its last findings.
func (i *Inspector) beginChange(id string, unmounts bool) (former findings, done func()) {
	count := 0
	if unmounts {
		count = 1
	}
	i.turn.Lock()
	defer i.turn.Unlock()
	i.mu.Lock()
	defer i.mu.Unlock()
	i.changing[id] = true
	i.unmounting += count
	return i.watched[id].findings, func() {
		i.mu.Lock()
		defer i.mu.Unlock()
		i.watched[id] = watch{}
		delete(i.changing, id)
		i.unmounting -= count
	}
}

// start fails unless the storage is the one that last served.
func (i *Inspector) start(ctx context.Context, state *cluster.State, t task, former findings, run func() event.Result) event.Result {
	refusal := func(why string) event.Result { return event.Result{Code: cluster.CodeError, Reason: why} }
	for _, id := range t.After { // a probe may have adopted it without a start
		earlier, _ := i.taskOf(ctx, state, id)
		if !earlier.hasDisk() || !i.host.Manages(earlier.use.AgentUse) {
			continue
		}
		if found := i.verify(ctx, state, earlier); found.Obstacle != "" {
			return refusal(found.Obstacle)
		}
		i.reportIfFull(ctx, id)
	}
	found := i.verify(ctx, state, t)
	if found.Obstacle != "" {
		return refusal(found.Obstacle)
	}
	difference, _, err := i.compareParts(ctx, t)
	if err != nil {
		return refusal(err.Error())
	}
	if difference != "" {
		return refusal(difference + acceptance(state, t.Resource))
	}
	if found.Mounted && former.Stray != "" && t.Record.MountedTwice != "" {
		return refusal(t.Mount.Device + " was mounted here while another node wrote to it; check it with fsck")
	}
	if node := i.awaitStrays(ctx, t); node != "" {
		return refusal("its disk is mounted on " + node + " outside the cluster's control; unmount it there")
	}
	result := i.startOnClearDirectory(ctx, t, run)
	if succeeded(result) && t.hasDisk() { // the device may only just have appeared
		if found := i.verify(ctx, state, t); found.Obstacle != "" {
			return refusal(found.Obstacle)
		}
	}
	return result
}

// reportIfFull lets the cluster know of a full disk before a start fails on it, so that nothing moves.
func (i *Inspector) reportIfFull(ctx context.Context, mount string) {
	if _, found := i.refresh(ctx, mount, diskPause); found.Full == nil {
		return
	}
	i.host.NoteFinding()
	ctx, cancel := context.WithTimeout(ctx, inspectionTime)
	defer cancel()
	_ = cadence.Poll(ctx, func() (bool, error) { // a late report is no reason to fail the start
		state := i.host.State()
		return cluster.DiskIsFull(state, state.Member(i.host.Node), mount), nil
	})
}

// awaitStrays returns a node on which the disk was left mounted by hand. It first waits for that node's
// next report. After a double mount, a refusal would prevent nothing and only add an outage.
func (i *Inspector) awaitStrays(ctx context.Context, t task) (node string) {
	if !t.hasDisk() || t.Record.MountedTwice != "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, 2*diskPause)
	defer cancel()
	for {
		members := i.host.State().Members
		n := slices.IndexFunc(members, func(m cluster.Member) bool {
			return m.Name != i.host.Node && m.State == cluster.NodeOnline && cluster.StorageOn(&m, t.Resource).Stray != ""
		})
		if n < 0 {
			return ""
		}
		if !cadence.Sleep(ctx, releasePause) {
			return members[n].Name
		}
	}
}

// uniqueObject lets a job run beside the same job of another caller.
func (i *Inspector) uniqueObject() string { return fmt.Sprint(i.objects.Add(1)) }

func (i *Inspector) verify(ctx context.Context, state *cluster.State, t task) findings {
	if !t.hasData() && t.Record.FileSystems[""] == "" {
		return findings{}
	}
	// Several resources may verify one mount at once. The fail count limits the starts that hang.
	found, err := startJob.run(ctx, &i.workers, i.uniqueObject(), t)
	if err != nil {
		found.Obstacle = fmt.Sprintf("cannot verify the storage of %s: %v", t.Resource, err)
	}
	if found.Foreign {
		found.Obstacle += acceptance(state, t.Resource)
	}
	return found
}

// acceptance tells how to drop the record of a resource, as the end of a refusal.
func acceptance(state *cluster.State, id string) string {
	v := state.Agreed().ServiceOf(id)
	if v == nil {
		return ""
	}
	return "; to accept it, run 'ha resource cleanup " + v.ID + "'"
}
