package status

import (
	"slices"

	"linuxha/internal/cluster"
)

// gated returns why the answering node takes no clients of a database with promote_after, or of
// one of its addresses; otherwise "".
func (v *View) gated(resource string) string {
	service := v.State.Agreed().ServiceOf(resource)
	if service == nil || len(service.Parts) == 0 {
		return ""
	}
	switch g := v.State.Member(v.Node).Gate(service.Parts[0]); {
	case g == nil: // as in maintenance
	case slices.Contains(v.Local.ClosedGates, g.Resource):
		return "its gate is closed"
	case v.restartedInMinority(), v.Local.Minority && v.State.Agreed().PromoteAfter(g.Resource) == cluster.AfterSealing:
		return "this node reaches no majority, which may have another primary by now"
	}
	return ""
}

// restartedInMinority reports whether a new daemon reaches no majority. It cannot know for how long
// its predecessor had been without a lease.
func (v *View) restartedInMinority() bool {
	voters, _ := v.Voters()
	return v.neverInContact() && len(voters) > 2 && !v.HearsMajority()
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
