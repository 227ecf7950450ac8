package compose

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// project is what this node knows of one resource.
type project struct {
	id      string
	turn    chan struct{} // is held by a start, a stop, a probe or a round
	wake    chan struct{} // has the next round begin at once
	readers chan struct{} // is held while Compose reads the files

	mu        sync.Mutex // guards the fields below, and those of run
	run       *run       // nil on a spare
	interrupt func()     // ends the latest round
	reading   *reading
	secrets   map[string]bool // the values that its env files have had
	sweptAt   time.Time       // when a spare last removed containers
	sweepErr  error           // of its last attempt
	// isClean is set on a spare whose engine had no container of the project when it last answered.
	isClean bool
}

// phase is how far the cluster has come with a project on this node.
type phase string

const (
	starting phase = "starting"
	running  phase = "running"
	stopping phase = "stopping" // also after a start or a stop that has failed
	handed   phase = "handed"   // back to Docker, by 'ha unprotect'
)

// holding is the record of a project that may run on this node. It outlasts the daemon.
type holding struct {
	Boot      string
	Operation event.Operation // the start or the probe that has made it active
	Phase     phase
	Memory    memory
	Seen      sighting
	// IsAsking is set while the engine may be carrying out a request that starts a container.
	IsAsking bool
	// IsReleased is set if the removal of the resource leaves the project running, and with it these Mounts.
	IsReleased bool
	Mounts     []string
}

// run is a holding with what only this daemon knows.
type run struct {
	holding
	spec        builtin.ComposeSpec
	supervision *supervision
	members     []member
	up          *upping // the latest, or nil

	failure    string    // why the monitor fails
	lostAt     time.Time // when a container was first missed while the engine did not answer
	troubledAt time.Time // when a member last did not work
	condition  cluster.ResourceCondition
	obstacle   string

	mounts     []client.ProjectMount
	mountsOf   string // the containers that have them
	definedFor string // the containers at the last look at the definition
}

func newRun(h holding) *run {
	spec, _ := parse(h.Operation.Params) // The operation has reported an error.
	return &run{holding: h, spec: spec, supervision: newSupervision(h.Memory)}
}

func newProject(id string) *project {
	return &project{
		id: id, secrets: map[string]bool{},
		turn: make(chan struct{}, 1), wake: make(chan struct{}, 1), readers: make(chan struct{}, 1),
	}
}

func (a *Agent) project(id string) *project {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.projects[id] == nil {
		a.projects[id] = newProject(id)
	}
	return a.projects[id]
}

func (a *Agent) allProjects() []*project {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Collect(maps.Values(a.projects))
}

func (p *project) poke() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// locked calls a function with the lock held.
func (p *project) locked(do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	do()
}

// withRun does so only if the project may run here, and reports that.
func (p *project) withRun(do func(*run)) (mayRun bool) {
	p.locked(func() {
		if mayRun = p.run != nil; mayRun {
			do(p.run)
		}
	})
	return mayRun
}

// withRunOf is withRun for any resource, of which it keeps no trace.
func (a *Agent) withRunOf(id string, do func(*run)) {
	a.mu.Lock()
	p := a.projects[id]
	a.mu.Unlock()
	if p != nil {
		p.withRun(do)
	}
}

// take waits for the turn.
func (p *project) take(ctx context.Context) (release func(), err error) {
	select {
	case p.turn <- struct{}{}:
		return func() { <-p.turn }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// seize is take for an operation, which does not wait for the end of a round.
func (p *project) seize(ctx context.Context) (release func(), err error) {
	for {
		p.locked(func() {
			if p.interrupt != nil {
				p.interrupt()
			}
		})
		limited, cancel := context.WithTimeout(ctx, pollPause)
		release, err = p.take(limited)
		cancel()
		if err == nil || ctx.Err() != nil {
			return release, err
		}
	}
}

// hold begins a run.
func (a *Agent) hold(p *project, op event.Operation, first phase, rules map[string]rule) error {
	r := newRun(holding{Boot: a.host.Boot, Operation: op, Phase: first, Memory: memory{Rules: rules}})
	p.locked(func() { p.run, p.isClean = r, false })
	return a.change(p, func(*run) {})
}

// change edits a run, if there is one, and brings its record up to date.
func (a *Agent) change(p *project, edit func(*run)) (err error) {
	p.withRun(func(r *run) {
		edit(r)
		r.Memory = r.supervision.clone()
		if stored, _ := a.holdings.Get(p.id); !reflect.DeepEqual(stored, r.holding) {
			err = a.holdings.Put(p.id, r.holding)
		}
	})
	return err
}

// drop ends a run of which nothing is left running.
func (a *Agent) drop(p *project) {
	p.locked(func() { p.run, p.isClean = nil, true })
	if err := a.holdings.Remove(p.id); err != nil {
		a.host.Log.Error("cannot remove the record of a stopped project", "resource", p.id, "error", err)
	}
	a.host.NoteFinding()
	p.poke()
}

// Of a reading that an unchanged stamp confirms.
const (
	routineReading = time.Minute
	anyReading     = 365 * 24 * time.Hour
)

// readPatience is how long anything but a start waits for a reading.
const readPatience = 20 * time.Second

// read is awaitReading for the rounds and inspections, which can ask again.
func (a *Agent) read(ctx context.Context, p *project, spec builtin.ComposeSpec, maxAge time.Duration) (*definition, error) {
	ctx, cancel := context.WithTimeout(ctx, readPatience)
	defer cancel()
	return a.awaitReading(ctx, p, spec, maxAge)
}

// awaitReading returns the definition of a project. It asks Compose only if the files have changed, or if the last
// answer is older than maxAge. The directory may be on storage that hangs. A reading outlasts its caller, or a busy
// host would begin it again and again.
func (a *Agent) awaitReading(ctx context.Context, p *project, spec builtin.ComposeSpec, maxAge time.Duration) (*definition, error) {
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	hangs := errors.New("the directory " + spec.Directory + " cannot be read in time")
	select {
	case p.readers <- struct{}{}:
	case <-ctx.Done():
		return nil, hangs
	}
	r, answered := plugin.Within(ctx, func() (r *reading) {
		defer func() { <-p.readers }()
		p.locked(func() { r = p.reading })
		stamp := stampOf(spec)
		isUnchanged := r != nil && r.stamp == stamp
		if isUnchanged && time.Since(r.at) < r.lasts(maxAge) {
			return r
		}
		if !isUnchanged || r.err != nil {
			p.addSecrets(a.engine.variables(a.life, spec))
		}
		d, err := a.engine.define(a.life, spec)
		r = &reading{definition: d, err: err, stamp: stamp, at: time.Now()}
		p.locked(func() { p.reading = r })
		return r
	})
	if !answered {
		return nil, hangs
	}
	return r.definition, r.err
}

// lasts shortens the life of an error, whose repair may be in any file or package.
func (r *reading) lasts(maxAge time.Duration) time.Duration {
	if r.err != nil {
		return min(maxAge, routinePause/2)
	}
	return maxAge
}

// isLeftAlone reports whether the administrator has taken over a resource, or this node.
func (a *Agent) isLeftAlone(state *cluster.State, id string) bool {
	options, path := state.Config.At(time.Now()), cluster.PathTo(state.Config.Resources, id)
	m := state.Member(a.host.Node)
	if path == nil || m == nil {
		return true
	}
	meta := options.Resource(path)
	return options.Cluster().Maintenance || state.InMaintenance(m.Incarnation) || meta.Maintenance || !meta.Managed
}
