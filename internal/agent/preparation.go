package agent

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// A planned stop first does what makes it short, such as a sync or a checkpoint. That can take long, and the
// resource serves meanwhile. So neither the status nor the history may count that time as downtime.

// preparations tracks that work, by the name of the instance.
type preparations struct {
	changed chan struct{}

	mu       sync.Mutex
	underWay map[string]bool
	took     map[string]time.Duration // in the operation that runs
}

func newPreparations() *preparations {
	return &preparations{changed: make(chan struct{}, 1), underWay: map[string]bool{}, took: map[string]time.Duration{}}
}

// run does the work with which the stop or demotion of a resource begins.
func (p *preparations) run(resource string, work func()) {
	began := time.Now()
	p.update(func() { p.underWay[resource] = true })
	work()
	p.update(func() {
		delete(p.underWay, resource)
		p.took[resource] += time.Since(began)
	})
}

func (p *preparations) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	select {
	case p.changed <- struct{}{}:
	default:
	}
}

// takeTime returns how long a resource's operation has prepared, and forgets that.
func (p *preparations) takeTime(resource string) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	took := p.took[resource]
	delete(p.took, resource)
	return took
}

// Preparing returns the resources that still serve, although their stop or demotion has begun.
func (r *Runner) Preparing() []string {
	r.preparations.mu.Lock()
	defer r.preparations.mu.Unlock()
	return slices.Sorted(maps.Keys(r.preparations.underWay))
}

// PreparingChanged wakes one reader when the result of Preparing may have changed.
func (r *Runner) PreparingChanged() <-chan struct{} { return r.preparations.changed }
