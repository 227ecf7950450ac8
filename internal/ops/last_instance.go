package ops

import (
	"slices"

	"linuxha/internal/cluster"
)

// keepsAnInstance refuses to stop the only running instance of a clone while another one is due to
// start, as just after 'ha node online'. A plan counts on that start, which can be slow or fail.
func (c *Change) keepsAnInstance() error {
	s, node := c.env.State, c.order.Node
	last := lastInstancesOn(s, node)
	if len(last) == 0 {
		return nil
	}
	plan, err := c.env.Schedule(s)
	if err != nil {
		return err
	}
	for _, p := range plan.Placements {
		if p.Node != "" && p.Node != node && !slices.Contains(p.Current, node) && slices.Contains(last, p.Resource) {
			return refusal(cluster.RefusedUnsafe, "nothing was changed: %s runs only on %s, and has not started on %s yet; "+
				"run 'ha wait' and try again, or see 'ha explain %[1]s'", p.Resource, node, p.Node)
		}
	}
	return nil
}

// lastInstancesOn returns the cloned primitives and VRRP speakers that work on a node and on no other.
func lastInstancesOn(s *cluster.State, node string) (ids []string) {
	own := s.Member(node)
	if own == nil {
		return nil
	}
	for _, v := range s.Agreed().Services() {
		if v.Kind != cluster.Clone && !v.VRRP {
			continue
		}
		for _, id := range v.Parts {
			replaces := func(other string) bool {
				m := s.Member(other)
				return other != node && s.Presence(m, id) != cluster.Absent && !s.Finding(m, id).Withdrawn() && !s.Vacates(other, id)
			}
			if s.Presence(own, id) != cluster.Absent && !slices.ContainsFunc(s.ActiveOn(s.Config.FindResource(id)), replaces) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}
