package api

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/readiness"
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

// Forecaster works out readiness when somebody asks, one piece of work at a time, and keeps the
// result. It reads published states only, so the core never waits for it.
type Forecaster struct {
	daemon Daemon
	turn   chan struct{} // who works holds it
	hosts  hostFacts     // belongs to who works

	mu     sync.Mutex
	newest *forecast
	doing  chan struct{} // closed when the forecast under way is done; nil: none is
}

// forecast is a report with what it rests on. It does not change.
type forecast struct {
	*readiness.Report
	facts  readiness.Facts
	pairs  bool
	own    map[readiness.Path]bool // what this node did not hear
	looked time.Time
	rest   time.Time // until when no other one is begun unasked
}

// NewForecaster returns the forecaster of a daemon. It does nothing until it is asked.
func NewForecaster(d Daemon) *Forecaster {
	return &Forecaster{daemon: d, turn: make(chan struct{}, 1)}
}

// Readiness answers within about a second, if need be by a forecast that is stale.
func (f *Forecaster) Readiness(ctx context.Context, pairs bool) *Readiness {
	state, local := f.daemon.State()
	if done := f.refresh(state, local, pairs); done != nil && !failingOver(state, local) {
		select {
		case <-done:
		case <-ctx.Done():
		case <-time.After(forecastPatience):
		}
	}
	return f.present(f.kept(), pairs)
}

// fresh asks all nodes anew, and waits for the forecast.
func (f *Forecaster) fresh(ctx context.Context, how depth, pairs bool) (r *Readiness, err error) {
	if state, local := f.daemon.State(); unforeseeable(state, local) != "" {
		return f.present(nil, pairs), nil
	}
	err = f.work(ctx, how, func(facts readiness.Facts) { r = f.present(f.assess(facts, pairs), pairs) })
	return r, err
}

func (f *Forecaster) kept() *forecast {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.newest
}

func (c *forecast) fits(state *cluster.State, local *event.Local, pairs bool) bool {
	return c != nil && c.facts.State == state && (c.pairs || !pairs) && maps.Equal(c.own, ownDeafness(state, local))
}

// refresh begins a forecast unless the kept one will do, and returns what tells of its end.
func (f *Forecaster) refresh(state *cluster.State, local *event.Local, pairs bool) <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	old := f.newest
	if unforeseeable(state, local) != "" || old.fits(state, local, pairs) && time.Since(old.looked) < lookAgain {
		return nil
	}
	if f.doing == nil {
		f.doing = make(chan struct{})
		go func() {
			f.rest(old)
			_ = f.work(context.Background(), askOld, func(facts readiness.Facts) { f.assess(facts, pairs) }) // present says why there is none
			f.mu.Lock()
			defer f.mu.Unlock()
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
		if state, _ := f.daemon.State(); state == before && !old.adopt(state, servicesOf(state, time.Now(), state.Serving)) {
			return
		}
	}
}

