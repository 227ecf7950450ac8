package ops

import (
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/core/fencing"
	"linuxha/internal/policy/fitness"
)

// setHold begins or ends an override. One that begins again without a deadline loses the old one.
func (c *Change) setHold(h cluster.Hold, on bool) (*cluster.ConfigChange, error) {
	change := c.edit()
	if on && (c.order.For != 0 || !c.env.State.Until(h).IsZero()) {
		change.Deadline = &cluster.DeadlineChange{Hold: h, For: c.order.For}
	}
	if config.SetHold(&change.Config, h, on); change.Config.Has(h) != on {
		return nil, refusal(cluster.RefusedConflict, "another block of the configuration sets %s: change that with 'ha config edit'", h)
	}
	return change, nil
}

// setMode begins or ends a standby or a maintenance.
func setMode(kind cluster.HoldKind, on bool) func(*Change) error {
	return func(c *Change) error {
		o := &c.order
		// A transient attribute, as from crm_standby -l reboot, would override the configuration.
		if m := c.env.State.Member(o.Node); m != nil {
			if value := m.Attribute(string(kind)); value != "" && settings.IsTrue(value) != on {
				c.add(cluster.Command{Attribute: &cluster.AttributeChange{Node: o.Node, Name: string(kind), Delete: true}})
			}
		}
		_, err := c.setHold(cluster.Hold{Kind: kind, Resource: o.Resource, Node: o.Node}, on)
		return err
	}
}

// keepsServices notes the services that a standby leaves down, and with IfSafe refuses it for them.
func keepsServices(c *Change) error {
	c.Result.Outages = outages(c.env.State, c.env.Now)
	c.Result.Stranded = stranded(c.env.State, c.order.Node, c.Result.Outages)
	if c.order.IfSafe && len(c.Result.Stranded) > 0 {
		return refusal(cluster.RefusedUnsafe, "%s is already in standby, but no other node has taken over %s yet; see 'ha status', or undo the standby with 'ha node online %[1]s'",
			c.order.Node, someOf(c.Result.Stranded))
	}
	next, plan, err := c.outcome()
	if err == nil {
		err = c.noteOutages()
		if why := c.stuckOn(c.order.Node, nil, next, plan); why != "" {
			c.Result.Problem = c.order.Node + " cannot be drained: " + why
		}
	}
	c.Result.QuorumRisk = quorumNeeds(c.env.State, c.order.Node)
	if !c.order.IfSafe {
		if err == nil && len(c.Result.Down) == 0 {
			all, _ := c.objections(c.leaving(c.order.Node), plan)
			c.Result.Gap = all.On(fitness.NoReplacement).Reason()
		}
		return nil // a node can be drained even if no plan can be made
	}
	if c.Result.Problem != "" {
		return unchanged(cluster.RefusedUnsafe, "%s", c.Result.Problem)
	}
	if err == nil && len(c.Result.Down) == 0 {
		c.Result.Down, err = c.unableToStart(next)
	}
	if err == nil && len(c.Result.Down) > 0 {
		return unchanged(cluster.RefusedUnsafe, "with %s in standby, %s; see 'ha ready'", c.order.Node, DescribeOutages(c.Result.Down, c.Result.WhyDown))
	}
	if err != nil {
		return err
	}
	if c.Result.QuorumRisk != "" {
		return unchanged(cluster.RefusedUnsafe, "%s", c.Result.QuorumRisk)
	}
	if len(c.Result.Outages) == 0 {
		return c.guardStop(c.leaving(c.order.Node), "")
	}
	// Where it last ran does not matter: a takeover can succeed and fail a moment later.
	return unchanged(cluster.RefusedUnsafe, "%s should run, but is down; see 'ha status', and repair it or run 'ha resource stop %[1]s'", c.Result.Outages[0])
}

