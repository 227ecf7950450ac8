// Package check runs the health checks of the resources that are active on this node. It follows
// their operations, completes a start at the first pass, and turns a failed check into a failed
// monitor where that can help. Checks never decide a probe or a stop, so they have no part in who owns a resource.
package check

import (
	"cmp"
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/policy/traffic"
)

// Options connect a Supervisor to the daemon. All are required.
type Options struct {
	Prober
	// Checks returns those that are configured now, by resource.
	Checks func() map[string]cluster.NodeChecks
	// Reported returns what an earlier daemon has found of the check with a key.
	Reported func(resource, key string) cluster.Finding
	// FailsEverywhere tells whether the other instances serve without passing that check.
	FailsEverywhere func(resource, key string) bool
	// NeedsLaterMember tells whether a page may fail in this way for lack of a later member of the resource's group.
	NeedsLaterMember func(resource string, symptom traffic.Symptom) bool
	// Vacated tells whether a resource is about to be stopped here.
	Vacated func(resource string) bool
	// StalledVolume returns a mirrored volume below a resource whose writes wait for the other node, or "".
	StalledVolume func(ctx context.Context, resource string) string
	// YieldResyncs slows down the resyncs that may hold a resource up, and returns when it has last slowed one.
	YieldResyncs func(ctx context.Context, resource string) time.Time
	// IsMending tells whether a part of a resource is being restarted, while the resource itself counts as running.
	IsMending func(resource string) bool
	// LastRestart returns when a part of a resource was last started, or the zero time.
	LastRestart func(resource string) time.Time
	// Forwarded returns where a proxy of a resource passes on the connections to an address, or the zero value.
	Forwarded func(resource string, address netip.AddrPort) netip.AddrPort
	// HasClients tells whether this node receives the clients of a resource.
	HasClients func(resource string) bool
	// Decide tells whether stopping an instance can help. It may run validate until ctx ends.
	Decide func(ctx context.Context, f fitness.Failure) fitness.Decision

	Notices func(event.ResourceNotice) // has a resource monitored at once
	Changed func()                     // Reports has changed; it must not block
	Compare func()                     // Results has news for the peers; it must not block
	Log     *slog.Logger
}

// Supervisor runs checks. Its methods may be called from any goroutine.
type Supervisor struct {
	o Options

	mu        sync.Mutex // guards the fields below, and all instances
	closed    bool
	upgrading func(resource string) bool
	instances map[string]map[string]*instance // by resource, then by the name that agents use
}

// instance is a resource that is active on this node, or was until recently.
type instance struct {
	name, resource   string
	active, promoted bool
	busy             bool // an operation is changing it
	paused           bool // by maintenance: only the checks that fail are probed
	watches          map[cluster.Check]*watch
	last             findings                 // stand while nothing watches it
	suspended        []traffic.Check          // likewise
	observed         cluster.Observations     // stand while it is active, also in maintenance
	lapses           map[cluster.Check]*Lapse // the newest of each check; they outlast the watches
	probed           time.Time                // its last probe operation
	monitored        time.Time                // its last recurring monitor that has passed
	hang             Lapse                    // the newest one that a monitor has found
	ended            time.Time                // its last operation other than a monitor
	relieved         time.Time                // when a resync has last yielded to it
	interrupt        func()                   // ends the recurring monitor in progress
	exit             string                   // how its process has ended since the last operation began
	backoff          time.Duration            // the least duration of its next start that fails by an exit
}

// watch is one check of one instance.
type watch struct {
	tracker
	latest string // the reason of the newest outcome
	output string // of its command in that outcome, if that has failed
	cancel func()

	lapse               *Lapse
	firstPass, lastPass time.Time     // of the newest passes in a row
	usualTime           time.Duration // of the newest pass outside a lapse
	failsCheaply        bool          // the newest failure has cost the server little

	retry   chan struct{} // ends the pause before the next probe
	retried chan struct{} // is closed after that probe; nil if no peer waits for it
}