// work waits for its turn, gathers the facts, and hands them to do.
func (f *Forecaster) work(ctx context.Context, how depth, do func(readiness.Facts)) error {
	select {
	case f.turn <- struct{}{}:
		defer func() { <-f.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	pause := f.yielding()
	pause()
	f.hosts.gather(context.WithoutCancel(ctx), f.daemon, how) // others go by the answers, too
	state, local := f.daemon.State()
	if why := unforeseeable(state, local); why != "" {
		return refusal(cluster.RefusedNoQuorum, "nothing can be foreseen: %s", why)
	}
	do(readiness.Facts{State: state, Now: time.Now(), Leader: local.Leader, Large: local.Large, Deaf: f.hosts.deaf, Unable: f.hosts.unable, Pause: pause})
	return nil
}

// assess makes a forecast and keeps it. The same facts give the same report.
func (f *Forecaster) assess(facts readiness.Facts, pairs bool) *forecast {
	c := &forecast{facts: facts, pairs: pairs, own: f.hosts.own}
	if old := f.kept(); old != nil && old.facts.State == facts.State && (old.pairs || !pairs) && time.Since(old.Time) < checkAgain &&
		!slices.ContainsFunc(facts.State.Fencings, func(x cluster.Fencing) bool { return x.Open() }) && // it may be overdue by now
		maps.Equal(old.facts.Deaf, facts.Deaf) && maps.Equal(old.facts.Unable, facts.Unable) {
		c.Report, c.pairs = old.Report, old.pairs
	} else {
		var paused time.Duration
		facts.Pause = func() {
			began := time.Now()
			c.facts.Pause()
			paused += time.Since(began)
		}
		c.Report = readiness.New(facts).Assess(servicesOf(facts.State, facts.Now, facts.State.Serving), pairs)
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
		return "the cluster has two histories"
	case state.Stop != nil:
		return state.Stop.String()
	}
	return ""
}

// present puts a forecast, which may be nil, together with how the cluster does now.
func (f *Forecaster) present(c *forecast, pairs bool) *Readiness {
	state, local := f.daemon.State()
	now, known := time.Now().UTC(), asTheNodeKnows(state, local)
	r := &Readiness{Report: readiness.Report{
		Time: now, Index: state.Index, Unknown: unforeseeable(state, local),
		Singles: []readiness.Scenario{}, Fencing: []readiness.FencePath{}, Links: []readiness.Network{},
	}}
	services, holds := servicesOf(known, now, known.Serving), false
	switch {
	case r.Unknown != "":
	case c == nil:
		r.Unknown, r.Stale = "it is being worked out", true
	default:
		r.Report, r.Stale = *c.Report, !c.fits(state, local, pairs)
		if holds = c.adopt(state, services); !pairs {
			r.Pairs, r.SkippedPairs = nil, 0
		}
	}
	r.Services = services
	if nodes := stalledDisks(state, local); nodes != nil && unforeseeable(state, local) == "" {
		withdraw(r, "the state disk is stalled on "+readiness.List(nodes))
	}
	r.Verdict = judge(known, Derive(state, local, f.daemon.Warnings(), now), &r.Report, holds)
	return r
}

// withdraw takes back the scenarios, which assume that every node can commit at once.
func withdraw(r *Readiness, why string) {
	r.Unknown, r.Singles, r.Pairs, r.Skipped, r.SkippedPairs = why, []readiness.Scenario{}, nil, 0, 0
	for i := range r.Services {
		r.Services[i].Ready = false
	}
}

// adopt gives services what the forecast says of them, if they are as they were, and tells
// whether all of them, the nodes and the configuration are.
func (c *forecast) adopt(state *cluster.State, services []readiness.Service) (all bool) {
	all = len(services) == len(c.Services) && c.facts.State.Revision == state.Revision &&
		slices.EqualFunc(c.facts.State.Members, state.Members, func(a, b cluster.Member) bool { return a.State == b.State })
	for i := range min(len(services), len(c.Services)) {
		if is, was := &services[i], &c.Services[i]; is.ID == was.ID && is.State == was.State && slices.Equal(is.On, was.On) {
			is.Next, is.Ready, is.Worst, is.WorstIf, is.Stuck = was.Next, was.Ready, was.Worst, was.WorstIf, was.Stuck
		} else {
			all = false
		}
	}
	return all
}

// Preview foresees what the cluster would do if next were its state.
func (f *Forecaster) Preview(ctx context.Context, next *cluster.State) (*Preview, error) {
	p := &Preview{Effects: []readiness.Effect{}}
	return p, f.work(ctx, askOld, func(facts readiness.Facts) {
		atRisk := map[string]bool{}
		for _, s := range f.assess(facts, false).Services {
			atRisk[s.ID] = s.Worst != nil && s.Worst.Outcome.Lasting()
		}
		m := readiness.New(factsAfter(ctx, f.daemon, facts, next))
		after := m.Assess(servicesOf(next, facts.Now, m.Serving), false).Services
		p.Effects = append(p.Effects, m.Pending...)
		p.Risks = alike(after, "is", "are", func(s *readiness.Service) *Trouble {
			if s.State != readiness.Away {
				return nil
			}
			return &Trouble{Level: LevelFailing, Code: "away", Text: "%s %s away afterwards."}
		})
		p.Risks = append(p.Risks, risks(slices.DeleteFunc(after, func(s readiness.Service) bool { return atRisk[s.ID] }), "afterwards")...)
	})
}
