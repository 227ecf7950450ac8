package core

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/core/executor"
)

// restrain makes the executor give up what this node may no longer run, or obey the leader again.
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
	stopsAll := endsAllServices(policy) || policy == executor.Shutdown
	switch {
	case !stopsAll && c.mustYield():
		c.executor.Yield(c.now, c.yields())
	case policy != "":
		c.executor.StopAll(c.now, policy)
	default:
		c.executor.Resume()
	}
}

// inGrace reports whether a node whose lease has ended still keeps its services (SAFETY.md#lease). They
// start elsewhere only after it was fenced, so stopping them sooner would only add an outage.
func (c *Core) inGrace() bool {
	if m := c.memberOfThisBoot(); m != nil && c.state.LossIsFinal(m) {
		return false
	}
	// Other nodes may still rely on a watchdog that the configuration no longer has.
	m := c.state.Member(c.self.Node)
	isCommitted := m != nil && m.WatchdogTimeout > 0
	watched := c.guard.state.Armed || isCommitted
	if watched {
		return false
	}
	return c.now.Boot < c.lease.askedAt+c.leaseDuration()+c.state.Config.QuorumGrace()
}

// mustYield reports whether this node knows that its fencing has begun, and may be readmitted once
// it has stopped its exclusive resources (SAFETY.md#readmission).
func (c *Core) mustYield() bool {
	m := c.memberOfThisBoot()
	return m != nil && c.state.MayBeReadmitted(m)
}

// yields returns the operation by which each instance yields: a stop, a demotion or none.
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

// hasYielded reports whether a node that must yield has done so.
func (c *Core) hasYielded() bool {
	if !c.mustYield() || !c.executor.Knows() || c.executor.Lost() {
		return false
	}
	yields := c.yields()
	return !slices.ContainsFunc(c.executor.Active(), func(r cluster.Running) bool {
		switch yields(r.Instance) {
		case "stop":
			return true
		case "demote":
			return r.Role == cluster.GrantPromoted
		}
		return false
	})
}
