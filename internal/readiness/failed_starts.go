package readiness

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// settleWithoutFailedSpares is settle, and adds to Unable the spare nodes on which a start has failed
// without banning them, as one does that never passes its health checks. The cluster would try there
// again, but a forecast must not count on that. A move that someone asks for is still shown.
func (m *Model) settleWithoutFailedSpares() {
	spares, lacks := failedSpares(m.Facts), m.Unable
	m.Unable = map[Place]string{}
	maps.Copy(m.Unable, lacks)
	distrust := func(at Place) {
		if m.Unable[at] == "" {
			m.Unable[at] = fmt.Sprintf("its start has failed there; after a repair, run 'ha resource cleanup %s'", at.Resource)
		}
	}
	for at, holder := range spares {
		if m.State.Standby(holder) {
			distrust(at)
		}
	}
	m.settle()
	for at := range spares {
		if m.Unable[at] == "" && m.up[at] == cluster.Absent {
			distrust(at)
			m.config.Locations = append(m.config.Locations, ban(unable, at))
		}
	}
}

// failedSpares returns the spare nodes with a failed start, each with the node that runs the
// primitive now. The fail count is the evidence, since a node's finding and history do not outlast a
// restart of its daemon.
func failedSpares(f Facts) map[Place]string {
	spares := map[Place]string{}
	for _, m := range f.State.Members {
		for _, a := range m.Attributes {
			key, isCount := strings.CutPrefix(a.Name, "fail-count-")
			id, isStart := strings.CutSuffix(key, "#start_0")
			if !isCount || !isStart || a.Value == "0" || a.Value == cluster.Infinity || f.Redefined[id] {
				continue
			}
			if holder := soleHolder(f.State, id); holder != "" && holder != m.Name {
				spares[Place{id, m.Name}] = holder
			}
		}
	}
	return spares
}

// soleHolder returns the node that runs a part of an active/passive service, or "".
func soleHolder(s *cluster.State, id string) string {
	r := s.Config.FindResource(id)
	isClone := func(top cluster.Resource) bool { return top.Kind == cluster.Clone && top.Contains(id) }
	if r == nil || s.Agreed().ServiceOf(id) == nil || slices.ContainsFunc(s.Config.Resources, isClone) {
		return ""
	}
	if on := s.ActiveOn(r); len(on) == 1 {
		return on[0]
	}
	return ""
}
