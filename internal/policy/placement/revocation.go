package placement

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// withoutBypassed shows as stopped what no plan has to wait for on m (SAFETY.md#stateless-resources, #databases and #revocation). What the log is
// unsure of is left out instead, so that it is probed: a revoked node can only stop what it knows.
func withoutBypassed(s *cluster.State, m *cluster.Member, histories []cluster.ResourceHistory) (shown []cluster.ResourceHistory) {
	if len(m.Gates) == 0 && m.State != cluster.NodeLost {
		return histories
	}
	for _, h := range histories {
		switch {
		case !s.Bypasses(m, h.ID):
			shown = append(shown, h)
		case !slices.Contains(m.Unsure, h.ID) && s.Config.FindResource(h.ID) != nil:
			stopped := cluster.ResourceHistory{ID: h.ID, Agent: h.Agent}
			stopped.Record(cluster.HistoryEntry{Operation: "stop", CallID: m.LastCall})
			shown = append(shown, stopped)
		}
	}
	return shown
}

// banRevoked keeps each block off the nodes that have yet to stop it.
func banRevoked(s *cluster.State, c *cluster.Config) {
	for i := range s.Members {
		m := &s.Members[i]
		for _, g := range m.Gates {
			for _, part := range g.Parts {
				if v := s.Agreed().ServiceOf(part); v != nil && m.Revoked(part) {
					c.Locations = append(slices.Clip(c.Locations), cluster.Location{ID: "revoked-" + part + "-" + m.Name, Resource: v.ID, Node: m.Name, Score: "-" + cluster.Infinity})
				}
			}
		}
	}
}

// unfencedBlocks returns an option for each resource that must not wait for the fencing of the lost nodes.
func unfencedBlocks(s *cluster.State) map[string]cluster.NVPair {
	options, nothing := map[string]cluster.NVPair{}, settings.Requires.As(string(settings.RequireNothing))
	for _, id := range s.Agreed().Revocable() {
		if s.BypassesAllLost(id) {
			for _, part := range s.Agreed().Block(id) {
				options[part], options[s.Agreed().ServiceOf(part).ID] = nothing, nothing
			}
		}
	}
	return options
}