// keepFinding is how long the finding of a stopped instance stands. It outlasts the longest restart
// backoff, so that an address does not return to an instance between two attempts.
const keepFinding = 2 * time.Minute

// New returns a Supervisor that knows of no active resource.
func New(o Options) *Supervisor {
	return &Supervisor{o: o, instances: map[string]map[string]*instance{}}
}

// Close ends all checks.
func (s *Supervisor) Close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.Refresh()
}

// Refresh applies a change of the configuration, and forgets instances that have stopped.
func (s *Supervisor) Refresh() {
	checks := s.o.Checks()
	s.mu.Lock()
	defer s.mu.Unlock()
	for resource, instances := range s.instances {
		for name, i := range instances {
			s.reconcile(i, checks[resource], 0)
			if !i.active && !i.busy && (len(i.last) == 0 || time.Since(i.ended) > keepFinding) {
				delete(instances, name)
			}
		}
		if len(instances) == 0 {
			delete(s.instances, resource)
		}
	}
}

// Findings returns the worst finding of each resource that has any.
func (s *Supervisor) Findings() map[string]cluster.Finding {
	worst := map[string]cluster.Finding{}
	for resource, r := range s.Reports() {
		worst[resource] = r.Finding()
	}
	return worst
}

// Health returns that of a primitive's best instance.
func (s *Supervisor) Health(resource string) (health plugin.Health) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, i := range s.instances[resource] {
		switch {
		case !i.active, s.isUpgrading(resource):
		case i.results().Failed() != nil:
			health = plugin.Unhealthy
		default:
			return plugin.Healthy
		}
	}
	return health
}

// Runs tells whether a primitive is active here, and whether it is promoted.
func (s *Supervisor) Runs(resource string) (active, promoted bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, i := range s.instances[resource] {
		active, promoted = active || i.active && !i.busy, promoted || i.promoted
	}
	return active, promoted
}

// failure describes a failed check of the instance, for the decision about a restart.
func (i *instance) failure(w *watch) fitness.Failure {
	return fitness.Failure{
		Resource: i.resource,
		Check:    w.recent.Key,
		Futile:   w.isFutile(time.Now()),
		Insists:  w.insists,
		Answers:  i.results().Answers(),
		Relieved: time.Since(i.relieved) < reliefTime,
	}
}

func (i *instance) find(match func(*watch) bool) *watch {
	for _, w := range i.watches {
		if match(w) {
			return w
		}
	}
	return nil
}

// reconcile makes the watches of an instance what its state and its checks ask for. After a
// start or promotion, new ones have the time startLimit to pass.
func (s *Supervisor) reconcile(i *instance, configured cluster.NodeChecks, startLimit time.Duration) {
	checks := configured.Checks
	found := i.findings()
	i.paused = configured.Paused
	if configured.Paused && !slices.ContainsFunc(found.sorted(), cluster.CheckResult.Fails) { // maintenance must not return traffic to an unhealthy instance
		checks = nil
	}
	runs := i.active && !i.busy && !s.closed
	i.forgetObservations(configured.Checks)
	if !runs && len(checks) > 0 {
		i.last, i.suspended = found, i.results().Checks
	}
	for c, w := range i.watches {
		if !runs || !c.AppliesTo(i.promoted) || !slices.Contains(checks, c) {
			w.cancel()
			delete(i.watches, c)
		}
	}
	for n, c := range checks {
		if runs && c.AppliesTo(i.promoted) && i.watches[c] == nil {
			w := &watch{tracker: newTracker(c, i.last.of(cluster.CheckKey(c))), retry: make(chan struct{}, 1)}
			w.lead = w.Interval * time.Duration(n) / time.Duration(len(checks))
			if startLimit > 0 {
				w.start(time.Now(), startTime(c, checks, startLimit))
			}
			ctx, cancel := context.WithCancel(context.Background())
			i.watches[c], w.cancel = w, cancel
			go s.run(ctx, i, w)
			s.o.Compare()
		}
	}
	i.reconcileLapses(runs)
	if runs || len(checks) == 0 {
		i.last, i.suspended = nil, nil
	}
}

