package cluster

import (
	"cmp"
	"fmt"
	"slices"
)

// renamed notes the new name in the grants of a renamed resource, which last as long as it may run.
func (a *applier) renamed(old *Config) {
	if a.s.FormatInUse() < FormatStopOrder {
		return
	}
	renames := a.s.Config.renames(old)
	for i, g := range a.s.Grants {
		name := cmp.Or(renames[g.Resource], renames[g.RenamedTo], g.RenamedTo)
		if a.s.Config.FindResource(g.Resource) != nil {
			name = ""
		}
		if name != g.RenamedTo {
			a.grants()[i].RenamedTo = name
		}
	}
}

func (s *State) pendingRenames() (renames map[string]string) {
	for i := range s.Grants {
		if g := &s.Grants[i]; g.RenamedTo != "" {
			if renames == nil {
				renames = map[string]string{}
			}
			renames[g.Resource] = g.RenamedTo
		}
	}
	return renames
}

// renames maps each primitive that c no longer has to a new one with the same agent and parameters.
// Apply stores the result, so a change needs a new format.
func (c *Config) renames(old *Config) map[string]string {
	renamed, added := map[string]string{}, c.definitionsNotIn(old)
	for definition, removed := range old.definitionsNotIn(c) {
		for i := range min(len(removed), len(added[definition])) {
			renamed[removed[i]] = added[definition][i]
		}
	}
	return renamed
}

// definitionsNotIn lists the primitives that other lacks, by their agent and parameters.
func (c *Config) definitionsNotIn(other *Config) map[string][]string {
	ids := map[string][]string{}
	for i := range c.Resources {
		for _, r := range c.Resources[i].Primitives() {
			if other.FindResource(r.ID) != nil || r.Agent.IsFence() {
				continue
			}
			agent, params := c.FenceParams(r)
			var pairs []string
			for _, p := range params {
				pairs = append(pairs, p.Name+"="+cmp.Or(p.File, p.Value))
			}
			slices.Sort(pairs)
			definition := fmt.Sprintf("%v %q", agent, pairs)
			ids[definition] = append(ids[definition], r.ID)
		}
	}
	return ids
}

// BanFormerName is the cause of a StartBan, as 'ha explain' shows it.
const BanFormerName = "former name on an absent node"

// renameBans keeps a resource from starting while an absent node may run it under its former name.
func (s *State) renameBans() (bans []StartBan) {
	away := func(h Incarnation) bool {
		m := s.Member(h.Node)
		return m != nil && (m.State == NodeLost || m.Detached)
	}
	for i := range s.Grants {
		g := &s.Grants[i]
		if g.RenamedTo != "" && slices.ContainsFunc(g.Holders, away) && (s.Exclusive(g.RenamedTo) || g.Role == GrantPromoted) {
			for k := range s.Members {
				bans = append(bans, StartBan{Resource: g.RenamedTo, Node: s.Members[k].Name, Cause: BanFormerName})
			}
		}
	}
	return bans
}
