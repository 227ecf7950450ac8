package sim

import (
	"errors"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/core/event"
)

// This file stands in for the agent ha:volume. The decisions are those of the real volume.Driver.

// volumeCommitTime is plugin.CommitTime.
const volumeCommitTime = 5 * time.Second

var volumeGoals = map[string]volume.Goal{"start": volume.Start, "promote": volume.Promote, "demote": volume.Demote, "stop": volume.Stop}

// volumeAgent is what one daemon has for the volume.
type volumeAgent struct {
	driver volume.Driver
	goal   volume.Goal
	run    *agentRun // the operation that has set the goal, if any
	busy   bool      // a step is under way

	// As in the real agent, only a change or the end of its pause ends a wait.
	waiting  bool
	waitedOn volumeInputs
	wakeAt   time.Duration // 0: never
}

// volumeInputs is what the decisions of a driver depend on, apart from the time.
type volumeInputs struct {
	goal   volume.Goal
	view   volume.View
	status volume.Status
}

// isVolume reports whether a service is the volume.
func (a *agents) isVolume(name string) bool { return a.h.w.volume != nil && name == volumeName }

// isDriven reports whether the volume's driver carries out an operation.
func (a *agents) isDriven(op event.Operation) bool {
	_, hasGoal := volumeGoals[op.Action]
	return hasGoal && a.isVolume(op.Name) && !a.missing(op)
}

// operateVolume has the driver carry out an operation after a delay.
func (a *agents) operateVolume(r *agentRun, delay time.Duration, fault agentFault) {
	h := a.h
	limit := max(r.began+r.op.Timeout-h.w.now, time.Millisecond)
	h.inLife(min(delay, limit), func() {
		switch {
		case r.ended || r.aborted || delay >= limit:
		case fault == agentFails:
			a.endVolumeRun(r, event.Result{Code: cluster.CodeError, Reason: "its command has failed"})
		case h.drbd() == nil && r.op.Action == "stop":
			a.end(r)
		case h.drbd() == nil:
			a.endVolumeRun(r, event.Result{Code: cluster.CodeError, Reason: "this node has no copy"})
		default:
			h.daemon.volume.run, h.daemon.volume.goal = r, volumeGoals[r.op.Action]
			h.wakeDriver()
		}
	})
	h.inLife(limit, func() {
		a.endVolumeRun(r, event.Result{Code: cluster.CodeError, Status: cluster.StatusTimeout, Reason: "timed out"})
	})
}

func (a *agents) endVolumeRun(r *agentRun, result event.Result) {
	if !r.ended && !r.aborted {
		r.result = result
		a.end(r)
	}
}

// monitorVolume returns the result of a monitor.
func (h *Host) monitorVolume() event.Result {
	if h.drbd() == nil {
		return event.Result{Code: cluster.CodeNotRunning}
	}
	var record volume.Record
	if h.daemon != nil && h.daemon.state != nil {
		record = cluster.VolumeRecord(h.daemon.state, volumeName)
	}
	condition, reason := volume.Monitor(record, h.name, h.drbd().Status())
	codes := map[volume.Condition]int{
		volume.Stopped:           cluster.CodeNotRunning,
		volume.RunsAsSecondary:   cluster.CodeOK,
		volume.RunsAsPrimary:     cluster.CodePromoted,
		volume.FailedAsSecondary: cluster.CodeError,
		volume.FailedAsPrimary:   cluster.CodeFailedPromoted,
	}
	return event.Result{Code: codes[condition], Reason: reason}
}

// growVolume is 'ha volume grow'.
func (h *Host) growVolume() {
	if h.daemon != nil && h.daemon.volume.goal == volume.Maintain {
		h.daemon.volume.goal = volume.Grow
	}
}

// wakeDriver takes the next step, unless the driver is busy or has no reason to wake up.
func (h *Host) wakeDriver() {
	d := h.daemon
	if d == nil || d.state == nil || d.local == nil || d.volume.busy {
		return
	}
	agent := &d.volume
	if agent.run != nil && (agent.run.ended || agent.run.aborted) {
		agent.run, agent.goal = nil, volume.Maintain
	}
	view := cluster.VolumeView(d.state, volumeName, h.name)
	view.CanCommit = d.local.CanCommit()
	inputs := volumeInputs{goal: agent.goal, view: view, status: h.drbd().Status()}
	view.Now = h.clocks().Mono

	isDue := agent.wakeAt != 0 && view.Now >= agent.wakeAt
	if agent.waiting && inputs == agent.waitedOn && !isDue {
		return
	}
	step := agent.driver.Next(agent.goal, view, h.drbd())
	agent.waiting, agent.waitedOn, agent.wakeAt = step.Kind == volume.Wait, inputs, 0
	if step.Pause > 0 {
		agent.wakeAt = view.Now + step.Pause
	}
	h.takeVolumeStep(step)
}

