package cluster

import (
	"slices"

	"linuxha/internal/settings"
)

// followMaintenance marks the histories that the end of a maintenance puts in doubt, so that the
// next plan probes before it starts a second copy. Erasing them would also erase their failures.
// Where a resource counts as active, its monitor finds out.
func (a *applier) followMaintenance(before *State, e *Entry) {
	mayEnd := func(c Command) bool {
		return c.Config != nil || c.Attribute != nil && c.Attribute.Name == string(HoldMaintenance)
	}
	if a.s.FormatInUse() < FormatStaleHistory || !slices.ContainsFunc(e.Commands, mayEnd) {
		return
	}
	resources, nodes := a.s.managedAgain(before)
	for _, m := range a.s.Members {
		for i, h := range m.History {
			if (nodes[m.Name] || resources[ConfiguredID(h.ID)]) && !h.Active() {
				a.histories(a.member(m.Name))[i].Stale = true
			}
		}
	}
}

// managedAgain returns the resources and the nodes whose maintenance has ended since an earlier state.
func (s *State) managedAgain(before *State) (resources, nodes map[string]bool) {
	resources, nodes = map[string]bool{}, map[string]bool{}
	now := s.Agreed().resources
	for id, was := range before.Agreed().resources {
		resources[id] = !was.managed && now[id].managed
	}
	for i := range before.Members {
		m := &before.Members[i]
		if !before.inMaintenance(m.Name) || s.inMaintenance(m.Name) {
			continue
		}
		nodes[m.Name] = true
		for _, h := range m.History {
			if h.Active() {
				resources[ConfiguredID(h.ID)] = true
			}
		}
	}
	return resources, nodes
}

// inMaintenance tells whether a node is in maintenance, by the configuration or until its next boot.
func (s *State) inMaintenance(node string) bool {
	m := s.Member(node)
	return s.Config.inMode(node, string(HoldMaintenance)) || m != nil && settings.IsTrue(m.Attribute(string(HoldMaintenance)))
}
