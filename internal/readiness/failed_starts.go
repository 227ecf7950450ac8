package readiness

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// withFailedStarts returns f.Unable, plus the spare nodes on which a start has failed without
// banning them, as one does that never passes its health checks. The cluster would try there again,
// but a forecast must not count on that. The fail count is the evidence, since the node's finding
// and history do not outlast a restart of its daemon.
func withFailedStarts(f Facts) map[Place]string {
	s, unable := f.State, map[Place]string{}
	for i := range s.Members {
		m := &s.Members[i]
		for _, a := range m.Attributes {
			key, isCount := strings.CutPrefix(a.Name, "fail-count-")
			id, isStart := strings.CutSuffix(key, "#start_0")
			if isCount && isStart && a.Value != "0" && a.Value != cluster.Infinity && !f.Redefined[id] && isSpare(s, m.Name, id) {
				unable[Place{id, m.Name}] = fmt.Sprintf("its start has failed there; after a repair, run 'ha resource cleanup %s'", id)
			}
		}
	}
	maps.Copy(unable, f.Unable)
	return unable
}

// isSpare reports whether a part of a service runs on one node, which is another than this one.
func isSpare(s *cluster.State, node, id string) bool {
	r := s.Config.FindResource(id)
	isClone := func(top cluster.Resource) bool { return top.Kind == cluster.Clone && top.Contains(id) }
	if r == nil || s.Agreed().ServiceOf(id) == nil || slices.ContainsFunc(s.Config.Resources, isClone) {
		return false
	}
	on := s.ActiveOn(r)
	return len(on) == 1 && on[0] != node
}
