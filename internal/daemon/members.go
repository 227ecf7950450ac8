package daemon

import (
	"slices"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/link"
)

// members returns the nodes that run resources, for the built-in agents.
func (d *Daemon) members() (members []plugin.Member) {
	state, local := d.State()
	for i := range state.Members {
		m := &state.Members[i]
		if m.Witness {
			continue
		}
		member := plugin.Member{Name: m.Name, Heard: slices.ContainsFunc(local.Peers, func(p event.PeerView) bool { return p.Node == m.Name && p.Heard })}
		addresses, _ := link.ParseAddresses(m.Links) // life.addresses logs the error
		for _, address := range addresses {
			member.Links = append(member.Links, address.Addr().WithZone(""))
		}
		members = append(members, member)
	}
	return members
}
