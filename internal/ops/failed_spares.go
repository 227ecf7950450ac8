package ops

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
)

// planWithoutFailedSpares returns the plan of the change if no start succeeds on a node where one has
// failed. Guards go by it, because the scheduler's own plan tries such a node again.
func (c *Change) planWithoutFailedSpares() (*cluster.Plan, error) {
	next, plan, err := c.outcome()
	spares := c.env.State.FailedSpares()
	if err != nil || len(spares) == 0 {
		return plan, err
	}
	cfg := next.Config
	cfg.Locations = slices.Clone(cfg.Locations)
	for _, x := range spares {
		cfg.Locations = append(cfg.Locations, cluster.Location{ID: "failed-spare", Resource: x.Resource, Node: x.Node, Score: "-" + cluster.Infinity})
	}
	return c.env.Schedule(next.WithConfig(cfg))
}

// failedSpareOf names a failed spare on which the change's own plan counts, with the remedy, or returns "".
func (c *Change) failedSpareOf(service string) (why string) {
	s, plan := c.env.State, c.plan
	for _, x := range s.FailedSpares() {
		if !slices.ContainsFunc(plan.Placements, func(p cluster.Placement) bool { return p.Resource == x.Resource && p.Node == x.Node }) {
			continue
		}
		why = fmt.Sprintf("the start of %s has failed on %s; after a repair, run 'ha resource cleanup %[1]s'", x.Resource, x.Node)
		if s.Agreed().ServiceOf(x.Resource) == s.Agreed().ServiceOf(service) { // otherwise one that it may depend on
			break
		}
	}
	return why
}
