package placement

import (
	"slices"
	"strconv"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/policy/fitness"
)

// The promotion scores that stand for a copy's fitness.
const (
	incumbentScore  = 1000
	candidateScore  = 100
	lastResortScore = 10
	excludedScore   = "-" + cluster.Infinity
)

// setPromotionScores gives each node the promotion scores that follow from the records. They override
// any that an administrator has set, and no constraint outweighs that of an excluded copy.
func setPromotionScores(s *cluster.State, st *cluster.Status, now time.Time) {
	st.Replicated = s.Agreed().Replicated()
	for _, id := range st.Replicated {
		candidates, table := s.Candidates(id, now), fitness.In(s)
		faulty := func(node string) bool { return s.OwnCopyFault(s.Member(node), id) != "" }
		d, crashed := s.Database(id), cluster.AwaitedPrimary(s, id, now)
		failing := func(node string) bool { return cluster.PromotionKeepsFailing(d, node) }
		deposed := func(node string) bool { return table.Deposed(id, node) }
		impaired := func(node string) bool {
			m := s.Member(node)
			behind := m.CopyLag(id) != "" || m.LacksSlots(id)
			return behind || faulty(node) || failing(node) || deposed(node)
		}
		lead := 0 // over an impaired copy, whatever the preference for its node
		if slices.ContainsFunc(candidates, impaired) {
			lead = healthScore
		}
		for i := range st.Nodes {
			n, score := &st.Nodes[i], excludedScore
			switch {
			case deposed(n.Name) && slices.Contains(candidates, n.Name):
				score = strconv.Itoa(lastResortScore)
			case s.IsPrimary(id, n.Name): // the others may be about to find the same fault
				score = strconv.Itoa(lead + incumbentScore)
			case n.Name == crashed: // a replica is promoted only if the scheduler cannot start this copy
				score = strconv.Itoa(lead + incumbentScore)
			case !slices.Contains(candidates, n.Name):
			case faulty(n.Name), failing(n.Name):
				score = strconv.Itoa(lastResortScore + turnScore(d, n.Name, candidates))
			case table.Faults(s.Agreed().ServiceOf(id), n.Name).Unfit():
				score = strconv.Itoa(lead/2 + lastResortScore)
			case s.Member(n.Name).LacksSlots(id):
				score = strconv.Itoa(lead * 3 / 4)
			default:
				score = strconv.Itoa(lead + candidateScore)
			}
			n.SetPromotionScore(id, score)
		}
	}
}

// turnScore makes the candidates whose promotions keep failing take turns, also against a preference:
// any of them may be the one that was repaired. It stays below the score of every working copy.
func turnScore(d cluster.Database, node string, candidates []string) (score int) {
	for _, other := range candidates {
		if cluster.PromotionKeepsFailing(d, other) && d.FailedPromotions[other] > d.FailedPromotions[node] {
			score += healthScore / 2 / len(candidates)
		}
	}
	return score
}

// followPrimary returns the orders of a virtual IP that serves a replicated resource. The address
// outlasts the demotion, so that clients are served during its checkpoint, and see their
// connections end instead of waiting for a timeout.
func followPrimary(ip cluster.VirtualIP) []cluster.Order {
	order := func(name, first, then string) cluster.Order {
		return cluster.Order{ID: ip.ID + name + ip.Serves, First: ip.Serves, FirstAction: first, Then: ip.ID, ThenAction: then, Kind: "Optional", Symmetrical: "false"}
	}
	return []cluster.Order{order("-after-", "promote", "start"), order("-outlasts-", "demote", "stop")}
}

// placeReadAddress keeps a virtual IP that is colocated with the replicas of a replicated resource
// on a copy that can answer. A started instance may have no data yet, or be far behind.
func placeReadAddress(s *cluster.State, c *cluster.Config, ip string) {
	for _, id := range s.Agreed().Replicated() {
		if !slices.ContainsFunc(c.Colocations, func(x cluster.Colocation) bool {
			return x.Resource == ip && x.WithRole == settings.RoleUnpromoted.String() && s.Agreed().ServiceOf(x.With) == s.Agreed().ServiceOf(id)
		}) {
			continue
		}
		prefer(s, c, ip, "in-sync", healthScore, func(m *cluster.Member) bool { return s.HasData(m.Name, id) })
		prefer(s, c, ip, "current", runningScore, func(m *cluster.Member) bool { return m.CopyLag(id) == "" && s.OwnCopyFault(m, id) == "" })
	}
}
