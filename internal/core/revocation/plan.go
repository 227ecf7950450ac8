package revocation

import (
	"slices"

	"linuxha/internal/cluster"
)

// Pending reports whether a member is about to be revoked, and is not being fenced. Until then, a
// plan would want it fenced.
func Pending(s *cluster.State, m *cluster.Member) bool {
	return len(m.Gates) > 0 && !s.LossIsFinal(m) && len(s.Revocations(m.Name)) > 0
}

// Precedes reports whether a revocation has to be committed before the end of a fencing. A cut of the
// storage leaves the database running, and a node that is no longer lost cannot be revoked.
func Precedes(s *cluster.State, end cluster.FenceEnd) bool {
	return end.Result == cluster.FencingOK && end.Cut && len(s.Revocations(end.Target.Node)) > 0
}

// PrimaryGate returns a loaded gate behind which a node is the primary, or nil.
func PrimaryGate(s *cluster.State, node string) *cluster.Gate {
	for _, id := range s.Agreed().Revocable() {
		isPrimary := s.IsPrimary(id, node) || cluster.VolumeRecord(s, id).Primary == node
		if g := s.Member(node).Gate(id); g != nil && g.State == cluster.GateLoaded && isPrimary {
			return g
		}
	}
	return nil
}

// Urgent returns the primitives whose actions go ahead while the rest of a plan waits for a suspect
// (S5): the blocks that depend on no lost node, and what their promotions restart.
func Urgent(s *cluster.State, plan *cluster.Plan) (ids []string) {
	for _, id := range s.Agreed().Revocable() {
		holdsUp := func(m cluster.Member) bool {
			g := m.Gate(id)
			gateIsClosing := g != nil && g.State == cluster.GateClosing
			holdsPrerequisite := m.State == cluster.NodeLost && s.PrerequisiteOn(&m, id) != ""
			return gateIsClosing || holdsPrerequisite
		}
		if !s.BypassesAllLost(id) || slices.ContainsFunc(s.Members, holdsUp) {
			continue
		}
		ids = append(ids, s.Agreed().Block(id)...)
		dependents := s.Config.Dependents()
		for _, a := range plan.Actions {
			startsAddress := a.Kind == cluster.ActionStart && a.Resource != id
			restartsDependents := a.Kind == cluster.ActionPromote || startsAddress
			if restartsDependents && slices.Contains(s.Agreed().Block(id), a.Resource) {
				ids = append(ids, dependents(a.Resource)...)
			}
		}
	}
	return ids
}
