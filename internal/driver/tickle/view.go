package tickle

import (
	"net/netip"

	"linuxha/internal/cluster"
)

// view is what matters here of the cluster's state.
type view struct {
	state     *cluster.State
	addresses map[string]netip.Addr // by resource
	holders   map[netip.Addr]string // "" if no node serves it
	peers     []*cluster.Member     // those that get this node's lists
}

func (v *view) update(s *cluster.State, self string) {
	if s == v.state {
		return
	}
	if v.state == nil || s.Revision != v.state.Revision {
		v.addresses = exclusiveAddresses(s)
	}
	v.state, v.holders, v.peers = s, map[netip.Addr]string{}, nil
	for _, ip := range v.addresses {
		v.holders[ip] = ""
	}
	for id, ip := range v.addresses {
		for _, holder := range s.GrantHolders(id) {
			if m := s.Member(holder.Node); m != nil && s.Presence(m, id) != cluster.Absent {
				v.holders[ip] = m.Name
			}
		}
	}
	for i := range s.Members {
		m := &s.Members[i]
		if len(v.peers) < maxPeers && m.Name != self && m.State == cluster.NodeOnline && !s.IsWitness(m) {
			v.peers = append(v.peers, m)
		}
	}
}

// exclusiveAddresses leaves out the virtual IPs that several nodes may serve: a connection that
// one of them does not know may be alive on another.
func exclusiveAddresses(s *cluster.State) map[string]netip.Addr {
	addresses := map[string]netip.Addr{}
	for _, ip := range s.Config.VirtualIPs() {
		prefix, err := cluster.ParseAddress(ip.Address)
		if err == nil && prefix.Addr().IsGlobalUnicast() && !ip.VRRP && ip.Balance == "" && s.Exclusive(ip.ID) {
			addresses[ip.ID] = prefix.Addr()
		}
	}
	return addresses
}
