package ops

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/placement"
)

// planWithoutFailedSpares returns the plan of the change if no start succeeds on a node where one has
// failed. Guards go by it, because the scheduler's own plan tries such a node again.
func (c *Change) planWithoutFailedSpares() (*cluster.Plan, error) {
	next, plan, err := c.outcome()
	spares := placement.FailedSpares(c.env.State)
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

// blameFailedSpare names a failed spare that the ban's own plan counts on, with the remedy, or returns
// "". One of another service is to blame only if the ban would pass with it.
func (c *Change) blameFailedSpare() (why string) {
	s := c.env.State
	for _, x := range placement.FailedSpares(s) {
		used := slices.ContainsFunc(c.plan.Placements, func(p cluster.Placement) bool { return p.Resource == x.Resource && p.Node == x.Node })
		own := s.Agreed().ServiceOf(x.Resource) == s.Agreed().ServiceOf(c.order.Resource)
		if used && (own || why == "" && c.survivesBan(c.plan)) {
			why = fmt.Sprintf("the start of %s has failed on %s; after a repair, run 'ha resource cleanup %[1]s'", x.Resource, x.Node)
		}
	}
	return why
}
