package portprobe

import (
	"slices"

	"linuxha/internal/cluster"
)

// IsUsedDirectly reports whether clients use an endpoint at the nodes' own addresses. A health port does not
// count, because a firewall may admit only the balancer.
func IsUsedDirectly(e *cluster.Endpoint) bool { return e.Direct() && !e.HealthPort }

// ClosedToClients returns an endpoint of a service that has a closed port on a node, or nil.
func ClosedToClients(state *cluster.State, v *cluster.Service, node string) (*cluster.Endpoint, Result) {
	m := state.Member(node)
	for _, e := range state.Agreed().EndpointsOf(v) {
		findsAnyClosed := func(prober cluster.Member) bool { return cluster.ClosedPeersReport.Get(&prober, e.ID) != "" }
		isReadAddress := cluster.IsReadAddress(cluster.NamedServiceOf(state, v.ID), e.Own)
		leadsHere := !e.Direct() || v.IsPlainClone() && IsUsedDirectly(e)
		if m == nil || !leadsHere || isReadAddress || !slices.ContainsFunc(state.Members, findsAnyClosed) {
			continue
		}
		if result := At(state, e, m); result.Verdict == Closed {
			return e, result
		}
	}
	return nil, Result{}
}
