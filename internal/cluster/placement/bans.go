package placement

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// softBans returns them in the reverse of the order in which they are lifted: a node where a resource
// keeps crashing is a better last resort than one where it would not start.
func softBans(s *cluster.State, now time.Time) (bans []cluster.SoftBan) {
	for i := range s.Members {
		for _, id := range s.Members[i].Unprepared() {
			bans = append(bans, cluster.SoftBan{Resource: id, Node: s.Members[i].Name, Cause: cluster.BanUnprepared})
		}
	}
	bans = append(bans, declineBans(s, now)...)
	var failed []cluster.SoftBan
	for _, l := range s.CrashLoops(now) {
		failed = append(failed, cluster.SoftBan{Resource: l.Resource, Node: l.Node, Cause: cluster.BanCrashLoop, Until: l.BannedUntil, RestartAt: l.RestartAt})
	}
	for _, b := range append(failed, unhealthyStarts(s, now)...) {
		if runsWithoutGateway(s, cluster.ConfiguredID(b.Resource)) { // a node where it once failed is better than one that no client reaches
			b.Cause = ""
		}
		bans = append(bans, b)
	}
	return append(bans, failedSpareBans(s)...)
}

// unhealthyStarts returns a ban for each recent start that never passed its checks, oldest first.
// It needs no backoff: the node draws out such starts itself.
func unhealthyStarts(s *cluster.State, now time.Time) (bans []cluster.SoftBan) {
	for i := range s.Members {
		m := &s.Members[i]
		for c := range m.FailCounts() {
			if c.Operation != "start" || !m.HistoryOf(c.Instance).StartedUnhealthy() {
				continue
			}
			if until := m.LastFailure(c.Counter).Add(cluster.FailureBan); now.Before(until) {
				bans = append(bans, cluster.SoftBan{Resource: c.Instance, Node: m.Name, Cause: cluster.BanUnhealthy, Until: until})
			}
		}
	}
	slices.SortStableFunc(bans, func(a, b cluster.SoftBan) int { return a.Until.Compare(b.Until) })
	return bans
}

// declineBans keeps resources off the nodes that they could not migrate to.
func declineBans(s *cluster.State, now time.Time) (bans []cluster.SoftBan) {
	for i := range s.Members {
		for _, d := range s.Members[i].Declines(now) {
			bans = append(bans, cluster.SoftBan{Resource: d.Resource, Node: d.Target, Cause: cluster.BanDeclined, Until: d.BannedUntil(), MigrateAt: d.RetryAt()})
		}
	}
	// The newest ban is lifted first, and the target that was tried longest ago deserves the next attempt.
	slices.SortStableFunc(bans, func(a, b cluster.SoftBan) int { return b.Until.Compare(a.Until) })
	return bans
}

// imageBans keeps containers from the nodes that lack their images. A new container waits for
// every node's first pull: otherwise the fastest node would attract it, and its group with it.
func imageBans(s *cluster.State) (bans []cluster.StartBan) {
	for _, r := range s.Config.Containers() {
		x := s.Rollout(r.ID)
		nodes, _ := s.ImageReports(r)
		for _, node := range nodes {
			if x != nil && x.New && !slices.Contains(x.Interrupted, node) || !s.Member(node).Image(r.ID, s.ImageOn(r, node)).Present {
				bans = append(bans, cluster.StartBan{Resource: r.ID, Node: node, Cause: cluster.BanNoImage})
			}
		}
	}
	return bans
}

func renameBans(s *cluster.State) (bans []cluster.StartBan) {
	for i := range s.Grants {
		if g := &s.Grants[i]; s.BlocksRename(g, g.Removal.RenamedTo) != "" {
			for k := range s.Members {
				bans = append(bans, cluster.StartBan{Resource: g.Removal.RenamedTo, Node: s.Members[k].Name, Cause: cluster.BanFormerName})
			}
		}
	}
	return bans
}
