package cluster

import "slices"

// MayDetach tells whether a member can go offline while its services run on (SAFETY.md#detaching).
// The source or target of a migration cannot, because the other node waits for its result.
func (s *State) MayDetach(m *Member) bool {
	migrates := func(g Grant) bool { return len(g.Holders) > 1 && g.HeldBy(m.Name) }
	return s.FormatInUse() >= FormatDetach && m.State == NodeLeaving && len(m.Arriving) == 0 && !slices.ContainsFunc(s.Grants, migrates)
}

// detach makes a member offline, but leaves it its grants. They end like those of a lost node: by its
// next report, another boot, a fencing, or an administrator's confirmation.
func (a *applier) detach(m *Member) {
	history, unsure := m.History, m.Unsure
	a.enter(m, NodeOffline, "left, and what is in maintenance or unmanaged runs on")
	m.History, m.Unsure, m.Detached = history, unsure, true
}
