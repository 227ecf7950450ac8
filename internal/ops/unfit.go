package ops

import (
	"cmp"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/policy/fitness"
)

// blameUnfitSpare names an unfit spare that the ban's own plan counts on, or returns "". One of
// another service is to blame only if the ban would pass with it.
func (c *Change) blameUnfitSpare() (why string) {
	s := c.env.State
	passesWithIt := !c.futureOf(c.next, c.plan).outlook(s.Agreed().ServiceOf(c.order.Resource)).Fails()
	for _, x := range fitness.In(s).UnfitSpares() {
		own := s.Agreed().ServiceOf(x.Resource) == s.Agreed().ServiceOf(c.order.Resource)
		if slices.Contains(plannedOn(c.plan, x.Resource), x.Node) && (own || why == "" && passesWithIt) {
			why = x.Node + " is unfit: " + x.Text
		}
	}
	return why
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
		f, override = f.MissingPrerequisites(), ""
	}
	if !f.Unfit() || len(c.Result.From) == 0 {
		return nil
	}
	return refusal(cluster.RefusedConflict, "%s was not moved and still runs on %s: %s is unfit: %s%s",
		r.ID, strings.Join(c.Result.From, ", "), to, f.Reason(), override)
}

// passesValidation refuses at once a restart of which any later stop would be refused for validate.
func passesValidation(c *Change) error {
	s := c.env.State
	table := fitness.In(s)
	for _, a := range c.plan.Actions {
		if a.Kind != cluster.ActionStop {
			continue
		}
		for _, node := range append([]string{a.Node}, c.Result.Rolling...) {
			if why := table.Invalid(a.Resource, node); why != "" {
				return unchanged(cluster.RefusedUnsafe, "%s", why)
			}
		}
	}
	return nil
}

// NeedsFitness reports whether the guard of an order depends on validate, which should run first.
func NeedsFitness(o client.Order) bool {
	return slices.Contains([]string{"move", "ban", "restart", "standby", "reboot"}, o.Do)
}
