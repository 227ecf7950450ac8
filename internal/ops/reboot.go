package ops

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/policy/fitness"
)

func beginReboot(c *Change) error {
	o := &c.order
	c.Result.Rolling = rebootOrder(c.env.State)
	c.Result.LeftOut = leftOutOfReboot(c.env.State)
	c.add(cluster.Command{Reboot: &cluster.RebootChange{Begin: &cluster.RebootPlan{
		Nodes: c.Result.Rolling, Update: o.Update, IfNeeded: o.IfNeeded, Limit: cmp.Or(o.For, cluster.RebootLimit),
	}}})
	return nil
}

func leftOutOfReboot(s *cluster.State) (nodes []string) {
	included := cluster.NodesToReboot(s)
	for _, m := range s.Members {
		if !slices.Contains(included, m.Name) {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}

func changeReboot(change cluster.RebootChange) func(*Change) error {
	return func(c *Change) error {
		c.add(cluster.Command{Reboot: new(change)})
		return nil
	}
}

// rebootOrder puts the nodes that serve last, and primaries last of all, so that services move once.
func rebootOrder(s *cluster.State) (nodes []string) {
	primaries, services := map[string]int{}, map[string]int{}
	for _, v := range s.Agreed().Services() {
		for _, node := range s.Facts.Service(v).On {
			if services[node]++; v.Promotable {
				primaries[node]++
			}
		}
	}
	nodes = cluster.NodesToReboot(s)
	slices.SortStableFunc(nodes, func(a, b string) int { return cmp.Or(primaries[a]-primaries[b], services[a]-services[b]) })
	return nodes
}

// canRebootAll refuses a rolling reboot that is known to halt at some node.
func canRebootAll(c *Change) error {
	if err := isAccepted(c); err != nil {
		return err
	}
	if why := unsettled(c.env); why != "" {
		return unchanged(cluster.RefusedUnsafe, "%s; see 'ha status', and run 'ha wait' if a start is pending", why)
	}
	for _, node := range c.Result.Rolling {
		slots, why := tryDrain(c.env, node)
		if why != "" {
			return unchanged(cluster.RefusedUnsafe, "%s", why)
		}
		c.Result.SlotWarnings = append(c.Result.SlotWarnings, slots...)
	}
	return nil
}

func canResumeReboot(c *Change) error {
	next, err := c.applied(c.Request.Commands...)
	if err != nil {
		return err
	}
	if why := absentNode(next); why != "" {
		return unchanged(cluster.RefusedUnsafe, "%s; bring it back or remove it first", why)
	}
	if x := next.Reboot; x != nil {
		c.Result.Rolling = x.Nodes[slices.Index(x.Nodes, x.Node):]
	}
	c.Result.LeftOut = leftOutOfReboot(next)
	for _, node := range c.Result.Rolling {
		if why := quorumNeeds(next, node); why != "" {
			return unchanged(cluster.RefusedUnsafe, "%s", why)
		}
	}
	return nil
}

// tryDrain returns the warnings of a node's drain, or why the cluster cannot do without the node.
func tryDrain(env Env, node string) (slotWarnings []string, why string) {
	s := env.State
	if !slices.ContainsFunc(s.Members, func(m cluster.Member) bool { return m.Name != node && s.Config.MayVote(m.Name) }) {
		return nil, "no other node can keep quorum while " + node + " reboots"
	}
	if why := invalidOn(s, node); why != "" {
		return nil, why
	}
	env.forReboot = true
	c, err := Prepare(env, client.Order{Do: "standby", Node: node, IfSafe: true})
	if err != nil {
		return nil, strings.TrimPrefix(err.Error(), nothingChanged)
	}
	return c.Result.SlotWarnings, ""
}

// invalidOn names a service that would not start on a node after its reboot, or returns "".
func invalidOn(s *cluster.State, node string) string {
	table := fitness.In(s)
	for _, v := range s.Agreed().Services() {
		for _, id := range v.Parts {
			if why := table.Invalid(id, node); why != "" && !v.Stopped {
				return why
			}
		}
	}
	return ""
}

func absentNode(s *cluster.State) string {
	for _, m := range s.Members {
		if !cluster.RebootNeeds(s, &m) {
			continue
		}
		if m.State != cluster.NodeOnline {
			return fmt.Sprintf("%s is %s", m.Name, m.State)
		}
		if s.OpenFencing(m.Name) != nil {
			return m.Name + " is being fenced"
		}
	}
	return ""
}

// unsettled returns "" if all nodes are online, and every instance works where the scheduler wants it.
func unsettled(env Env) string {
	s := env.State
	restart := slices.IndexFunc(s.Restarts, func(x cluster.Restart) bool { return x.Step != cluster.RestartWaiting })
	switch why := absentNode(s); {
	case why != "":
		return why
	case restart >= 0:
		return s.Restarts[restart].Resource + " is restarting"
	case s.OpenDrill() != nil:
		return "a drill is under way"
	}
	plan, err := env.Schedule(s)
	if err != nil {
		return err.Error()
	}
	for _, m := range NewPlan(s, &s.Config, plan).Moves {
		if s.Agreed().ServiceOf(m.Instance) != nil {
			return fmt.Sprintf("%s has yet to %s", cluster.ConfiguredID(m.Instance), m.What)
		}
	}
	for _, p := range plan.Placements {
		switch v, m := s.Agreed().ServiceOf(p.Resource), s.Member(p.Node); {
		case v == nil || m == nil:
		case !s.ServesAll(m, []string{p.Resource}):
			return fmt.Sprintf("%s is not ready on %s", p.Resource, p.Node)
		case s.BalancersSkip(m, v.ID):
			return fmt.Sprintf("the balancer does not reach %s on %s", v.ID, p.Node)
		}
	}
	return firstOutage(env)
}

func firstOutage(env Env) string {
	if down := outages(env.State, env.Now); len(down) > 0 {
		return down[0] + " is down"
	}
	return ""
}
