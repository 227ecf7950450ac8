// Package ip is the built-in agent ha:ip: an address that moves between nodes.
// It works in the daemon, by netlink: a start is two requests to the kernel and
// a burst of announcements.
package ip

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"linuxha/internal/agent/ip/claimer"
	"linuxha/internal/agent/ip/routing"
	"linuxha/internal/agent/ip/speaker"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/records"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// Options configure the agent.
type Options struct {
	// Run is the directory in which it keeps what starts have added in this Boot.
	Run, Boot string
	// Started is what starts have added before there was such a directory, by resource.
	Started map[string]netip.Prefix
	// Lost: the records of this boot were lost, so nobody knows what starts have added.
	Lost bool
	// Links are this node's addresses on the cluster links, with or without a port.
	Links []string
	// Host serves the VRRP speakers, and knows the grants.
	Host plugin.Host

	Notices   func(event.ResourceNotice)
	Announced func(Announcement)
	Log       *slog.Logger
}

// Announcement says that the neighbours were first told of an address.
type Announcement struct {
	Resource string
	Address  netip.Addr
	At       time.Time
}

// Agent runs the operations of ha:ip, and watches the addresses of those that are
// started.
type Agent struct {
	o     Options
	done  chan struct{}
	added *records.Store[added] // by resource
	limit limiter
	grace time.Duration // for a lost carrier

	claims   *claimer.Set
	routes   *routing.Set
	speakers *speaker.Set
	speaking *records.Store[speaking] // by resource

	mu      sync.Mutex
	closed  bool
	held    map[string]*holding // by resource
	waiting map[string]config   // by resource: started in vain for want of a link that serves
}

// holding is an address that is here on the cluster's behalf.
type holding struct {
	resource string
	config   config
	place    place
	since    time.Time
	stop     chan struct{} // closed to end the announcements
	untold   bool          // the first announcement has yet to leave
	broken   string        // what was last noticed to be wrong

	contested string // who else was found to have the address
	restores  limiter
}

// New returns the agent, watching.
func New(o Options) (*Agent, error) {
	added, err := openAdded(o)
	if err != nil {
		return nil, fmt.Errorf("read which addresses were added: %w", err)
	}
	a := &Agent{o: o, done: make(chan struct{}), added: added, grace: builtin.CarrierGrace, held: make(map[string]*holding), waiting: make(map[string]config)}
	if a.speaking, err = openSpeaking(o); err != nil {
		return nil, fmt.Errorf("read which VRRP speakers were started: %w", err)
	}
	if a.claims, err = claimer.Open(claimer.Options{Node: o.Host.Node, Run: o.Run + "-claims", Boot: o.Boot, Changed: o.Host.NoteFinding, Log: o.Log}); err != nil {
		return nil, fmt.Errorf("read which addresses were claimed: %w", err)
	}
	if a.routes, err = routing.Open(o.Run+"-routes", o.Boot, o.Log); err != nil {
		return nil, fmt.Errorf("read which routes were added: %w", err)
	}
	a.speakers = speaker.NewSet(o.Host)
	a.watch()
	a.resumeSpeakers()
	return a, nil
}

// Close ends watching and announcing; the addresses stay, unless a VRRP peer takes them.
func (a *Agent) Close() {
	a.closeSpeakers()
	a.claims.Close()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed {
		return
	}
	a.closed = true
	close(a.done)
	for _, h := range a.held {
		close(h.stop)
	}
	a.held, a.waiting = nil, nil
}

// Run performs one operation. Of its Result, the identity and times are the caller's.
func (a *Agent) Run(ctx context.Context, op event.Operation) event.Result {
	if op.Action == "stop" { // whatever the parameters have become
		a.claims.Release(cluster.ConfiguredID(op.Name))
		return a.stop(ctx, op)
	}
	c, err := parseConfig(op.Params)
	if err != nil {
		return event.Result{Code: cluster.CodeNotConfigured, Reason: err.Error()}
	}
	if c.vrrp {
		return a.runSpeaker(op, c)
	}
	if c.routed {
		return a.runClaimed(ctx, op, c)
	}
	return a.runLocal(ctx, op, c)
}

// runLocal performs an operation on this host's interfaces.
func (a *Agent) runLocal(ctx context.Context, op event.Operation, c config) event.Result {
	switch op.Action {
	case "start":
		return a.start(ctx, op, c)
	case "monitor":
		return a.monitor(ctx, op, c)
	case "reload", "reload-agent":
		return a.reload(op, c)
	case "validate-all":
		return event.Result{}
	}
	return unimplemented(op)
}

