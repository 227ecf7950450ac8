package status

import (
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/balance"
)

// Backend returns a member's part in the balancer of a virtual IP, as the local node acts on it: a
// member that is gone or silent is idle. A daemon that is new has not heard its peers yet.
func Backend(s *cluster.State, l *event.Local, m *cluster.Member, id string, isNew bool) cluster.Backend {
	b := m.Backend(id)
	heard := m.Name == l.Node || isNew || l.Unwatched(s, m) ||
		slices.ContainsFunc(l.Peers, func(p event.PeerView) bool { return p.Node == m.Name && (p.Heard || p.Restarting) })
	gone := m.Name != l.Node && !Outdated(s, l) && (m.State == cluster.NodeLost || m.Off())
	if b.State != "" && (gone || !heard) {
		b.State, b.Gone = cluster.BackendIdle, true
	}
	return b
}

// backends returns the nodes of a virtual IP's balancer that are not idle.
func (v *View) backends(id string, holders []client.Instance) (backends []client.Backend) {
	var nodes []balance.Node
	for i := range v.State.Members {
		m := &v.State.Members[i]
		b := Backend(v.State, v.Local, m, id, false)
		if b.State == "" || b.State == cluster.BackendIdle {
			continue
		}
		if holdsAlone := len(holders) == 1 && holders[0].Node == m.Name; !holdsAlone && v.State.IsolatedBy(m, id) > 0 {
			b.State = cluster.BackendUnreachable
		}
		if b.State == cluster.BackendServing && !v.Quorate && m.Name == v.Node && v.State.FailsBehind(m, id) {
			b.State = cluster.BackendUnhealthy // it cannot commit that
		}
		shown := client.Backend{Node: m.Name, State: string(b.State), Reason: b.Reason, Unreached: strings.Fields(b.Unreached)}
		if b.State == cluster.BackendServing {
			shown.ClosedPorts, _ = cluster.ParsePorts(b.Closed) // its error is an empty list
		}
		if b.State == cluster.BackendDraining {
			shown.Connections, shown.Until = b.Connections, b.Until
		}
		if backends = append(backends, shown); b.State.HasConnections() {
			nodes = append(nodes, balance.Node{Name: m.Name, Accepts: b.State == cluster.BackendServing})
		}
	}
	if nodes != nil {
		shares := balance.Shares(nodes)
		for i := range backends {
			backends[i].Share = shares[backends[i].Node]
		}
	}
	return backends
}
