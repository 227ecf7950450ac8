// Package placement turns the replicated state into the scheduler's input. It has the policy that
// ha adds to the configuration: bans, preferences, and the constraints of moves, restarts and virtual
// IPs. State.Apply reads none of it, so a change needs no new format.
package placement

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// moveScore is what a move adds to where it leads: more than people write, but a
// wish and no ban, so that the resource runs elsewhere if it must.
const moveScore = "500000"

// Config returns the configuration that the scheduler gets: the stored
// one, with an entry for every member that may run resources, and a location for
// every move and restart, which are never stored, and without what the
// cluster does not act on.
func Config(s *cluster.State) *cluster.Config {
	c := *s.Config.ActedOn()
	c.Nodes = slices.DeleteFunc(slices.Clone(c.Nodes), func(n cluster.Node) bool {
		m := s.Member(n.Name)
		return n.Witness || m != nil && m.Witness
	})
	for i := range s.Members {
		if m := &s.Members[i]; !s.IsWitness(m) && c.FindNode(m.Name) == nil {
			c.Nodes = append(c.Nodes, cluster.Node{ID: m.Name, Name: m.Name})
		}
	}
	if s.Stop != nil {
		c.Options = append(cluster.Overriding(settings.StopAll.As("true")), c.Options...)
	}
	if s.Parked {
		c.Options = append(cluster.Overriding(settings.Fencing.As("false")), c.Options...)
	}
	c.Resources = adaptResources(s, c.Resources)
	banDrilledSpeaker(s, &c)
	banMovedSpeakers(s, &c)
	banRevoked(s, &c)
	deferNewContainers(s, &c)
	withRestarts(s, &c)
	c.Locations = slices.Concat(c.Locations, syncGroupLocations(&c))
	banBrokenSyncGroups(s, &c)
	adaptStateless(s.Agreed(), &c)
	s.Agreed().AdaptVMs(&c, func(id string) cluster.VMDefinition { return vmSize(s, id) })
	placeVirtualIPs(s, &c)
	orderStopsOfFailedPrimaries(s, &c)
	withRollouts(s, &c) // last, because the steps above read only unconditional parameters
	for _, m := range s.Moves {
		for i := range s.Members {
			node := &s.Members[i]
			if !s.IsWitness(node) && (m.Node == node.Name || m.Node == "" && m.Away != node.Name) {
				c.Locations = append(c.Locations, cluster.Location{ID: "move-" + m.Resource + "-" + node.Name, Resource: m.Resource, Node: node.Name, Score: moveScore})
			}
		}
	}
	return &c
}

// adaptResources returns the resources as the scheduler gets them: devices that
// nodes are unfenced by say so, and what a node still holds of which only storage
// or network was cut is left alone; and no more nodes are fenced for a culprit.
func adaptResources(s *cluster.State, resources []cluster.Resource) []cluster.Resource {
	set := unfencedBlocks(s)
	for i := range s.Devices {
		if d := &s.Devices[i]; d.Unfences {
			set[d.ID] = settings.Provides.As(string(settings.RequireUnfencing))
		}
	}
	for i := range s.Grants {
		for _, h := range s.Grants[i].Holders {
			if m := s.Member(h.Node); m != nil && m.Cut && m.Incarnation.Boot == h.Boot && !s.Bypasses(m, s.Grants[i].Resource) {
				set[s.Grants[i].Resource] = settings.Managed.As("false")
			} else if m != nil && m.State == cluster.NodeJoining && len(s.Grants[i].Holders) > 1 && s.Exclusive(s.Grants[i].Instance) {
				// Until that end of the migration has reported, any plan would restart a healthy guest.
				set[s.Grants[i].Resource] = settings.Maintenance.As("true")
			}
		}
	}
	for _, id := range Undrainable(s) {
		set[id] = settings.Managed.As("false")
	}
	agentless := withoutAgents(s)
	if len(set) == 0 && len(s.Culprits) == 0 && len(agentless) == 0 {
		return resources
	}
	var adapt func(resources []cluster.Resource) []cluster.Resource
	adapt = func(resources []cluster.Resource) []cluster.Resource {
		resources = slices.Clone(resources)
		for i := range resources {
			r := &resources[i]
			if pair, ok := set[r.ID]; ok {
				r.Meta = append(cluster.Overriding(pair), r.Meta...)
			}
			if known := s.Culprit(r.ID); known != nil {
				blockInsteadOfFencing(s, known, r)
			} else if agentless[r.ID] {
				blockInsteadOfFencing(s, &cluster.Culprit{Resource: r.ID}, r)
			}
			r.Children = adapt(r.Children)
		}
		return resources
	}
	return adapt(resources)
}

// OfflineConfig returns a configuration that no cluster has stored as the scheduler would get it.
func OfflineConfig(c *cluster.Config) *cluster.Config {
	out := c.ActedOn()
	out.Locations = slices.Concat(out.Locations, syncGroupLocations(out))
	agreed := cluster.Agree(c)
	adaptStateless(agreed, out)
	agreed.AdaptVMs(out, func(string) cluster.VMDefinition { return cluster.VMDefinition{} })
	return out
}
