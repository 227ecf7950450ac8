package fencing

import (
	"slices"

	"linuxha/internal/cluster"
)

// A storage fencing leaves its target running, so it frees only the resources that need the storage.
// If anything else waits for that node, a device that cuts the power follows (SAFETY.md#storage-fencing).

// Escalates reports whether a node that was cut off from its storage is to be powered off as well.
func Escalates(s *cluster.State, m *cluster.Member) bool {
	if !m.Cut {
		return false
	}
	// A database waits for the answer of a copy whether or not its server was running.
	keepsCopy := func(id string) bool { return s.Replicated(id).Member(m.Name).Copy != 0 }
	awaited := len(s.HeldBy(m)) > 0 || slices.ContainsFunc(s.Agreed().Replicated(), keepsCopy)
	return awaited && len(EndingBoot(Configured(s, m.Name))) > 0
}

// RoutesOf returns the ways of carrying a fencing out. One that follows a cut does not repeat it, if
// there is a power device.
func RoutesOf(s *cluster.State, f *cluster.Fencing) []Route {
	if f.Action == cluster.FenceOn && f.Device != "" {
		return PowerBack(s, f.Target.Node, f.Device)
	}
	routes := Routes(s, f.Target.Node, f.Action)
	m := s.Member(f.Target.Node)
	followsCut := f.Open() && f.Action != cluster.FenceOn && m != nil && m.Cut
	if followsCut && slices.ContainsFunc(routes, Route.EndsBoot) {
		return EndingBoot(routes)
	}
	return routes
}
