package readiness

import (
	"fmt"
	"maps"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/placement"
)

// doubt is a spare node that the cluster would use, but that a forecast must not count on.
type doubt struct {
	Place
	holders []string // the nodes that run the primitive now
	why     string
}

// settleWithoutDoubtfulSpares is settle, and adds such spares to Unable. Unless a standby forces the
// service there, it does so afterwards: a move that someone asks for is still shown.
func (m *Model) settleWithoutDoubtfulSpares() {
	lacks := m.Unable
	m.Unable = map[Place]string{}
	maps.Copy(m.Unable, lacks)
	var later []doubt
	for _, d := range append(m.failedSpares(), m.cutOffSpares()...) {
		switch {
		case m.Redefined[d.Resource] || m.Unable[d.Place] != "":
		case slices.ContainsFunc(d.holders, m.State.Standby):
			m.Unable[d.Place] = d.why
		default:
			later = append(later, d)
		}
	}
	m.settle()
	for _, d := range later {
		if m.up[d.Place] == cluster.Absent {
			m.Unable[d.Place] = d.why
			m.config.Locations = append(m.config.Locations, ban(unable, d.Place))
		}
	}
}

func (m *Model) failedSpares() (doubts []doubt) {
	for _, x := range placement.FailedSpares(m.State) {
		why := fmt.Sprintf("its start has failed there; after a repair, run 'ha resource cleanup %s'", x.Resource)
		doubts = append(doubts, doubt{Place{x.Resource, x.Node}, x.Holders, why})
	}
	return doubts
}

// cutOffSpares returns the nodes that may not reach the clients of a virtual IP, unless its holder is
// known not to reach them either. With three nodes, brokenCables tells whose link is down.
func (m *Model) cutOffSpares() (doubts []doubt) {
	s, networks := m.State, m.links
	deadLinks := map[string]int{} // by address
	// Silence on all links is a daemon that restarts, and a link of a single node is being added.
	heard := slices.ContainsFunc(networks, func(n Network) bool { return len(n.Up) > 0 })
	for _, a := range m.addresses {
		if heard && a.link <= len(networks) && len(networks[a.link-1].Up) == 0 && len(networks[a.link-1].Down) > 1 {
			deadLinks[a.resource] = a.link
		}
	}
	for _, ip := range s.Config.VirtualIPs() {
		holders := slices.DeleteFunc(slices.Clone(m.present), func(node string) bool { return m.up[Place{ip.ID, node}] == cluster.Absent })
		if ip.VRRP || len(holders) != 1 || s.LostItsClients(s.Member(holders[0]), ip.ID) {
			continue
		}
		for _, node := range without(m.present, holders...) {
			switch at, link := (Place{ip.ID, node}), deadLinks[ip.ID]; {
			case s.LostItsClients(s.Member(node), ip.ID):
				doubts = append(doubts, doubt{at, holders, "it has lost the clients' network"})
			case link > 0:
				doubts = append(doubts, doubt{at, holders, fmt.Sprintf("link %d is down between the nodes, so clients may not reach it there", link)})
			}
		}
	}
	return doubts
}
