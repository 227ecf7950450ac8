package agent

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"linuxha/internal/agent/fence"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/said"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
	"linuxha/internal/host/spawn"
	"linuxha/internal/view/redact"
)

const (
	defaultFenceTimeout = time.Minute // Pacemaker's stonith-timeout
	maxFenceList        = 128 << 10   // kept of a device's list
	monitorPause        = time.Second // before a device that failed its monitor is asked again
)

var fenceNumber atomic.Uint64 // tells the records of this daemon's fence calls apart

// Fence calls a fence device and returns; the answer comes by Options.Fenced. A
// time-out is a failure, whatever the device may have done.
func (r *Runner) Fence(call event.FenceCall) {
	if call.Timeout <= 0 {
		call.Timeout = defaultFenceTimeout
	}
	id := "fence " + strconv.Itoa(os.Getpid()) + " " + strconv.FormatUint(fenceNumber.Add(1), 10)
	ctx, ok := r.begin(id, call.Delay+call.Timeout)
	if !ok {
		return
	}
	r.mu.Lock()
	r.fences[id] = call
	r.mu.Unlock()
	go func() {
		defer r.working.Done()
		answer := event.FenceCalled{Call: call}
		if cadence.Sleep(ctx, call.Delay) {
			started := time.Now()
			r.callDevice(ctx, id, &answer)
			answer.Took = time.Since(started)
		}
		if !answer.OK && context.Cause(ctx) == errCancelled {
			answer.Error = errCancelled.Error()
		}

		r.mu.Lock()
		cancel := r.running[id]
		delete(r.running, id)
		delete(r.fences, id)
		closed := r.closed
		r.mu.Unlock()
		cancel(nil)
		if !closed { // else the next daemon ends what goes on
			r.o.Fenced(answer)
			r.forget(id)
		}
	}()
}

// CancelFence ends the call with this ID and Order, also during its delay, and kills its agent.
// The answer still comes: the error "cancelled", unless the agent has already succeeded.
// The device may have acted all the same.
func (r *Runner) CancelFence(call event.FenceCall) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, running := range r.fences {
		if running.ID == call.ID && running.Order == call.Order {
			r.running[id](errCancelled)
		}
	}
}

// callDevice calls the agent once: whoever ordered it decides about another try.
func (r *Runner) callDevice(ctx context.Context, id string, answer *event.FenceCalled) {
	call := &answer.Call
	d, err := r.openDevice(ctx, call.Agent, call.Params)
	if err != nil {
		answer.Error = err.Error()
		return
	}
	if call.Action == "metadata" {
		if answer.OK = d.metadata != nil; answer.OK {
			answer.Actions = d.metadata.Actions
		} else {
			answer.Error = call.Agent.Type + " provides no metadata"
		}
		return
	}
	if ctx.Err() != nil { // while the metadata was read
		answer.Error = "the fence agent " + context.Cause(ctx).Error()
		return
	}
	rec := &record{Fence: call.Action + " " + call.Target.Node + " by " + call.Device, Boot: r.o.Boot}
	e, err := r.runDeviceAgent(ctx, id, rec, d, call.Action, call.Target.Node)
	if err != nil {
		answer.Error = err.Error()
		return
	}
	answer.Output, answer.OK, answer.Error = d.answer(call.Action, e)
	if !answer.OK && !call.Asks() && e.cause != errCancelled {
		r.o.Log.Warn("a fence device failed", "device", call.Device, "action", call.Action, "target", call.Target.Node, "attempt", call.Attempt, "error", answer.Error)
	}
}

// device is a fence device with all that a call needs.
type device struct {
	path     string
	settings *cluster.FenceDevice
	metadata *cluster.AgentMetadata // nil if the agent did not tell
	params   []cluster.NVPair       // resolved
	secrets  []string
}

func (r *Runner) openDevice(ctx context.Context, agent cluster.Agent, params []cluster.NVPair) (*device, error) {
	path, err := fence.Path(r.o.FencePath, agent)
	if err != nil {
		return nil, err
	}
	d := &device{path: path}
	if d.settings, err = cluster.ParseFenceDevice(params); err != nil {
		r.o.Log.Warn("a fence device has parameters that are ignored", "agent", agent.Type, "error", err)
	}
	if d.params, err = plugin.ResolveParams(event.Operation{Name: agent.Type, Params: params}); err != nil {
		return nil, err
	}
	d.secrets = said.Secrets(params, d.params)
	// Fencing must not hang on an agent that does not tell about itself.
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if d.metadata, err = r.Metadata(ctx, agent); err != nil {
		r.o.Log.Warn("a fence agent gives no metadata; its plug is passed as port", "agent", agent.Type, "error", err)
	}
	return d, nil
}