func unimplemented(op event.Operation) event.Result {
	return event.Result{Code: cluster.CodeUnimplemented, Reason: "ha:ip has no action " + op.Action}
}

func failed(err error) event.Result {
	return event.Result{Code: cluster.CodeError, Status: cluster.StatusError, Reason: err.Error()}
}

func (a *Agent) start(ctx context.Context, op event.Operation, c config) event.Result {
	a.release(op.Name) // what is announced begins anew
	p, err := find(c, a.startOf(op.Name))
	if err != nil {
		return failed(err)
	}
	if p != nil && p.problem() != "" {
		return event.Result{Code: cluster.CodeError, Reason: p.problem()}
	}
	asked := true
	if p == nil {
		var problem string
		if p, problem = a.serving(c); problem != "" {
			return a.notReady(op.Name, c, problem)
		}
		var result *event.Result
		if result, asked = a.takeOver(ctx, op, c, p); result != nil {
			return *result
		}
	}
	a.adopt(op.Name, p)
	a.hold(op.Name, c, p)
	if !asked {
		go a.checkLater(op)
	}
	if c.addr.Is4() {
		a.promoteSecondaries(p)
	}
	return a.keepRoutes(op, c)
}

// takeOver adds the address, unless somebody else answers for it. It returns false if
// that is still to be asked.
func (a *Agent) takeOver(ctx context.Context, op event.Operation, c config, p *place) (result *event.Result, asked bool) {
	asked = !p.canAsk()
	if !asked && !op.SkipDuplicateCheck {
		var problem string
		if problem, asked = a.checkFirst(ctx, op.Name, p, c); problem != "" {
			return &event.Result{Code: cluster.CodeError, Reason: problem}, true
		}
	}
	err := context.Cause(ctx)
	if err == nil {
		err = a.add(op.Name, c, p)
	}
	if err != nil {
		result := failed(fmt.Errorf("add %v to %s: %w", p.prefix, p.name, err))
		return &result, true
	}
	return nil, asked
}

func (a *Agent) monitor(ctx context.Context, op event.Operation, c config) event.Result {
	p, err := findSettled(ctx, c, a.startOf(op.Name), a.grace)
	if err != nil {
		return failed(err)
	}
	if p == nil {
		p, err = a.restore(ctx, op, c)
	}
	if p == nil {
		a.release(op.Name)
		reason := fmt.Sprintf("address %v is not here", c.addr)
		if err != nil {
			reason += ": " + err.Error()
		}
		return event.Result{Code: cluster.CodeNotRunning, Reason: reason}
	}
	a.adopt(op.Name, p)
	contested := a.hold(op.Name, c, p)
	if problem := cmp.Or(p.problem(), contested); problem != "" {
		return event.Result{Code: cluster.CodeError, Reason: problem}
	}
	return a.restoreRoutes(op, c)
}

// reload takes over what may change while the address stays.
func (a *Agent) reload(op event.Operation, c config) event.Result {
	mine := a.startOf(op.Name)
	p, err := find(c, mine)
	if err != nil {
		return failed(err)
	}
	if p == nil {
		return event.Result{Code: cluster.CodeNotRunning, Reason: fmt.Sprintf("address %v is not here", c.addr)}
	}
	if c.addr.Is6() && mine.Address.IsValid() {
		if err := setLifetime(c, p); err != nil {
			return failed(fmt.Errorf("change %v on %s: %w", p.prefix, p.name, err))
		}
	}
	a.hold(op.Name, c, p)
	return a.keepRoutes(op, c)
}

// hold begins, or goes on, watching and announcing an address that is at p. A daemon
// that finds the address after a restart begins here, too. It returns who else was found
// to have the address.
func (a *Agent) hold(resource string, c config, p *place) (contested string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed {
		return ""
	}
	delete(a.waiting, resource)
	old := a.held[resource]
	if old != nil && old.config.addr == c.addr && old.place.index == p.index {
		changed := old.config != c
		old.place, old.config = *p, c
		if changed {
			a.goOn(old, len(pauses)+1, c.interval)
		}
		return old.contested
	}
	if old != nil {
		close(old.stop)
	}
	h := &holding{resource: resource, config: c, place: *p, since: time.Now(), stop: make(chan struct{}), broken: p.problem(), restores: limiter{window: time.Minute}}
	a.held[resource] = h
	if h.broken == "" && p.hasNeighbours() {
		a.tell(h)
	}
	return ""
}

// release ends watching and announcing; it returns what was held.
func (a *Agent) release(resource string) *holding {
	a.mu.Lock()
	defer a.mu.Unlock()
	h := a.held[resource]
	if h != nil {
		close(h.stop)
		delete(a.held, resource)
	}
	return h
}