func (h *Host) takeVolumeStep(step volume.Step) {
	agent := &h.daemon.volume
	switch step.Kind {
	case volume.Act:
		agent.busy = true
		h.inLife(h.w.volumeDelay(), func() { h.performVolumeAction(step.Action) })
	case volume.Propose:
		agent.busy = true
		h.inLife(h.w.volumeDelay(), func() { h.proposeVolumeChange(step.Change) })
	case volume.AskPeer:
		agent.busy = true
		h.askVolumePeer()
	case volume.Done:
		h.endVolumeGoal(event.Result{})
	case volume.Fail:
		h.endVolumeGoal(event.Result{Code: cluster.CodeError, Reason: step.Reason})
	}
}

// volumeDelay is the time from a decision to its effect. A long one lets the decision become stale.
func (w *World) volumeDelay() time.Duration {
	if !w.healed && w.chance(0.02) {
		return w.between(100*time.Millisecond, time.Second)
	}
	return w.between(100*time.Microsecond, 10*time.Millisecond)
}

func (h *Host) endVolumeGoal(result event.Result) {
	agent := &h.daemon.volume
	run := agent.run
	agent.run, agent.goal = nil, volume.Maintain
	if run != nil {
		h.agents.endVolumeRun(run, result)
	}
}

// endVolumeStep lets the driver continue.
func (h *Host) endVolumeStep() {
	h.daemon.volume.busy = false
	h.inLife(0, h.wakeDriver)
	if h.w.watching() {
		h.w.step(h, stepReplicates)
	}
}

func (h *Host) performVolumeAction(action volume.Action) {
	w, agent := h.w, &h.daemon.volume
	// The real agent returns from an operation only between two actions.
	if agent.run != nil && (agent.run.ended || agent.run.aborted) {
		h.endVolumeStep()
		return
	}
	err := agent.driver.Perform(h.drbd())
	w.note("%s: DRBD %s: %v", h.name, action, err)
	w.count("volume " + string(action))
	w.checkVolume()
	h.agents.followDRBD()
	h.endVolumeStep()
}

// followDRBD shows the truth whether the instance is active, and whether it is promoted.
func (a *agents) followDRBD() {
	h, status := a.h, a.h.drbd().Status()
	if !status.Exists {
		a.deactivate(volumeName)
		return
	}
	if a.active[volumeName] == nil {
		a.activate(event.Operation{Name: volumeName, Resource: volumeName})
	}
	p := a.active[volumeName]
	if status.Primary && !p.promoted {
		h.w.truth.Promote(h.w.now, h.name, volumeName)
	}
	if !status.Primary && p.promoted {
		h.w.truth.Demote(h.name, volumeName)
	}
	p.promoted = status.Primary
}

// proposeVolumeChange is plugin.Node.Commit. A change may still be committed after its timeout.
func (h *Host) proposeVolumeChange(change volume.Change) {
	decided := false
	decide := func(err error) {
		if decided {
			return
		}
		decided = true
		h.w.note("%s: %s at serial %d: %v", h.name, change.Kind, change.Serial, err)
		h.daemon.volume.driver.Committed(err)
		h.endVolumeStep()
	}
	h.inLife(volumeCommitTime, func() { decide(errors.New("timed out")) })
	command := cluster.VolumeCommand(volumeName, h.daemon.self, change)
	h.request(event.Request{Commands: []cluster.Command{command}}, func(reply event.Reply) {
		var err error
		if reply.Err != nil {
			err = reply.Err
		}
		h.inLife(h.w.volumeDelay(), func() { decide(err) })
	})
}

func (h *Host) askVolumePeer() {
	w, peer := h.w, h.w.hosts[1-h.index]
	h.inLife(w.volumeDelay(), func() {
		answer, takes := volume.Answer{}, time.Second
		if peer.daemon != nil && w.exchangePackets(h, peer) {
			answer, takes = peer.daemon.volume.driver.Answer(peer.drbd()), w.volumeDelay()
		}
		h.inLife(takes, func() {
			h.daemon.volume.driver.Answered(answer)
			h.endVolumeStep()
		})
	})
}
