// Package compose is the built-in agent ha:compose. It asks Compose for the definition of a project, and the
// Engine API for its containers.
//
// The agent starts the user's own files unchanged, so that 'docker compose up -d' recreates only what has
// changed. It then replaces Docker's restart policy, which would start a second copy on a host that returns:
// the serving node restarts dead containers itself, and all other nodes remove the project's containers.
package compose

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/internal/agent/images"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/records"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// pollPause is the time between two looks at something that is about to change.
const pollPause = 100 * time.Millisecond

// Agent runs the operations of ha:compose.
type Agent struct {
	host     plugin.Host
	engine   engine
	images   *images.Store
	holdings *records.Store[holding] // by resource

	imageReports atomic.Pointer[[]cluster.ImageReport] // the latest
	listsImages  atomic.Bool                           // a list is about to begin

	life context.Context // of the work in the background
	end  context.CancelFunc

	mu       sync.Mutex // guards the fields below
	projects map[string]*project
	move     *volumeMove // the last one
}

// Open returns the agent of a daemon. It does not connect to Docker, which that might start.
func Open(host plugin.Host) (plugin.Agent, error) { return open(host, systemSocket) }

func open(host plugin.Host, socket string) (*Agent, error) {
	a := &Agent{host: host, engine: newEngine(socket), projects: map[string]*project{}}
	isOfThisBoot := func(h *holding) error {
		if h.Boot != host.Boot {
			return errors.New("it is of another boot")
		}
		return nil
	}
	var err error
	if a.holdings, err = records.Open(filepath.Join(host.Run, "compose"), isOfThisBoot); err != nil {
		return nil, err
	}
	for _, id := range a.holdings.Names() {
		h, _ := a.holdings.Get(id)
		a.project(id).run = newRun(h)
	}
	a.images = images.NewStore(imageEngine{a.engine}, host.Log)
	a.imageReports.Store(new([]cluster.ImageReport))
	a.life, a.end = context.WithCancel(context.Background())
	return a, nil
}

// Close ends the pulls and the supervision. The containers keep running.
func (a *Agent) Close() {
	a.end()
	a.images.Close()
	a.awaitMove()
}

// Repair implements plugin.Agent.
func (a *Agent) Repair() (int, error) { return a.holdings.Repair() }

// Run performs one operation.
func (a *Agent) Run(ctx context.Context, op event.Operation) event.Result {
	p := a.project(op.Resource)
	spec, err := parse(op.Params)
	switch {
	case op.Action == "stop":
		return resultOf(ctx, a.stop(ctx, p, op, spec))
	case op.Action == "monitor" && spec.Project != "":
		return a.monitor(ctx, p, op, spec)
	case err != nil:
		return event.Result{Code: cluster.CodeNotConfigured, Reason: err.Error()}
	case op.Action == "start":
		return resultOf(ctx, a.start(ctx, p, op, spec))
	case op.Action == "validate-all":
		return event.Result{}
	}
	return event.Result{Code: cluster.CodeUnimplemented, Reason: "there is no action " + op.Action}
}

func resultOf(ctx context.Context, err error) event.Result {
	if err == nil {
		return event.Result{}
	}
	result := event.Result{Code: cluster.CodeError, Reason: err.Error()}
	if ctx.Err() != nil {
		result.Status = cluster.StatusError // The runner turns that into a timeout or a cancellation.
	}
	return result
}

func parse(params []cluster.NVPair) (builtin.ComposeSpec, error) {
	spec, name, err := builtin.ParseCompose(params)
	if err != nil {
		return spec, plugin.BadParam(name, "%w", err)
	}
	return spec, nil
}

// Conditions implements plugin.Reporter.
func (a *Agent) Conditions() map[string]cluster.ResourceCondition {
	conditions := map[string]cluster.ResourceCondition{}
	for _, p := range a.allProjects() {
		p.withRun(func(r *run) {
			if r.condition.Project != nil {
				conditions[p.id] = r.condition
			}
		})
	}
	return conditions
}

// announce records an event in the background, because a repair must not wait for the log.
func (a *Agent) announce(id, format string, args ...any) {
	e := &cluster.Event{Kind: "resource", Severity: "warning", Node: a.host.Node, Resource: id, Text: fmt.Sprintf(format, args...)}
	a.host.Log.Warn(e.Text, "resource", id)
	if a.host.Daemon != nil {
		go a.host.Daemon.Commit(a.life, cluster.Command{Event: e}) // The journal has it too.
	}
}
