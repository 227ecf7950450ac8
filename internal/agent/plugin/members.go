package plugin

import (
	"net/netip"
	"slices"

	"linuxha/internal/core/event"
	"linuxha/internal/driver/link"
)

// Member is a node of the cluster.
type Member struct {
	Name  string
	Links []netip.Addr // its addresses on the cluster links
	Heard bool         // it is another node, and its heartbeats arrive
}

// Members returns the nodes that run resources, this one included.
func Members(node Node) (members []Member) {
	state, local := node.State()
	for i := range state.Members {
		m := &state.Members[i]
		if m.Witness {
			continue
		}
		member := Member{Name: m.Name, Heard: slices.ContainsFunc(local.Peers, func(p event.PeerView) bool { return p.Node == m.Name && p.Heard })}
		addresses, _ := link.ParseAddresses(m.Links) // the daemon logs the error
		for _, address := range addresses {
			member.Links = append(member.Links, address.Addr().WithZone(""))
		}
		members = append(members, member)
	}
	return members
}
