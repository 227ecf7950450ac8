package serving

import (
	"context"
	"net/netip"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/internal/agent/balancer"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/view/status"
)

// applyLag is how long the stop of a healthy instance waits to learn that it is planned.
const applyLag = time.Second

// balancing connects the balancers to the state and to the operations.
type balancing struct {
	*balancer.Set
	sv         *Serving
	began      time.Time
	configured atomic.Pointer[configuredBalancers]
	running    sync.Map // the primitives of the operations on balanced clones, by their ids
	found      sync.Map // the primitives for which this daemon has a result
}

type configuredBalancers struct {
	revision uint64
	list     []cluster.Balancer
}

func (sv *Serving) openBalancing() (err error) {
	b := &balancing{sv: sv, began: time.Now()}
	b.Set, err = balancer.Open(balancer.Options{
		Node: sv.Node, Boot: sv.Boot, Run: filepath.Join(sv.RunDir, "balancers"), Goals: b.goals, Changed: sv.noteFinding, Log: sv.Log,
		InterfaceFor: func(address netip.Addr, link string) (string, error) {
			return sv.runner.Addresses().InterfaceFor(address, link)
		},
	})
	sv.balancing = b
	return err
}

func (b *balancing) balancers(state *cluster.State) []cluster.Balancer {
	c := b.configured.Load()
	if c == nil || c.revision != state.Revision {
		c = &configuredBalancers{state.Revision, state.Balancers()}
		b.configured.Store(c)
	}
	return c.list
}

func (b *balancing) goals() (goals []balancer.Goal, known bool) {
	state, local := b.sv.Daemon.State()
	self, age := state.Member(local.Node), time.Since(b.began)
	if self == nil || state.IsWitness(self) {
		return nil, state.Index > 0
	}
	lost := b.sv.lostGateways.Load()
	for _, c := range b.balancers(state) {
		served := state.Agreed().ServiceOf(c.Serves)
		if served == nil {
			continue
		}
		// This is read before the health: a probe that ends in between must not make the instance look absent.
		unprobed := slices.ContainsFunc(served.Parts, func(part string) bool { _, found := b.found.Load(part); return !found })
		g := balancer.Goal{
			Balancer: c, Health: b.sv.comparing.health(c.Serves, c.ID), Vacated: state.Vacates(self.Name, served.Parts[0]), CutOff: lost != nil && (*lost)[c.ID] != "",
			Peers: map[string]cluster.Backend{}, RollsAt: state.RollsAt(served),
			Monitored: func() bool {
				monitors := state.Monitors(local.Incarnation, time.Now())
				return !slices.ContainsFunc(served.Parts, func(part string) bool { return monitors[part].Interval == 0 })
			},
		}
		if self.Incarnation.Boot == b.sv.Boot {
			g.Unreached = self.Backend(c.ID).Unreached
		}
		if age < plugin.ProbeGrace && self.Incarnation.Boot == b.sv.Boot && unprobed {
			g.Unprobed = self.Backend(c.ID).State
		}
		for i := range state.Members {
			if m := &state.Members[i]; m != self {
				g.Peers[m.Name] = status.Backend(state, local, m, c.ID, age < 2*state.Config.Detection.Resolve().DeadTime)
			}
		}
		goals = append(goals, g)
	}
	return goals, true
}

// keep follows the state, the peers and the health of the instances.
func (b *balancing) keep(ctx context.Context) {
	for {
		changed := b.sv.Daemon.Changed()
		var poll <-chan time.Time
		if b.Sync() {
			poll = cadence.Next(balancer.Poll)
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-poll:
		}
	}
}

// run starts an operation. The planned stop of a healthy, balanced instance first waits for its
// connections, and for external load balancers; the stop's timeout begins after that.
func (b *balancing) run(op event.Operation) {
	sv := b.sv
	state, _ := sv.Daemon.State()
	served := state.Agreed().ServiceOf(op.Resource)
	var notice time.Duration
	if op.Action == "stop" {
		notice = state.HealthPortDrain(served)
	}
	if served == nil || notice <= 0 && !slices.ContainsFunc(b.balancers(state), func(c cluster.Balancer) bool { return c.Serves == served.ID }) {
		sv.runner.Run(op)
		return
	}
	mayWait := func() bool { return !status.Outdated(sv.Daemon.State()) }
	b.running.Store(op.ID, op.Resource)
	if op.Action == "stop" {
		b.Stopping(op.ID, served.ID)
	}
	switch {
	case op.Action == "start":
		go func() {
			b.Sync() // the server may bind to the address
			sv.InOrder(func() { sv.runner.Run(op) })
		}()
	case op.Action == "stop" && op.Order != 0 && mayWait() && sv.comparing.health(served.ID, "") == plugin.Healthy:
		go func() {
			if b.isPlanned(op) {
				b.drain(sv.life, served, notice, mayWait)
			}
			sv.InOrder(func() { sv.runner.Run(op) })
		}()
	default:
		sv.runner.Run(op)
	}
}

// drain waits for the clients of an instance to leave. That ends if the other instances fail
// meanwhile, because their recovery and the restart of this one wait for the stop.
func (b *balancing) drain(ctx context.Context, v *cluster.Service, notice time.Duration, mayWait func() bool) {
	replaced := func() bool {
		state, local := b.sv.Daemon.State()
		return fitness.In(state).ServesBesides(v, local.Node)
	}
	noticed := time.Now().Add(notice) // a health port returns 503 from the order on
	wasLast := !replaced()
	b.Drain(ctx, v.ID, func() bool { return mayWait() && (wasLast || replaced()) })
	for time.Now().Before(noticed) && ctx.Err() == nil && mayWait() && replaced() {
		time.Sleep(balancer.Poll)
	}
}

// isPlanned reports whether an administrator has asked for a stop. The leader can order it before
// this node has applied the entry that says so.
func (b *balancing) isPlanned(op event.Operation) bool {
	for late := time.After(applyLag); ; {
		changed := b.sv.Daemon.Changed()
		if state, local := b.sv.Daemon.State(); state.StopIsPlanned(local.Node, op.Resource) {
			return true
		}
		select {
		case <-changed:
		case <-late:
			return false
		}
	}
}

// ended takes the result of any operation.
func (b *balancing) ended(r event.Result) {
	if part, ours := b.running.LoadAndDelete(r.ID); ours {
		b.found.Store(part, true)
		b.Stopped(r.ID)
	}
}

// commands returns those that report this node's part in the balancers.
func (b *balancing) commands(self *cluster.Member) []cluster.Command {
	if backends, known := b.Backends(); known {
		return self.SetBackends(backends)
	}
	return nil
}