func (r *Runner) runDeviceAgent(ctx context.Context, id string, rec *record, d *device, action, target string) (ending, error) {
	input, err := fence.Input(d.settings, d.metadata, action, target, r.withTools(d))
	if err != nil {
		return ending{}, err
	}
	// The variable tells the agents' library that somebody else keeps the time.
	env := append(r.environ(), "PCMK_service=pacemaker-fenced")
	return r.program(ctx, id, rec, spawn.Program{Args: []string{d.path}, Env: env, Dir: "/", Stdin: input})
}

// answer judges what became of the agent.
func (d *device) answer(action string, e ending) (output string, ok bool, problem string) {
	limit := maxOutput
	if action == "list" {
		limit = maxFenceList
	}
	output = cut(redact.Values(d.secrets, said.Plain(strings.TrimSpace(e.output))), limit)
	switch {
	case e.cause != nil:
		return output, false, said.Why("the fence agent "+e.cause.Error(), output)
	case !e.exit.Known || e.exit.Signal != 0:
		return output, false, said.Why(fmt.Sprintf("the fence agent %v", e.exit), output)
	}
	ok, power := fence.Answer(action, e.exit.Code)
	if !ok {
		problem = said.Why(fence.Meaning(e.exit.Code), output)
	} else if power != "" {
		output = power
	}
	return output, ok, problem
}

// runDevice runs an operation on a fence device as a resource: started means
// that this node watches it; every node may use it all the same.
func (r *Runner) runDevice(ctx context.Context, op event.Operation, rec *record) event.Result {
	mark := filepath.Join(r.o.Run, "devices", filepath.Base(op.Name))
	_, err := os.Stat(mark)
	started := err == nil
	switch op.Action {
	case "stop":
		if err := os.Remove(mark); err != nil && !errors.Is(err, os.ErrNotExist) {
			return failed(err)
		}
		return event.Result{}
	case "monitor":
		if tried := rec.Test && op.Interval > 0; !started && !tried { // any node may try whether it reaches the device
			return event.Result{Code: cluster.CodeNotRunning}
		}
		if op.Interval == 0 {
			return event.Result{}
		}
	case "start":
	default:
		return notSupported(op)
	}
	if _, err := fence.Path(r.o.FencePath, op.Agent); err != nil {
		return notInstalled(err)
	}
	d, err := r.openDevice(ctx, op.Agent, op.Params)
	if err != nil {
		return event.Result{Code: cluster.CodeNotConfigured, Status: cluster.StatusDone, Reason: err.Error()}
	}
	var (
		e               ending
		output, problem string
		ok              bool
	)
	for try := 0; try < d.settings.Tries("monitor") && !ok && cadence.Sleep(ctx, time.Duration(try)*monitorPause); try++ {
		if e, err = r.runDeviceAgent(ctx, op.ID, rec, d, "monitor", ""); err != nil {
			return failed(err)
		}
		output, ok, problem = d.answer("monitor", e)
	}
	if !ok {
		return e.result(cluster.CodeError, problem, "")
	}
	if op.Action == "start" {
		if err := os.MkdirAll(filepath.Dir(mark), 0o700); err != nil {
			return failed(err)
		}
		if err := os.WriteFile(mark, nil, 0o600); err != nil {
			return failed(err)
		}
	}
	return event.Result{Output: output}
}

// withTools returns the parameters of a device. Agents of shared disks (fence_scsi) make a
// node's key from what corosync-cmapctl tells, and look for it where corosync has it.
func (r *Runner) withTools(d *device) []cluster.NVPair {
	const path = "corosync_cmap_path"
	set := slices.ContainsFunc(d.params, func(p cluster.NVPair) bool { return p.Name == path })
	if set || r.o.Tools == "" || d.metadata == nil || d.metadata.Parameter(path) == nil {
		return d.params
	}
	return append(slices.Clone(d.params), cluster.NVPair{Name: path, Value: filepath.Join(r.o.Tools, "corosync-cmapctl")})
}
