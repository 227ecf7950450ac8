package cluster

import (
	"slices"
	"time"
)

// followMaintenance marks the inactive histories of what the cluster takes over again after a
// maintenance, so that the next plan probes before it starts a second copy. Erasing them would also
// erase their failures. Where a resource counts as active, its monitor finds out.
func (a *applier) followMaintenance(before *State) {
	if a.s.FormatInUse() < FormatStaleHistory {
		return
	}
	a.distrustHistories(a.managedAgain(before))
	a.dropAnsweredProbes()
}

// distrustHistories has some resources probed on all nodes, and all resources on some nodes.
func (a *applier) distrustHistories(resources, nodes map[string]bool) {
	if len(resources)+len(nodes) == 0 {
		return
	}
	for _, m := range a.s.Members {
		for i, h := range m.History {
			if (nodes[m.Name] || resources[ConfiguredID(h.ID)]) && !h.Active() {
				a.histories(a.member(m.Name))[i].Stale = true
			}
		}
	}
	if a.s.FormatInUse() >= FormatMaintenanceProbes && mayDisableProbes(&a.s.Config) {
		a.requireProbes(resources, nodes)
	}
}

func mayDisableProbes(c *Config) bool {
	e := c.At(time.Time{})
	return e.eval.Ruled(c.Options) || !e.Cluster().StartupProbes
}

// requireProbes is for a cluster without probes, where most nodes have no history to mark.
func (a *applier) requireProbes(resources, nodes map[string]bool) {
	for i := range a.s.Members {
		m := a.member(a.s.Members[i].Name)
		if a.s.IsWitness(m) {
			continue
		}
		ids := slices.Clone(m.MustProbe)
		a.s.Config.EachPath(func(path []*Resource) {
			r := path[len(path)-1]
			if r.Kind == Primitive && (nodes[m.Name] || resources[r.ID]) {
				ids = append(ids, r.ID)
			}
		})
		slices.Sort(ids)
		m.MustProbe = slices.Compact(ids)
	}
}

// dropAnsweredProbes takes what is known by now out of MustProbe. A unique clone stays in it, since no
// single history answers for all its instances.
func (a *applier) dropAnsweredProbes() {
	for i := range a.s.Members {
		m := &a.s.Members[i]
		answered := func(id string) bool {
			if a.s.Config.FindResource(id) == nil {
				return true
			}
			h := m.HistoryOf(id)
			return h != nil && !h.Stale && h.Newest() != nil
		}
		if slices.ContainsFunc(m.MustProbe, answered) {
			open := slices.DeleteFunc(slices.Clone(m.MustProbe), answered)
			a.member(m.Name).MustProbe = open
		}
	}
}

// managedAgain returns the resources and the nodes whose maintenance the entry has ended. That of a
// resource also ends when it is no longer active on a node in maintenance.
func (a *applier) managedAgain(before *State) (resources, nodes map[string]bool) {
	resources, nodes = map[string]bool{}, map[string]bool{}
	configured := a.s.Revision != before.Revision
	if configured {
		now := a.s.Agreed().resources
		for id, was := range before.Agreed().resources {
			if !was.managed && now[id].managed {
				resources[id] = true
			}
		}
	}
	for i := range before.Members {
		was := &before.Members[i]
		m := a.s.memberAt(i, was.Name)
		isUnchanged := m != nil && !configured && sameSlice(m.History, was.History) && sameSlice(m.Attributes, was.Attributes)
		if isUnchanged || !before.InMode(was.Name, HoldMaintenance) {
			continue
		}
		ended := m == nil || !a.s.InMode(m.Name, HoldMaintenance)
		if ended {
			nodes[was.Name] = true
		}
		for _, h := range was.History {
			if h.Active() && (ended || !m.byHistory(h.ID, (*ResourceHistory).Active)) {
				resources[ConfiguredID(h.ID)] = true
			}
		}
	}
	return resources, nodes
}

// sameSlice tells whether two slices are one. States share what an entry has not changed.
func sameSlice[T any](x, y []T) bool { return len(x) == len(y) && (len(x) == 0 || &x[0] == &y[0]) }

// ConfirmedBy tells whether a probe only confirms a stale history. It must not replace a stop: to the
// scheduler, that completes a migration and keeps the consequences of a failure.
func (h *ResourceHistory) ConfirmedBy(e *HistoryEntry) bool {
	if !h.Stale || e.Operation != "monitor" || e.IntervalMS > 0 {
		return false
	}
	last := h.Newest()
	if last == nil || h.Active() {
		return false
	}
	findsItStopped := e.FoundDown() && !e.Failed()
	repeatsLastResult := last.Operation == e.Operation && last.Status == e.Status && last.RC == e.RC
	return findsItStopped || repeatsLastResult
}

// refresh ends the doubt about a stale history with a result, and tells whether that is to be recorded.
func (h *ResourceHistory) refresh(e *HistoryEntry) bool {
	confirmed := h.ConfirmedBy(e)
	if h.Stale = false; !confirmed { // it replaces the stop, without which a migration would look unfinished
		h.Operations = slices.DeleteFunc(h.Operations, func(o HistoryEntry) bool { return o.Operation == "migrate_to" })
	}
	return !confirmed
}
