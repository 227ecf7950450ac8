package readiness

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/suspicion"
	"linuxha/internal/policy/placement"
)

// withGates returns a copy of a state in which edit has changed the members and their gates.
func withGates(s *cluster.State, edit func(*cluster.Member)) *cluster.State {
	next := *s
	next.Members = slices.Clone(s.Members)
	for i := range next.Members {
		next.Members[i].Gates = slices.Clone(next.Members[i].Gates)
		edit(&next.Members[i])
	}
	return &next
}

// loadGates supposes that a member loads the gates that a proposed change gives it.
func loadGates(n *cluster.Member) {
	for i, g := range n.Gates {
		if g.State == cluster.GateWanted && g.Problem == "" && n.State != cluster.NodeLost {
			n.Gates[i].State = cluster.GateLoaded
		}
	}
}

// needsFencing is State.NeedsFencing, also for a node that is only about to become the primary.
func (m *Model) needsFencing(id, node string) string {
	if g := m.State.Member(node).Gate(id); g != nil && g.Problem != "" && m.up[Place{id, node}] == cluster.Primary {
		return node + " cannot load the gate: " + g.Problem
	}
	if r := m.State.CheckRevocable(id, node); r != nil {
		return r.Text
	}
	return ""
}

// revocations returns the databases and volumes that continue without the fencing of the lost nodes, each with
// the stages before its promotion (SAFETY.md#revocation). take is the wait for a tie-breaker.
func (m *Model) revocations(lost []string, take time.Duration) map[string][]report.Stage {
	all, policy := map[string][]report.Stage{}, suspicion.PolicyOf(m.State)
	for _, id := range m.agreed.Revocable() {
		if slices.ContainsFunc(lost, func(node string) bool { return m.needsFencing(id, node) != "" }) {
			continue
		}
		wait := policy.RevocationWait(0) - policy.Dead
		for _, node := range lost {
			if g := m.State.Member(node).Gate(id); g != nil && m.State.WaitsForLease(id, node, m.Now) {
				wait = max(wait, g.Expiry())
			}
		}
		if all[id] = []report.Stage{{Name: "detect", Takes: policy.Dead + take, Basis: report.Configured}}; wait > 0 {
			all[id] = append(all[id], report.Stage{Name: "wait", Takes: wait, Basis: report.Configured})
		}
	}
	return all
}

// revoke shows the scheduler that those databases wait for no node that stays unclean.
func (r *recovery) revoke() {
	unclean := func(node string) bool {
		return slices.ContainsFunc(r.lost, func(l loss) bool { return l.node == node && l.unknown != "" })
	}
	if len(r.revoked) == 0 || !slices.ContainsFunc(r.m.present, unclean) {
		return
	}
	after := withGates(r.m.State, func(n *cluster.Member) {
		if !unclean(n.Name) {
			return
		}
		n.State = cluster.NodeLost
		for i, g := range n.Gates {
			if r.revoked[g.Resource] != nil {
				n.Gates[i].State = cluster.GateRevoked
			}
		}
	})
	r.config.Resources = placement.Config(after).Resources
	for i, n := range r.status.Nodes {
		if unclean(n.Name) {
			member := *after.Member(n.Name)
			member.History = n.History
			r.status.Nodes[i].History = placement.NodeStatus(after, &member).History
		}
	}
}

// awaitsReplica reports whether the primary of a database with promote_after is on a node, and has
// no successor until a replica has caught up. A fence device would not help.
func (m *Model) awaitsReplica(id, node string) bool {
	if id == "" || !m.State.IsPrimary(id, node) {
		return false
	}
	c := m.State.ReplicationContext(id)
	return c.Policy.Synchronous > 0 && !m.State.Replicated(id).HasSuccessor(c)
}

// whyNotRevoked continues the reason for which a database with promote_after waits for a lost node.
func (r *recovery) whyNotRevoked(id string) string {
	for i := 0; id != "" && i < len(r.lost); i++ {
		if why := r.m.needsFencing(id, r.lost[i].node); why != "" {
			return "; promote_after does not apply, because " + why
		}
	}
	return ""
}

// delays explains the databases that would wait for a lease although they specify sealing.
func (m *Model) delays() (texts []string) {
	for _, id := range m.agreed.Revocable() {
		record := m.State.Replicated(id)
		if m.agreed.PromoteAfter(id) != cluster.AfterSealing || !m.State.WaitsForLease(id, record.Primary.Node, m.Now) {
			continue
		}
		why := "a revoked node has recently returned without a reboot"
		if record.Needs(record.Primary.Node, m.State.ReplicationContext(id).Policy) {
			why = "synchronous_min would keep a successor from committing"
		}
		texts = append(texts, m.agreed.ServiceOf(id).ID+" would wait for its primary's lease to end: "+why)
	}
	return texts
}
