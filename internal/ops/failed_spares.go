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

// failedSpareOf names a failed spare of a resource's service, with the remedy, or returns "".
func failedSpareOf(s *cluster.State, id string) string {
	for _, x := range s.FailedSpares() {
		if s.Agreed().ServiceOf(x.Resource) == s.Agreed().ServiceOf(id) {
			return fmt.Sprintf("the start of %s has failed on %s; after a repair, run 'ha resource cleanup %[1]s'", x.Resource, x.Node)
		}
	}
	return ""
}
