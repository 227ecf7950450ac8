package status

import (
	"slices"

	"linuxha/internal/cluster"
)

// gated returns why the answering node takes no clients of a database with promote_after, or of
// one of its addresses; otherwise "".
func (v *View) gated(resource string) string {
	agreed := v.State.Agreed()
	switch id := agreed.BlockOf(agreed.ServiceOf(resource)); {
	case v.State.Member(v.Node).Gate(id) == nil: // as in maintenance
	case slices.Contains(v.Local.ClosedGates, id):
		return "its gate is closed"
	case v.Local.Minority && agreed.PromoteAfter(id) == cluster.AfterSealing:
		return "this node reaches no majority, which may have another primary by now"
	}
	return ""
}

// revoked returns the databases that were taken from a member.
func (v *View) revoked(m *cluster.Member) (names []string) {
	for _, g := range m.Gates {
		if g.State == cluster.GateRevoked {
			names = append(names, v.GateName(g))
		}
	}
	return names
}

// GateName returns the name of a gate's database, or of its server if the block has been removed.
func (v *View) GateName(g cluster.Gate) string {
	if service := v.State.Agreed().ServiceOf(g.Resource); service != nil {
		return service.ID
	}
	return g.Resource
}

// bypasses reports whether the cluster takes a part of a database for stopped on a lost or revoked node.
func (v *View) bypasses(node, part string) bool {
	return len(v.State.Agreed().Revocable()) > 0 && v.State.Bypasses(v.State.Member(node), part)
}
