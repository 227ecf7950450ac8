package placement

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// adaptStateless turns each VRRP address of c into an anonymous clone, and frees all stateless
// resources from fencing.
func adaptStateless(a *cluster.Agreed, c *cluster.Config) {
	if !a.HasStateless() {
		return
	}
	options := c.At(time.Time{})
	resources, orders := slices.Clone(c.Resources), slices.Clone(c.Orders)
	for i := range resources {
		r := &resources[i]
		if !a.Stateless(r.ID) {
			continue
		}
		if *r = options.WithoutFencing(*r); !a.ServiceOf(r.ID).VRRP {
			continue
		}
		id := cluster.SpeakersOf(r.ID)
		// The speaker follows the health of what it serves by itself. So the order is optional, and for stops only.
		if served := a.ServiceOf(c.Param(r, cluster.ServesParam)); served != nil {
			orders = append(orders, cluster.Order{ID: id, First: id, FirstAction: "stop", Then: served.ID, ThenAction: "stop", Kind: "Optional", Symmetrical: "false"})
		}
		*r = cluster.Resource{ID: id, Kind: cluster.Clone, Children: []cluster.Resource{*r}, Meta: cluster.Overriding(
			settings.GloballyUnique.As("false"), settings.Promotable.As("false"), settings.CloneMax.As("-1"),
		)}
	}
	c.Resources, c.Orders = resources, orders
}

// Alone returns the scheduler's input for a node without quorum: only the stateless resources,
// and only that node, on which nothing has run or failed yet.
func Alone(s *cluster.State, self cluster.Incarnation, now time.Time) (*cluster.Config, *cluster.Status) {
	bare := *s
	bare.Restarts, bare.Culprits, bare.Grants, bare.Facts.Drill = nil, nil, nil, nil // only a leader could end them
	bare.Moves = slices.DeleteFunc(slices.Clone(s.Moves), func(m cluster.Move) bool { return cluster.MovesSpeakers(s, m) })
	bare.Members = make([]cluster.Member, len(s.Members))
	for i, m := range s.Members {
		bare.Members[i] = cluster.Member{Name: m.Name, Witness: m.Witness, State: cluster.NodeOffline}
		if m.Name != self.Node {
			continue
		}
		if bare.Members[i].State = cluster.NodeOnline; m.Incarnation.Boot == self.Boot {
			bare.Members[i].Attributes = slices.DeleteFunc(slices.Clone(m.Attributes), func(p cluster.NVPair) bool { return strings.HasPrefix(p.Name, "fail-count-") })
		}
	}
	config, status := Config(&bare), Status(&bare, now)
	config.Resources = slices.DeleteFunc(slices.Clone(config.Resources), func(r cluster.Resource) bool { return !s.Agreed().Stateless(cluster.WrittenID(r.ID)) })
	narrowLocations(s.Agreed(), config)
	status.Quorate, status.SoftBans, status.StartBans = true, nil, nil
	return config, status
}

// narrowLocations takes what is not stateless out of the tags and the location sets of c. The
// scheduler would ignore every member after the first that it does not know.
func narrowLocations(a *cluster.Agreed, c *cluster.Config) {
	kept := map[string]bool{} // templates and tags that still stand for something
	c.EachPath(func(path []*cluster.Resource) { kept[path[len(path)-1].Template] = true })
	narrow := func(ids []string) []string {
		return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !kept[id] && !a.Stateless(id) })
	}
	c.Tags = slices.Clone(c.Tags)
	for i := range c.Tags {
		t := &c.Tags[i]
		t.References = narrow(t.References)
		kept[t.ID] = len(t.References) > 0
	}
	shared := cluster.NewReferences(c).ResourceSets
	c.Locations = slices.Clone(c.Locations)
	for i := range c.Locations {
		l := &c.Locations[i]
		l.Sets = slices.Clone(l.Sets)
		for j := range l.Sets {
			set := *cmp.Or(shared[l.Sets[j].Ref], &l.Sets[j])
			set.Resources = narrow(set.Resources)
			l.Sets[j] = set
		}
	}
}

// syncGroupLocations repeats the location constraints of each member of a sync group for the other members.
func syncGroupLocations(c *cluster.Config) (repeated []cluster.Location) {
	groups := c.SyncGroups()
	for _, l := range c.Locations {
		named := l.Resource
		for _, l.Resource = range groups[named] {
			if l.Resource != named {
				repeated = append(repeated, l)
			}
		}
	}
	return repeated
}

// banBrokenSyncGroups keeps the rest of a group from a node where a member has failed to start or
// stop, for as long as another node can run the whole group.
func banBrokenSyncGroups(s *cluster.State, c *cluster.Config) {
	failed := func(m *cluster.Member, id string) bool {
		return !cluster.InstanceOn(s, m, id).Serves() && m.Attribute("fail-count-"+id+"#start_0")+m.Attribute("fail-count-"+id+"#stop_0") != ""
	}
	groups := c.SyncGroups()
	for _, id := range slices.Sorted(maps.Keys(groups)) {
		broken := func(m *cluster.Member) bool {
			return slices.ContainsFunc(groups[id], func(id string) bool { return failed(m, id) })
		}
		able := func(m cluster.Member) bool {
			return m.State == cluster.NodeOnline && !s.IsWitness(&m) && !broken(&m) && !s.Vacates(m.Name, id)
		}
		for i := range s.Members {
			if m := &s.Members[i]; broken(m) && !failed(m, id) && slices.ContainsFunc(s.Members, able) {
				c.Locations = append(slices.Clip(c.Locations), cluster.Location{ID: "broken-group-" + id + "-" + m.Name, Resource: id, Node: m.Name, Score: "-" + cluster.Infinity})
			}
		}
	}
}
