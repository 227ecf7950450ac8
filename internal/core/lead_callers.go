package core

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/fencing"
)

// callSlack is added to the time that another node's call of a device may take.
const callSlack = time.Second

// maxHelpers bounds how many other nodes are asked to call a device.
const maxHelpers = 2

// deviceCall is what the leader waits for: another node's call of a device.
type deviceCall struct {
	call  event.FenceCall
	to    cluster.Incarnation
	begun bool          // the caller has its permission, so the device may be working
	until time.Duration // Mono
	again time.Duration // Mono: when the last message is repeated, since it or its answer may be lost
}

// help is what this node was asked to do for the leader.
type help struct {
	call  event.FenceCall
	from  cluster.Incarnation
	term  uint64
	ready time.Duration // Boot: when that was said
	begun bool
	// answer is what came of it, for as long as the leader may ask again.
	answer *event.FenceResult
	done   time.Duration // Boot: since when there is an answer
}

// keepAnswers is how long the answer to a leader is kept.
const keepAnswers = 10 * time.Minute

// callers returns the nodes that may make a step's call, the best one first. "" is this node, which
// comes first unless its last call of the device has failed. Of the others, those that monitor the
// device come first.
func (c *Core) callers(target string, s fencing.Step) []string {
	if s.OnTarget {
		if target == c.self.Node {
			return []string{""}
		}
		if m := c.state.Member(target); m != nil && c.mayHelp(m, s.Call.Device) {
			return []string{target}
		}
		return nil
	}
	var watching, others []string
	for i := range c.state.Members {
		m := &c.state.Members[i]
		if m.Name == target || !c.mayHelp(m, s.Call.Device) {
			continue
		}
		if h := m.HistoryOf(s.Call.Device); h != nil && h.Active() {
			watching = append(watching, m.Name)
		} else {
			others = append(others, m.Name)
		}
	}
	helpers := slices.Concat(watching, others)
	helpers = helpers[:min(len(helpers), maxHelpers)]
	switch {
	case c.state.Config.Bans(s.Call.Device, c.self.Node):
		return helpers
	case c.lead.unable[s.Call.Device]:
		return append(helpers, "")
	}
	return append([]string{""}, helpers...)
}

// mayHelp tells whether another node may call a device.
func (c *Core) mayHelp(m *cluster.Member, device string) bool {
	if m.Name == c.self.Node || m.State != cluster.NodeOnline || c.state.IsWitness(m) {
		return false
	}
	return c.peer(m.Name).Reachable && !c.state.Config.Bans(device, m.Name)
}

// orderCall asks another node to call a device.
func (c *Core) orderCall(call event.FenceCall) {
	m := c.state.Member(call.Caller)
	if m == nil {
		c.fenceOrdered(call, event.FenceResult{Error: call.Caller + " is not a member"})
		return
	}
	o := &deviceCall{call: call, to: m.Incarnation, until: c.now.Mono + 2*c.detector.Times().Dead}
	if call.Asks() {
		o.begun, o.until = true, c.now.Mono+call.Timeout+c.detector.Times().Dead+callSlack
	}
	c.lead.orders = append(c.lead.orders, o)
	c.sendOrder(o)
}

// sendOrder asks the caller to get ready, or gives it the permission to call.
func (c *Core) sendOrder(o *deviceCall) {
	o.again = c.now.Mono + c.detector.Times().Dead
	c.send(o.call.Caller, event.Message{For: o.to, Fence: &event.FenceOrder{Call: o.call, Go: o.begun && !o.call.Asks()}})
}

// keepOrders gives up what other nodes have not answered in time. A call that may
// have begun is waited for as long as it can last.
func (c *Core) keepOrders() {
	for _, o := range slices.Clone(c.lead.orders) {
		m := c.state.Member(o.call.Caller)
		gone := m == nil || m.Incarnation.Boot != o.to.Boot || m.Off()
		text := ""
		switch {
		case gone:
			text = o.call.Caller + " is gone"
		case !o.begun && (m.Incarnation != o.to || !c.peer(m.Name).Reachable):
			text = o.call.Caller + " is unreachable"
		case c.now.Mono >= o.until:
			text = o.call.Caller + " did not answer in time"
		default:
			if c.now.Mono >= o.again {
				c.sendOrder(o)
			}
			continue
		}
		c.dropOrder(o)
		c.fenceOrdered(o.call, event.FenceResult{Error: text, Took: o.call.Timeout})
	}
}

func (c *Core) dropOrder(o *deviceCall) {
	c.lead.orders = slices.DeleteFunc(c.lead.orders, func(x *deviceCall) bool { return x == o })
}

// orderAnswered takes what another node says of a call.
func (c *Core) orderAnswered(from cluster.Incarnation, r *event.FenceResult) {
	i := slices.IndexFunc(c.lead.orders, func(o *deviceCall) bool {
		return o.to == from && o.call.ID == r.Call.ID && o.call.Order == r.Call.Order
	})
	if i < 0 {
		return
	}
	o := c.lead.orders[i]
	if !r.Ready {
		c.dropOrder(o)
		c.fenceOrdered(o.call, *r)
		return
	}
	if o.begun {
		return
	}
	c.confirmThen(func() {
		stillWaits := slices.Contains(c.lead.orders, o) && !o.begun
		f := c.fencingByID(o.call.ID)
		if !stillWaits || !isOpen(f) || c.spares(f) {
			return
		}
		o.begun, o.until = true, c.now.Mono+o.call.Delay+o.call.Timeout+2*c.detector.Times().Dead+callSlack
		c.sendOrder(o)
	})
}

// fenceOrdered hands the end of another node's call on, as if it were our own.
func (c *Core) fenceOrdered(call event.FenceCall, r event.FenceResult) {
	c.trace("%s %s of %s by %s: ok %t %s", call.Device, call.Action, call.Target.Node, call.Caller, r.OK, r.Error)
	e := event.FenceCalled{Call: call, OK: r.OK, Error: r.Error, Took: r.Took, Output: r.Output, Actions: r.Actions}
	if call.ID&learning != 0 {
		c.learnt(e)
		return
	}
	c.fences.Called(c.now.Mono, e)
}
