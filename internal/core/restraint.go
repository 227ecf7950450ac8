package core

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/executor"
)

// restrain has the executor give up what this node may no longer keep, or obey the leader again.
func (c *Core) restrain() {
	policy := c.lease.policy
	switch {
	case c.state.Agreed().HasStateless() && (c.leave.alone || c.knowsRemoval()):
		policy = executor.Shutdown
	case c.leave.alone:
		policy = "stop"
	case policy == "stop" && c.inGrace():
		policy = "freeze"
	}
	switch {
	case policy != "stop" && policy != "fence" && policy != executor.Shutdown && c.mustYield():
		c.executor.Yield(c.now, c.yields())
	case policy != "":
		c.executor.StopAll(c.now, policy)
	default:
		c.executor.Resume()
	}
}

// inGrace tells whether a node whose lease has ended still keeps its services (SAFETY.md 8). They
// start elsewhere only after it was fenced, so stopping them sooner would only add an outage.
func (c *Core) inGrace() bool {
	m := c.state.Member(c.self.Node)
	if m != nil && m.Incarnation.Boot == c.self.Boot && c.state.LossIsFinal(m) {
		return false
	}
	watched := c.guard.state.Armed || m != nil && m.WatchdogTimeout > 0 // the configuration may be ahead of that
	if watched {
		return false
	}
	return c.now.Boot < c.lease.askedAt+c.leaseDuration()+c.state.Config.QuorumGrace()
}

// mustYield tells whether this node knows that its fencing has begun, and may be readmitted once
// it has stopped its exclusive resources (SAFETY.md 4).
func (c *Core) mustYield() bool {
	m := c.state.Member(c.self.Node)
	return m != nil && m.Incarnation.Boot == c.self.Boot && c.state.MayBeReadmitted(m)
}

// yields returns how far each instance is brought down for that.
func (c *Core) yields() executor.Yielding {
	state, unmanaged := c.state, c.state.LeftAlone(c.self.Node, c.now.Wall).Instances
	return func(instance string) string {
		switch {
		case slices.Contains(unmanaged, instance):
			return ""
		case state.Exclusive(instance):
			return "stop"
		}
		return "demote"
	}
}

// hasYielded tells whether that is done.
func (c *Core) hasYielded() bool {
	if !c.mustYield() || !c.executor.Knows() || c.executor.Lost() {
		return false
	}
	yields := c.yields()
	return !slices.ContainsFunc(c.executor.Active(), func(r cluster.Running) bool {
		action := yields(r.Instance)
		return action == "stop" || action == "demote" && r.Role == cluster.GrantPromoted
	})
}
