package cluster

import (
	"fmt"
	"slices"
)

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
			if other.FindResource(r.ID) != nil {
				continue
			}
			agent, params := c.FenceParams(r)
			var pairs []string
			for _, p := range params {
				pairs = append(pairs, p.Name+"="+p.Value)
			}
			slices.Sort(pairs)
			definition := fmt.Sprintf("%v %q", agent, pairs)
			ids[definition] = append(ids[definition], r.ID)
		}
	}
	return ids
}

// BanFormerName is the cause of a StartBan, as 'ha explain' shows it.
const BanFormerName = "former name on a lost node"

// renameBans keeps a resource from starting while a lost node may run it under its former name.
func (s *State) renameBans() (bans []StartBan) {
	for i := range s.Members {
		lost := &s.Members[i]
		if lost.State != NodeLost {
			continue
		}
		for _, h := range lost.History {
			if h.RenamedTo == "" || h.Agent.IsFence() || s.Config.FindResource(ConfiguredID(h.ID)) != nil {
				continue
			}
			for _, g := range s.GrantsOf(ConfiguredID(h.ID)) {
				if g.heldBy(lost.Name) && (s.Exclusive(h.RenamedTo) || g.Role == GrantPromoted) {
					for k := range s.Members {
						bans = append(bans, StartBan{Resource: h.RenamedTo, Node: s.Members[k].Name, Cause: BanFormerName})
					}
				}
			}
		}
	}
	return bans
}
