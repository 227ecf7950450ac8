// Package forecast computes the readiness of a running cluster on demand, and caches it. It asks
// the nodes for the facts that only they know, and stays out of the way of a failover.
package forecast

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/panics"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/event"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

const (
	// lookAgain is how long the other nodes' word on their links is believed, and checkAgain
	// that on their agents. A forecast is kept no longer than that: rules may depend on the time.
	lookAgain  = 10 * time.Second
	checkAgain = 5 * time.Minute
	// forecastPatience is how long a caller waits before it gets the former forecast instead.
	forecastPatience = time.Second
	// failoverTime is for how long after the loss of a node forecasts leave the processor alone.
	failoverTime = 3 * time.Second
	// restFactor is how many times as long as a forecast took the next one waits, so that those
	// who keep asking a changing cluster get a quarter of a processor.
	restFactor = 3
)

// Source is what a Forecaster needs of the daemon.
type Source interface {
	State() (*cluster.State, *event.Local)
	View() *status.View
	AskHost(ctx context.Context, node string, q client.HostQuestion) (*client.HostView, error)
	CheckAgents(ctx context.Context, questions map[string][]cluster.AgentUse) map[string]NodeAnswer
}

// Forecaster works out readiness when somebody asks, one piece of work at a time, and keeps the
// result. It reads published states only, so the core never waits for it.
type Forecaster struct {
	daemon Source
	turn   chan struct{} // who works holds it
	hosts  hostFacts     // belongs to who works

	surveying chan struct{} // held during a survey of sites

	mu      sync.Mutex
	newest  *forecast
	doing   chan struct{} // closed when the forecast under way is done; nil: none is
	failure error         // of the last one in the background
}

// forecast is a report with what it rests on. It does not change.
type forecast struct {
	*report.Report
	facts  readiness.Facts
	pairs  bool
	own    map[readiness.Path]bool // what this node did not hear
	looked time.Time
	rest   time.Time // until when no other one is begun unasked
}

// New returns the forecaster of a daemon. It does nothing until it is asked.
func New(d Source) *Forecaster {
	return &Forecaster{daemon: d, turn: make(chan struct{}, 1), surveying: make(chan struct{}, 1)}
}

// Current answers within about a second, if need be by a forecast that is stale.
func (f *Forecaster) Current(ctx context.Context, pairs bool) *Result {
	view := f.daemon.View()
	if done := f.refresh(view, pairs); done != nil && !failingOver(view.State, view.Local) {
		select {
		case <-done:
		case <-ctx.Done():
		case <-time.After(forecastPatience):
		}
	}
	f.mu.Lock()
	newest, failure := f.newest, f.failure
	f.mu.Unlock()
	r := present(f.daemon.View(), newest, pairs)
	if newest == nil && failure != nil {
		r.Unknown = failure.Error()
	}
	return r
}

// Fresh asks all nodes anew, and waits for the forecast. Its result has the view that the forecast
// began with: a later one could contradict the scenarios.
func (f *Forecaster) Fresh(ctx context.Context, how Depth, pairs bool) (r *Result, err error) {
	if state, local := f.daemon.State(); unforeseeable(state, local) != "" {
		return present(f.daemon.View(), nil, pairs), nil
	}
	err = f.work(ctx, how, func(view *status.View, facts readiness.Facts) {
		r = present(view, f.assess(view, facts, pairs), pairs)
		state, _ := f.daemon.State()
		r.Stale = r.Stale || state != view.State
	})
	return r, err
}

func (f *Forecaster) kept() *forecast {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.newest
}

func (c *forecast) fits(v *status.View, pairs bool) bool {
	return c != nil && c.facts.State == v.State && (c.pairs || !pairs) && maps.Equal(c.own, ownDeafness(v.State, v.Local)) && maps.Equal(c.facts.CannotTake, cannotTake(v))
}

// refresh begins a forecast unless the kept one will do, and returns what tells of its end.
func (f *Forecaster) refresh(now *status.View, pairs bool) <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	old := f.newest
	if unforeseeable(now.State, now.Local) != "" || old.fits(now, pairs) && time.Since(old.looked) < lookAgain {
		return nil
	}
	if f.doing == nil {
		f.doing = make(chan struct{})
		go func() {
			f.rest(old)
			err := f.work(context.Background(), AskOld, func(view *status.View, facts readiness.Facts) { f.assess(view, facts, pairs) })
			f.mu.Lock()
			defer f.mu.Unlock()
			f.failure = nil
			if _, refused := errors.AsType[*event.Refusal](err); err != nil && !refused { // present explains a refusal
				f.newest, f.failure = nil, err
			}
			close(f.doing)
			f.doing = nil
		}()
	}
	return f.doing
}

// rest waits between two forecasts. That ends early when the cluster has come to rest in a
// state for which the old one gives no verdict.
func (f *Forecaster) rest(old *forecast) {
	for old != nil && time.Now().Before(old.rest) {
		before, _ := f.daemon.State()
		time.Sleep(min(time.Until(old.rest), forecastPatience))
		if state, _ := f.daemon.State(); state == before && !old.adopt(f.daemon.View(), Services(f.daemon.View())) {
			return
		}
	}
}

