package readiness

import (
	"fmt"
	"maps"
	"slices"

	"linuxha/internal/cluster"
)

// settleWithoutFailedSpares is settle, and adds the state's failed spares to Unable. Unless a standby
// forces the service there, it does so afterwards: a move that someone asks for is still shown.
func (m *Model) settleWithoutFailedSpares() {
	lacks := m.Unable
	m.Unable = map[Place]string{}
	maps.Copy(m.Unable, lacks)
	distrust := func(at Place) {
		m.Unable[at] = fmt.Sprintf("its start has failed there; after a repair, run 'ha resource cleanup %s'", at.Resource)
	}
	var later []Place
	for _, spare := range m.State.FailedSpares() {
		switch at := (Place{spare.Resource, spare.Node}); {
		case m.Redefined[at.Resource] || m.Unable[at] != "":
		case slices.ContainsFunc(spare.Holders, m.State.Standby):
			distrust(at)
		default:
			later = append(later, at)
		}
	}
	m.settle()
	for _, at := range later {
		if m.up[at] == cluster.Absent {
			distrust(at)
			m.config.Locations = append(m.config.Locations, ban(unable, at))
		}
	}
}
