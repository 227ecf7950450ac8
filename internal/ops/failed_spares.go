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

// failedSpareOf names one of the state's failed spares, with the remedy: one of the resource's own
// service, or else another, on which it may depend.
func failedSpareOf(s *cluster.State, id string) string {
	spares := s.FailedSpares()
	own := slices.IndexFunc(spares, func(x cluster.FailedSpare) bool { return s.Agreed().ServiceOf(x.Resource) == s.Agreed().ServiceOf(id) })
	x := spares[max(own, 0)]
	return fmt.Sprintf("the start of %s has failed on %s; after a repair, run 'ha resource cleanup %[1]s'", x.Resource, x.Node)
}
