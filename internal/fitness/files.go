package fitness

import "linuxha/internal/cluster"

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