// startTime returns how long a check has to pass after a start. One that cannot fail the start gets only its
// usual time. Beside a liveness check a page gets the whole limit, because a server answers before it serves.
func startTime(c cluster.Check, all []cluster.Check, limit time.Duration) time.Duration {
	if c.Restarts() || settings.RequestsPage(c) && slices.ContainsFunc(all, settings.IsLiveness) {
		return limit
	}
	c = c.WithDefaults()
	return time.Duration(c.Fall) * c.Interval
}

// run repeats a check until ctx ends. One probe that hangs delays the next.
func (s *Supervisor) run(ctx context.Context, i *instance, w *watch) {
	for ctx.Err() == nil {
		began := time.Now()
		retried, paused := s.beginProbe(i, w)
		if !paused {
			s.probe(ctx, i.resource, w.Check, func(o outcome) {
				took := time.Since(began) // The excuse can take long.
				o = s.excuse(ctx, i.resource, o)
				s.relieve(ctx, i, w, o)
				s.take(ctx, i, w, began, took, o)
			})
		}
		if retried != nil {
			close(retried)
		}
		s.mu.Lock()
		next, failing := began.Add(w.pause(began)), w.fails > 0
		s.mu.Unlock()
		next = s.timeRecovery(ctx, i, w, next)
		retry := w.retry
		if failing { // a peer has asked during the probe that failed
			retry = nil
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Until(next)):
		case <-retry:
			cadence.Sleep(ctx, time.Until(began.Add(retryGap)))
		}
	}
}

// beginProbe takes the request of the peers that wait for the next probe, if there is one.
func (s *Supervisor) beginProbe(i *instance, w *watch) (retried chan struct{}, paused bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	select {
	case <-w.retry:
	default:
	}
	retried, w.retried = w.retried, nil
	return retried, i.paused && w.healthy()
}

func (s *Supervisor) take(ctx context.Context, i *instance, w *watch, began time.Time, took time.Duration, o outcome) {
	isMending := s.o.IsMending(i.resource)
	s.mu.Lock()
	if ctx.Err() != nil { // the probe was cut short
		s.mu.Unlock()
		return
	}
	before, was := w.finding, w.summary()
	withdrawsDuringStart := w.starting && !w.Restarts() && w.latest != ""
	if withdrawsDuringStart && s.o.FailsEverywhere(i.resource, w.recent.Key) {
		w.grace = time.Now() // the start is not why it fails
	}
	o.isExpected = isMending && !w.starting
	w.add(time.Now(), o)
	w.followLapse(began, began.Add(took), o)
	w.latest, w.output = o.reason, o.output
	seesOther := o.verdict <= warned && i.observe(w, o)
	isNews := w.isFalling() || w.summary().Failed != was.Failed
	after, undecided, failure := w.finding, o.verdict == failed && w.needsDecision(), i.failure(w)
	s.mu.Unlock()

	if isNews {
		s.o.Compare()
	}
	if after != before {
		s.o.Log.Info("a health check has changed", "resource", i.name, "check", cluster.CheckName(w.Check), "state", cmp.Or(after.State, "passing"), "reason", after.Reason)
		if o.output != "" { // it may quote a secret, so it stays out of the replicated state
			s.o.Log.Info("the output of a failed check", "resource", i.name, "reason", o.reason, "output", o.output)
		}
	}
	if after != before || seesOther {
		s.o.Changed()
	}
	if !undecided {
		return
	}
	decision := s.o.Decide(ctx, failure)
	s.mu.Lock()
	w.recovery.Add(time.Now(), decision)
	fails, interrupt := w.failsMonitor() && ctx.Err() == nil, i.interrupt
	s.mu.Unlock()
	if fails {
		if interrupt != nil {
			interrupt()
		}
		s.o.Notices(event.ResourceNotice{Name: i.name, Reason: o.reason})
	}
}
