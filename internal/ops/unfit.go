package ops

import (
	"cmp"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/policy/fitness"
)

// planWithoutUnfitSpares returns the plan of the change if nothing starts on an unfit node. Guards go
// by it, because the scheduler's own plan uses such a node as the last resort.
func (c *Change) planWithoutUnfitSpares() (*cluster.Plan, error) {
	next, plan, err := c.outcome()
	spares := fitness.In(c.env.State).UnfitSpares()
	if err != nil || len(spares) == 0 {
		return plan, err
	}
	cfg := next.Config
	cfg.Locations = slices.Clone(cfg.Locations)
	for _, x := range spares {
		cfg.Locations = append(cfg.Locations, cluster.Location{ID: "unfit-spare", Resource: x.Resource, Node: x.Node, Score: "-" + cluster.Infinity})
	}
	return c.env.Schedule(next.WithConfig(cfg))
}

// blameUnfitSpare names an unfit spare that the ban's own plan counts on, or returns "". One of
// another service is to blame only if the ban would pass with it.
func (c *Change) blameUnfitSpare() (why string) {
	s := c.env.State
	for _, x := range fitness.In(s).UnfitSpares() {
		own := s.Agreed().ServiceOf(x.Resource) == s.Agreed().ServiceOf(c.order.Resource)
		if slices.Contains(plannedOn(c.plan, x.Resource), x.Node) && (own || why == "" && c.survivesBan(c.plan)) {
			why = x.Node + " is unfit: " + x.Text
		}
	}
	return why
}

// losesFitness reports whether a primitive runs on a fit node, and a plan leaves it only unfit ones.
// A primary is replaced only by another primary.
func losesFitness(s *cluster.State, table *fitness.Table, plan *cluster.Plan, id, node string) bool {
	r := s.Config.FindResource(id)
	if r == nil || !slices.Contains(runsOn(s, r), node) {
		return false
	}
	promoted := slices.Contains(s.PromotedOn(r), node)
	fit := func(node string) bool { return !table.Faults(s.Agreed().ServiceOf(id), node).Unfit() }
	left := slices.DeleteFunc(slices.Clone(plan.Placements), func(p cluster.Placement) bool { return p.Resource != id || !placed(p, promoted) })
	return fit(node) && len(left) > 0 && !slices.ContainsFunc(left, func(p cluster.Placement) bool { return fit(p.Node) })
}

// targetIsFit refuses to move a running service to an unfit node.
func targetIsFit(c *Change) error {
	s, r := c.env.State, c.resource()
	v, to := s.Agreed().ServiceOf(r.ID), c.order.Node
	for _, p := range cmp.Or(c.plan, &cluster.Plan{}).Placements {
		if to == "" && v != nil && r.Contains(p.Resource) && placed(p, v.Promotable) && !slices.Contains(c.Result.From, p.Node) {
			to = p.Node
		}
	}
	f := fitness.In(s).Faults(v, to)
	override := "; to move it anyway, name that node and add --force"
	if c.Result.Problem != "" { // that names what excludes the node, except for what it lacks
		f, override = f.Only(fitness.Prepare), ""
	}
	if !f.Unfit() || len(c.Result.From) == 0 {
		return nil
	}
	return refusal(cluster.RefusedConflict, "%s was not moved and still runs on %s: %s is unfit: %s%s",
		r.ID, strings.Join(c.Result.From, ", "), to, f.Reason(), override)
}

// passesValidation refuses a restart that stops a primitive on a node where it would not start again.
func passesValidation(c *Change) error {
	s := c.env.State
	table := fitness.In(s)
	for _, a := range c.plan.Actions {
		if a.Kind != cluster.ActionStop {
			continue
		}
		for _, node := range append([]string{a.Node}, c.Result.Rolling...) {
			for _, e := range table.Faults(s.Agreed().ServiceOf(a.Resource), node).Only(fitness.Validate) {
				if e.Resource == a.Resource {
					return refusal(cluster.RefusedUnsafe, "nothing was changed: on %s, %s; it would not start again, so correct its configuration first", node, e.Text)
				}
			}
		}
	}
	return nil
}

// NeedsFitness reports whether the guard of an order depends on validate, which should run first.
func NeedsFitness(o client.Order) bool {
	return slices.Contains([]string{"move", "ban", "restart", "standby", "reboot"}, o.Do)
}
