package cluster

import (
	"cmp"
	"slices"
)

// Succession is what a grant knows of the resources that may replace its own, once that is no longer
// configured and has no exact rename. Parameters do not show whether two resources are one service.
type Succession struct {
	Agent Agent `json:"agent"` // of the removed resource
	// Candidates were added with the removal or since, and have yet to start (SAFETY.md#removed-resources).
	Candidates []string `json:"candidates,omitempty"`
}

// Successions returns the succession of each granted resource that next lacks, after a change from
// old. Apply stores the result, so a change needs a new format.
func Successions(s *State, old, next *Config) map[string]Succession {
	removals := RemovalsOf(s.Grants, old, next)
	renamed := map[string]bool{}
	for _, g := range s.Grants {
		renamed[removals[g.Resource].RenamedTo] = true
	}
	var added []string
	byAgent := map[Agent][]string{}
	for _, r := range next.AddedSince(old) {
		if !renamed[r.ID] {
			agent, _ := next.ParamsOf(r)
			added = append(added, r.ID)
			byAgent[agent] = append(byAgent[agent], r.ID)
		}
	}
	gone := func(id string) bool { return next.FindResource(id) == nil }

	successions := map[string]Succession{}
	for i := range s.Grants {
		g := &s.Grants[i]
		if !gone(g.Resource) {
			continue
		}
		x := Succession{Agent: grantedAgent(s, old, g)}
		if gone(removals[g.Resource].RenamedTo) && !x.Agent.IsFence() {
			candidates := byAgent[x.Agent]
			if len(byAgent[ContainerAgent]) > 0 && old.FindResource(g.Resource) != nil {
				candidates = added // a container can run any service, and may bring other resources for it
			}
			x.Candidates = slices.DeleteFunc(slices.Concat(g.Succession.Candidates, candidates), gone)
		}
		successions[g.Resource] = x
	}
	return successions
}

// grantedAgent returns the agent of a grant's resource, which the configuration may already lack.
func grantedAgent(s *State, c *Config, g *Grant) Agent {
	if r := c.FindResource(g.Resource); r != nil {
		agent, _ := c.ParamsOf(r)
		return agent
	}
	agent := g.Succession.Agent
	if holder := s.Member(g.Holders[0].Node); holder != nil { // an older format has not stored it
		history := cmp.Or(holder.HistoryOf(g.Instance), holder.HistoryOf(g.Resource), &ResourceHistory{})
		agent = cmp.Or(agent, history.Agent)
	}
	return agent
}

// noteSuccessions updates the grants after a change from the configuration old. It precedes noteRemovals.
func (a *applier) noteSuccessions(old *Config) {
	if a.s.FormatInUse() < FormatSuccessions {
		return
	}
	successions := Successions(a.s, old, &a.s.Config)
	for i, g := range a.s.Grants {
		a.grants()[i].Succession = successions[g.Resource]
	}
}

// dropCandidate ends the doubt about a resource that has started beside a removed one, as it can when
// that is left running. Otherwise it could later not fail over.
func (a *applier) dropCandidate(c *HistoryChange) {
	if c == nil || c.Entry.Operation != "start" || c.Entry.Failed() {
		return
	}
	started := ConfiguredID(c.Resource)
	for i := range a.s.Grants {
		candidates := a.s.Grants[i].Succession.Candidates
		if k := slices.Index(candidates, started); k >= 0 {
			a.grants()[i].Succession.Candidates = slices.Concat(candidates[:k], candidates[k+1:])
		}
	}
}

// IsOrphan reports whether no probe could find the resource of a history: it was removed, or a
// container has taken its name.
func IsOrphan(s *State, h *ResourceHistory) bool {
	r := s.Config.FindResource(ConfiguredID(h.ID))
	if r == nil {
		return true
	}
	return s.FormatInUse() >= FormatSuccessions && r.Agent == ContainerAgent && h.Agent != ContainerAgent
}
