package ops

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/fencing"
)

// This file has what the guards need to know about lost nodes.

// lostWithExclusives says that a node is lost and may still run exclusive services, or returns "".
// An instance of a clone may wait for the fencing too, but it keeps no other node from serving.
func lostWithExclusives(s *cluster.State, m *cluster.Member) string {
	if m.State != cluster.NodeLost {
		return ""
	}
	var services []string
	for _, g := range s.Grants {
		v := s.Agreed().ServiceOf(g.Resource)
		exclusive := s.Exclusive(g.Instance) || g.Role == cluster.GrantPromoted
		if v != nil && exclusive && g.HeldBy(m.Name) && !slices.Contains(services, v.ID) {
			services = append(services, v.ID)
		}
	}
	if len(services) == 0 {
		return ""
	}
	return fmt.Sprintf("it is lost, and may still run %s; %s", someOf(services), confirmAdvice(m.Name))
}

// leavesNoLostNode refuses the move of a service that only an administrator can take from its lost node.
func leavesNoLostNode(c *Change) error {
	s := c.env.State
	for _, node := range c.Result.From {
		if needsConfirmation(s, s.Member(node)) {
			return unchanged(cluster.RefusedConflict, "%s is lost, and may still run %s; %s", node, c.order.Resource, confirmAdvice(node))
		}
	}
	return nil
}

// needsConfirmation reports whether a member is lost, and only an administrator can confirm that it is off.
func needsConfirmation(s *cluster.State, m *cluster.Member) bool {
	return m.State == cluster.NodeLost && !fencing.CanConfirmOff(s, m)
}

func confirmAdvice(node string) string {
	return "once you have verified that it is off, run 'ha fence confirm " + node + "'"
}

// quorumNeeds says which services a shutdown of a node would stop, because the lost voters leave no
// majority without it. It returns "" if there are none.
func quorumNeeds(s *cluster.State, node string) string {
	if s.Member(node).State != cluster.NodeOnline {
		return ""
	}
	lost, staying := cluster.LostVoters(s), 0
	for _, m := range s.Members {
		if m.State == cluster.NodeOnline && m.Name != node && s.Config.MayVote(m.Name) {
			staying++ // a node without a vote would get that of the leaving one
		}
	}
	if len(lost) == 0 || cluster.IsMajority(staying, staying+len(lost)) {
		return ""
	}
	services := stoppedWithoutQuorum(s)
	if len(services) == 0 {
		return ""
	}
	return fmt.Sprintf("without %s, which is lost, a shutdown or reboot of %s would end the quorum and stop %s; %s",
		strings.Join(lost, " and "), node, someOf(services), confirmAdvice(lost[0]))
}

// stoppedWithoutQuorum returns the services that serve now, and that would not without quorum (SAFETY.md#lease and #revocation).
func stoppedWithoutQuorum(s *cluster.State) (services []string) {
	policy := s.Agreed().NoQuorum
	stopsAll := policy == settings.QuorumStop || policy == settings.QuorumFence
	for _, v := range s.Agreed().Services() {
		if on, _ := s.Serving(v); v.Stateless || len(on) == 0 {
			continue
		}
		demoted := policy == settings.QuorumDemote && v.Promotable
		gated := s.Agreed().BlockOf(v) != ""
		name := cluster.ServiceName(s, v.ID)
		if (stopsAll || demoted || gated) && !slices.Contains(services, name) {
			services = append(services, name)
		}
	}
	return services
}

// blocksClusterStop says which lost node only an administrator can confirm off, or returns "". A stop
// of the whole cluster would stop every service, and then wait for that.
func blocksClusterStop(s *cluster.State) string {
	for i := range s.Members {
		if m := &s.Members[i]; needsConfirmation(s, m) {
			return fmt.Sprintf("%s is lost, and may still run services; %s; or stop ha on each other host", m.Name, confirmAdvice(m.Name))
		}
	}
	return ""
}
