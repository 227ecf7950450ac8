package cluster

import (
	"slices"

	"linuxha/internal/settings"
)

// SparingJoins returns a scheduler's configuration for a plan that will be carried out. The scheduler
// takes what a joining member holds for unavailable, although it normally runs: it would announce a
// second primary, and stop dependents on other nodes. Those are unmanaged until the member has reported.
func (s *State) SparingJoins(c *Config) *Config {
	joins := func(g *Grant) bool {
		m := s.Member(g.Holders[0].Node)
		return m != nil && m.State == NodeJoining
	}
	if !slices.ContainsFunc(s.Members, func(m Member) bool { return m.State == NodeJoining }) {
		return c
	}
	elsewhere := map[string]bool{}
	for i := range s.Grants {
		if g := &s.Grants[i]; !joins(g) {
			elsewhere[g.Resource] = true
		}
	}
	spared, dependents, unmanaged := map[string]NVPair{}, s.Config.Dependents(), settings.Managed.As("false")
	for i := range s.Grants {
		g := &s.Grants[i]
		if !joins(g) || g.Role != GrantPromoted && !s.Exclusive(g.Instance) {
			continue
		}
		if g.Role == GrantPromoted {
			spared[g.Resource] = unmanaged
		}
		for _, id := range dependents(g.Resource) {
			if elsewhere[id] {
				spared[id] = unmanaged
			}
		}
	}
	sparing := *c
	sparing.Resources = editResources(c.Resources, func(r *Resource) { r.override(spared) })
	return &sparing
}
