package fitness

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/portprobe"
)

type place struct{ primitive, node string }

// missedPushes returns a set of files that is outdated, for each place that has one.
func missedPushes(s *cluster.State) map[place]string {
	missed := map[place]string{}
	for _, set := range s.Config.Files {
		if r := s.Config.FindResource(set.Resource); r != nil {
			for _, node := range s.MissedPush(set) {
				for _, p := range r.Primitives() {
					missed[place{p.ID, node}] = set.ID
				}
			}
		}
	}
	return missed
}

// missedFault takes traffic away only while a healthy, reachable instance has the current files.
func (t *Table) missedFault(id, set string) Evidence {
	e := fault(Files, id, "it has missed a push of the files %s", set)
	e.Advisory = !slices.ContainsFunc(t.s.Members, func(m cluster.Member) bool {
		return m.State == cluster.NodeOnline && t.missed[place{id, m.Name}] == "" && t.runs(&m, id) && !t.s.Finding(&m, id).Withdrawn() &&
			portprobe.Node(t.s, t.s.Agreed().ServiceOf(id), m.Name).Verdict != portprobe.Closed
	})
	return e
}
