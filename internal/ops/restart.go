package ops

import (
	"cmp"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/policy/fitness"
)

func restart(c *Change) error {
	s := c.env.State
	// A member of a cloned group cannot stop on one node without its group, but the members before it
	// may be storage, whose failed stop fences the node.
	if id, v := c.order.Resource, s.Agreed().ServiceOf(c.order.Resource); v != nil && len(s.ActiveOn(c.resource())) > 1 && s.RollingOrder(id) == nil && s.RollingOrder(v.ID) != nil {
		if v.Stateless || v.Parts[0] == id {
			c.order.Resource, c.Result.Resource = v.ID, v.ID
		} else {
			c.Result.Problem = id + " stops on all nodes at once; 'ha resource restart " + v.ID + "' restarts its whole group, one node at a time"
		}
	}
	c.Result.From = s.ActiveOn(c.resource())
	x := &cluster.Restart{Resource: c.order.Resource, Rolling: s.RollingOrder(c.order.Resource)}
	if x.Rolling != nil && c.database() == "" { // a primary stays last
		x.Rolling = turnOrder(s, s.Agreed().ServiceOf(x.Resource), x.Rolling)
	}
	x.Limit, c.Result.Rolling = s.RestartStepLimit(x.Resource, cmp.Or(c.order.For, cluster.RestartLimit)), x.Rolling
	c.add(cluster.Command{Restart: x})
	return nil
}

// supposeRestart returns the state in the first step, whatever format is in use.
func supposeRestart(c *Change) (*cluster.State, error) {
	next := *c.env.State
	x, no := next.NewRestart(c.order.Resource)
	if no != nil {
		return nil, rejected(no)
	}
	next.Restarts = append(slices.Clip(next.Restarts), x.Roll(c.Result.Rolling))
	return &next, nil
}

func canRestart(c *Change) error {
	if err := keepsDatabaseUp(c); err != nil {
		return err
	}
	if err := canStop(c); err != nil {
		return err
	}
	return cmp.Or(passesValidation(c), sparesFormerVersion(c), canStart(c), guestsCanBoot(c), guardRestart(c))
}

// sparesFormerVersion refuses to give a healthy instance the version at which an update has halted.
func sparesFormerVersion(c *Change) error {
	s := c.env.State
	for _, x := range s.Rollouts {
		if node := s.RecoversFirst(&x); node != "" && c.resource().Contains(x.Resource) && (!slices.Contains(c.Result.From, node) || !fitness.In(s).CanStart(x.Resource, node)) {
			return unchanged(cluster.RefusedConflict, "the update of %s has failed on %s; "+
				"repair that instance and run 'ha resource cleanup %[1]s', or go back with 'ha config rollback'", x.Resource, node)
		}
	}
	return nil
}

// canStart refuses a restart after which the service would still be down, because failures keep
// one of its parts from starting.
func canStart(c *Change) error {
	s := c.env.State
	if !slices.ContainsFunc(c.resource().Primitives(), func(part *cluster.Resource) bool { return hasFailed(s, part.ID) }) {
		return nil
	}
	plan, err := c.baseline()
	if err != nil {
		return refusal(cluster.RefusedInvalid, "%v", err)
	}
	for _, reason := range nowhere(plan, c.resource()) {
		if id := cluster.ConfiguredID(reason.Instance); reason.Decision == cluster.DecisionUnplaced && hasFailed(s, id) {
			return unchanged(cluster.RefusedConflict, "%s has failed, and a restart would not start it; repair it, and run 'ha resource cleanup %[1]s'", id)
		}
	}
	return nil
}

// canStop refuses a restart that would stop some resources and then wait in vain for others.
func canStop(c *Change) error {
	next, plan, err := c.outcome()
	if err != nil {
		return err
	}
	type place struct{ resource, node string }
	stops := map[place]bool{}
	for i := range plan.Actions {
		if a := &plan.Actions[i]; a.Kind == cluster.ActionStop && !a.Implied { // an implied one waits for a fencing
			stops[place{cluster.ConfiguredID(a.Resource), a.Node}] = true
		}
	}
	x, r := next.Restarts[len(next.Restarts)-1], c.resource()
	for _, node := range c.Result.From {
		if why := c.stuckOn(node, r, next, plan); why != "" {
			return refusal(cluster.RefusedConflict, "the cluster does not restart %s: %s", r.ID, why)
		}
	}
	for _, id := range x.Parts {
		for _, node := range next.ActiveOn(next.Config.FindResource(id)) {
			if !stops[place{id, node}] && (x.Rolling == nil || node == x.Node) {
				return refusal(cluster.RefusedConflict, "the cluster cannot stop %s on %s now: it or a resource that depends on it is blocked, or the node is lost; see 'ha status'", id, node)
			}
		}
	}
	return nil
}

// cancelRestart ends a restart that keeps the resource stopped, or waits to stop it.
func cancelRestart(c *Change) {
	for _, x := range c.env.State.Restarts {
		r := c.env.State.Config.FindResource(x.Resource)
		cancellable := x.Step == cluster.RestartStopping || x.Step == cluster.RestartWaiting
		if cancellable && r != nil && r.Contains(c.order.Resource) {
			c.add(cluster.Command{Restart: &cluster.Restart{ID: x.ID, Resource: x.Resource, Step: x.Step}})
		}
	}
}

// start lets a resource run that an administrator or a restart has stopped.
func start(c *Change) error {
	err := setMeta(config.TargetRole, "")(c)
	cancelRestart(c)
	return err
}

// asRestarts rewrites the stops of a restart's first step as what the whole restart does.
func asRestarts(moves []client.PlanMove, id string) {
	for i := range moves {
		if m := &moves[i]; m.What == "stop" {
			m.What, m.To, m.Role, m.Reason = "restart", strings.Join(m.From, ","), "Started", "the restart of "+id
		}
	}
}
