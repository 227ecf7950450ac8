package compose

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/host/cadence"
)

// The pauses between two rounds of a project. An event of the engine ends any of them.
const (
	routinePause = 10 * time.Second
	busyPause    = 250 * time.Millisecond // while a container does not work
	silentPause  = time.Second            // while the engine does not answer
)

// Duties implements plugin.Feature. A hung engine or file system must not delay a shutdown.
func (a *Agent) Duties() plugin.Duties { return plugin.Duties{Detached: []plugin.Task{a.watch}} }

// specs are those of the projects that this node may run, by resource.
type specs map[string]builtin.ComposeSpec

func (a *Agent) specsOf(state *cluster.State) specs {
	all := specs{}
	if m := state.Member(a.host.Node); m != nil && !state.IsWitness(m) {
		for _, r := range state.Config.Projects() {
			all[r.ID] = builtin.ComposeSpecOf(&state.Config, r)
		}
	}
	return all
}

// watch follows the configuration. Without a project in that, it never connects to Docker.
func (a *Agent) watch(ctx context.Context) {
	var watched specs
	var revision uint64
	var records string
	endWatching := func() {}
	defer func() { endWatching() }()
	for ctx.Err() == nil {
		changed := a.host.Daemon.Changed()
		state := a.host.State()
		if state.Revision != revision || watched == nil {
			revision = state.Revision
			if wanted := a.specsOf(state); watched == nil || fmt.Sprint(wanted) != fmt.Sprint(watched) {
				endWatching()
				a.unlockRemoved(ctx, watched, wanted)
				watched, endWatching = wanted, a.beginWatching(ctx, wanted)
			}
			a.pokeAll()
		}
		var recheck <-chan time.Time
		if len(watched) > 0 {
			recheck = cadence.Next(plugin.ReportPause)
		}
		if now := fmt.Sprint(state.Projects, a.keepImages(ctx, state, watched)); now != records {
			records = now
			a.host.Daemon.Wake(plugin.Spares)
			a.pokeAll()
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-a.images.PullEnded():
		case <-recheck:
		}
		cadence.Sleep(ctx, pollPause)
	}
}

func (a *Agent) pokeAll() {
	for _, p := range a.allProjects() {
		p.poke()
	}
}

// beginWatching runs the rounds of some projects, and follows the engine's events for them.
func (a *Agent) beginWatching(ctx context.Context, watched specs) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	var tasks sync.WaitGroup
	byName := map[string]*project{}
	for id, spec := range maps.All(watched) {
		p := a.project(id)
		byName[spec.Project] = p
		tasks.Go(func() { a.tend(ctx, p, spec) })
	}
	if len(watched) > 0 {
		tasks.Go(func() { a.listen(ctx, byName) })
	}
	return func() {
		cancel()
		tasks.Wait()
	}
}

// listen passes the engine's events to the projects, which it has by their names.
func (a *Agent) listen(ctx context.Context, projects map[string]*project) {
	connected := func() {
		for _, p := range projects {
			p.withRun(func(r *run) { r.supervision.noteEngineReturn(r.Seen.ran(), time.Now()) })
			p.poke()
		}
		a.refreshImages()
	}
	take := func(x engineEvent) {
		if x.Type == "image" {
			a.refreshImages()
		} else if p := projects[x.Actor.Attributes[projectLabel]]; p != nil {
			p.withRun(func(r *run) { r.note(x) })
			p.poke()
		} else if p := projects[x.Actor.Attributes[lockLabel]]; p != nil {
			p.poke()
		}
	}
	for {
		a.engine.followEvents(ctx, connected, take)
		a.pokeAll()
		if !cadence.Sleep(ctx, silentPause/2) {
			return
		}
	}
}

// note leaves out what is no step of an administrator's update.
func (r *run) note(x engineEvent) {
	isUpping := r.Phase == starting || r.up.isRunning()
	isOwn := isUpping && (x.Action == "create" || x.Action == "destroy")
	if isOwn || isOneOff(x.Actor.Attributes) {
		return
	}
	if x.Action == "start" {
		r.supervision.ByHand[x.Actor.ID] = !isUpping
	}
	r.supervision.note(x, time.Now())
}

// tend runs the rounds of a project.
func (a *Agent) tend(ctx context.Context, p *project, spec builtin.ComposeSpec) {
	var findings string
	for {
		release, err := p.take(ctx)
		if err != nil {
			return
		}
		round, cancel := context.WithCancel(ctx)
		var current phase
		p.locked(func() { p.interrupt = cancel })
		p.withRun(func(r *run) { current = r.Phase })
		pause := routinePause
		switch current {
		case running:
			pause = a.serve(round, p)
		case "", handed: // A project that was handed back is configured again, and awaits its probe.
			a.sweep(round, p, spec)
		}
		cancel()
		release()
		if current == "" {
			a.makeRoomForFiles(p.id, spec)
			findings = a.inspectAgain(ctx, p, spec, findings)
		}
		select {
		case <-ctx.Done():
			return
		case <-p.wake:
		case <-time.After(pause):
		}
	}
}
