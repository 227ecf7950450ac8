package cluster

import "slices"

// BanFormerName is the cause of a StartBan, as 'ha explain' shows it.
const BanFormerName = "former name on an absent node"

// Removal is what a grant knows of its resource once that is no longer configured.
type Removal struct {
	Definition string `json:"definition"`           // digest of its agent and parameters
	RenamedTo  string `json:"renamed_to,omitempty"` // a resource with that definition that was added since
}

// noteRemovals updates the grants after a change from the configuration old.
func (a *applier) noteRemovals(old *Config) {
	if a.s.FormatInUse() < FormatStopOrder {
		return
	}
	removals := RemovalsOf(a.s.Grants, old, &a.s.Config)
	for i, g := range a.s.Grants {
		if removals[g.Resource] != g.Removal {
			a.grants()[i].Removal = removals[g.Resource]
		}
	}
}

// RemovalsOf returns the removal of each granted resource that next lacks. Apply stores the
// result, so a change needs a new format.
func RemovalsOf(grants []Grant, old, next *Config) map[string]Removal {
	added := map[string][]string{} // by definition
	for _, r := range next.AddedSince(old) {
		definition := next.definitionOf(r)
		added[definition] = append(added[definition], r.ID)
	}
	removals := map[string]Removal{}
	for _, g := range grants {
		if _, seen := removals[g.Resource]; seen || next.FindResource(g.Resource) != nil {
			continue
		}
		r := g.Removal
		if was := old.FindResource(g.Resource); was != nil {
			r = Removal{Definition: old.definitionOf(was)}
		}
		if ids := added[r.Definition]; len(ids) > 0 && next.FindResource(r.RenamedTo) == nil {
			r.RenamedTo, added[r.Definition] = ids[0], append(ids[1:], ids[0]) // several former names can share one
		}
		removals[g.Resource] = r
	}
	return removals
}

// AddedSince returns the primitives that old lacks, without fence devices.
func (c *Config) AddedSince(old *Config) (added []*Resource) {
	for i := range c.Resources {
		for _, r := range c.Resources[i].Primitives() {
			if old.FindResource(r.ID) == nil && !r.Agent.IsFence() {
				added = append(added, r)
			}
		}
	}
	return added
}

func (c *Config) definitionOf(r *Resource) string {
	agent, params := c.ParamsOf(r)
	slices.SortFunc(params, func(a, b NVPair) int { return compareText(a.Name, b.Name) })
	return FenceDigest(agent, params)
}

// BlocksRename returns the absent holder of g that keeps its resource from starting under a new name, or "".
func (s *State) BlocksRename(g *Grant, name string) string {
	if name == "" || !s.Exclusive(name) && g.Role != GrantPromoted {
		return ""
	}
	for _, h := range g.Holders {
		if m := s.Member(h.Node); m != nil && (m.State == NodeLost || m.Detached) {
			return m.Name
		}
	}
	return ""
}