// unableToStart lists the services of the order's node that their next node could not start.
func (c *Change) unableToStart(next *cluster.State) ([]string, error) {
	unable, err := c.env.Unable(next)
	return slices.DeleteFunc(unable, func(id string) bool {
		return !slices.Contains(runsOn(c.env.State, next.Config.FindResource(id)), c.order.Node)
	}), err
}

// WorksWithoutQuorum reports whether a node can act on a request without a commit. Only the end of
// its own standby is possible then, and only for stateless services.
func WorksWithoutQuorum(o client.Order, s *cluster.State, node string) bool {
	return o.Do == "online" && o.Node == node && s.Standby(node) && s.Agreed().HasStateless()
}

// WithoutQuorum adapts the change for a node that cannot commit it.
func (c *Change) WithoutQuorum(node string) {
	if WorksWithoutQuorum(c.order, c.env.State, node) {
		c.Request.Commands, c.Request.EndStandby, c.Result.Uncommitted = nil, true, true
	}
}

// leavesStandby notes that a node stays in standby for a reason that no command sets.
func leavesStandby(c *Change) error {
	node := c.order.Node
	inStandby := func(plan *cluster.Plan, err error) bool {
		return err == nil && outcomeOf(plan, node).State == string(cluster.HoldStandby)
	}
	next, plan, err := c.outcome()
	if !inStandby(plan, err) {
		return nil
	}
	c.Result.Problem = fmt.Sprintf(`%s is still in standby, because of a failure with on_fail = "standby"; run 'ha resource cleanup --node %[1]s'`, node)
	if cleaned, no := next.Suppose(c.env.Now, cluster.Command{Forget: &cluster.HistoryForget{Node: node, Failcount: true}}); no == nil && inStandby(c.env.Schedule(cleaned)) {
		c.Result.Problem = node + " is still in standby, because of a rule in the configuration; change that with 'ha config edit'"
	}
	return nil
}

func fence(c *Change) error {
	c.Request.Fence = &client.FenceRequest{Node: c.order.Node, Action: cluster.FenceReboot}
	if c.order.Off {
		c.Request.Fence.Action = cluster.FenceOff
	}
	return nil
}

func confirmOff(c *Change) error {
	c.Request.Confirm = c.order.Node
	return nil
}

// supposeFenced returns the state once the leader has the node for off.
func supposeFenced(c *Change) (*cluster.State, error) {
	s := c.env.State
	m := s.Member(c.order.Node)
	var commands []cluster.Command
	switch f := c.Request.Fence; {
	case f != nil && !s.Agreed().Fencing:
		return nil, refusal(cluster.RefusedUnsafe, "fencing is disabled in the configuration")
	case f != nil && len(fencing.Routes(s, m.Name, f.Action)) == 0 && !s.WatchdogFences(m, f.Action):
		return nil, refusal(cluster.RefusedNotFound, "%s", fencing.NoRoute(s, m.Name, f.Action))
	case f == nil && m.State != cluster.NodeLost && !m.Cut && !m.Detached:
		return nil, refusal(cluster.RefusedConflict, "%s is %s, not lost: there is nothing to confirm", m.Name, m.State)
	case s.OpenFencing(m.Name) == nil:
		commands = append(commands, cluster.Command{Fence: &cluster.FenceBegin{Target: m.Incarnation, Action: cluster.FenceOff}})
	}
	return c.applied(append(commands, cluster.Command{FenceDone: &cluster.FenceEnd{Target: m.Incarnation, Result: cluster.FencingConfirmed}})...)
}

// removeNode also ends the node's overrides: no command could afterwards, and the next node of
// that name would inherit them.
func removeNode(c *Change) error {
	m := c.env.State.Member(c.order.Node)
	c.add(cluster.Command{Remove: &cluster.Remove{Node: m.Name, RaftID: m.RaftID}})
	if change := editing(c.env.State); config.ForgetNode(&change.Config, m.Name) {
		c.add(cluster.Command{Config: change})
	}
	return nil
}