// With hands do the facts for a forecast of its own. It fails if none can be made.
func (f *Forecaster) With(ctx context.Context, how Depth, do func(readiness.Facts)) error {
	return f.work(ctx, how, func(_ *status.View, facts readiness.Facts) { do(facts) })
}

// work waits for its turn, gathers the facts, and hands them to do.
func (f *Forecaster) work(ctx context.Context, how Depth, do func(*status.View, readiness.Facts)) error {
	select {
	case f.turn <- struct{}{}:
		defer func() { <-f.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	pause := f.yielding()
	pause()
	f.hosts.gather(context.WithoutCancel(ctx), f.daemon, how) // others go by the answers, too
	view := f.daemon.View()
	state, local := view.State, view.Local
	if why := unforeseeable(state, local); why != "" {
		return &event.Refusal{Kind: cluster.RefusedNoQuorum, Text: "no forecast is possible: " + why}
	}
	facts := readiness.Facts{
		State: state, Now: time.Now(), Leader: local.Leader, Large: local.Large,
		Deaf: f.hosts.deaf, Unable: f.hosts.unable,
		Holders: byAddress(state, view.Holders), Unfit: byAddress(state, view.WithoutLink),
		CannotTake: cannotTake(view), Replicas: local.Replicas, Pause: pause,
	}
	return panics.Catch(func() { do(view, facts) })
}

// cannotTake returns why nodes could not take the active tie-breaker.
func cannotTake(v *status.View) map[string]string {
	if v.State.Tiebreaker == nil {
		return nil
	}
	why := map[string]string{}
	for _, n := range v.Nodes {
		why[n.Name] = v.CannotTake(n.Name)
	}
	return why
}

// byAddress returns some nodes of each VRRP address.
func byAddress(s *cluster.State, nodes func(id string) []string) map[string][]string {
	all := map[string][]string{}
	for _, v := range s.Agreed().Services() {
		if v.VRRP {
			all[v.ID] = nodes(v.ID)
		}
	}
	return all
}

// assess makes a forecast and keeps it. The same facts give the same report.
func (f *Forecaster) assess(view *status.View, facts readiness.Facts, pairs bool) *forecast {
	c := &forecast{facts: facts, pairs: pairs, own: f.hosts.own}
	if old := f.kept(); old != nil && old.facts.State == facts.State && (old.pairs || !pairs) && time.Since(old.Time) < checkAgain &&
		facts.State.CrashLoops(old.Time) == nil && // backoffs and bans end without a commit
		old.adopt(view, Services(view)) && // services also change without a commit
		!slices.ContainsFunc(facts.State.Fencings, func(x cluster.Fencing) bool { return x.Open() }) && // it may be overdue by now
		maps.Equal(old.facts.Deaf, facts.Deaf) && maps.Equal(old.facts.Unable, facts.Unable) && maps.Equal(old.facts.CannotTake, facts.CannotTake) &&
		maps.EqualFunc(old.facts.Holders, facts.Holders, slices.Equal) && maps.EqualFunc(old.facts.Unfit, facts.Unfit, slices.Equal) {
		c.Report, c.pairs = old.Report, old.pairs
	} else {
		var paused time.Duration
		facts.Pause = func() {
			began := time.Now()
			c.facts.Pause()
			paused += time.Since(began)
		}
		c.Report = readiness.New(facts).Assess(Services(view), pairs)
		c.rest = time.Now().Add(restFactor * (time.Since(facts.Now) - paused))
	}
	c.looked = time.Now()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.newest = c
	return c
}

// yielding returns what waits while a fail-over is under way. Its patience ends, since a node
// may stay silent without being lost.
func (f *Forecaster) yielding() func() {
	const pause = 100 * time.Millisecond
	patience := 3 * failoverTime
	return func() {
		for ; patience > 0 && failingOver(f.daemon.State()); patience -= pause {
			time.Sleep(pause)
		}
	}
}

// failingOver tells whether a node is about to be lost, or has just been.
func failingOver(state *cluster.State, local *event.Local) bool {
	return slices.ContainsFunc(local.Peers, func(p event.PeerView) bool {
		m := state.Member(p.Node)
		if m == nil || m.State == cluster.NodeOnline {
			return m != nil && !p.Reachable
		}
		return (m.State == cluster.NodeLost || m.State == cluster.NodeFenced) && time.Since(m.Since).Abs() < failoverTime
	})
}

// unforeseeable says why no forecast can be made, "" if one can.
func unforeseeable(state *cluster.State, local *event.Local) string {
	switch {
	case !local.Quorate || len(state.Members) == 0:
		return local.Node + " has no quorum"
	case local.Forked != "":
		return "the nodes' logs have diverged (split brain)"
	case state.Stop != nil:
		return state.Stop.String()
	}
	return ""
}
