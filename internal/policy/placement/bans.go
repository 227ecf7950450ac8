package placement

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/fitness"
)

// softBans makes unfit nodes the last resort. The bans are in the reverse of the order in which they
// are lifted: a node where a resource has failed before is better than one that cannot serve it now.
func softBans(s *cluster.State, now time.Time) []cluster.SoftBan {
	table := fitness.In(s)
	present, past := unfitBans(s, table, now)
	var loops []cluster.SoftBan
	for _, l := range s.CrashLoops(now) {
		loops = append(loops, cluster.SoftBan{Resource: l.Resource, Node: l.Node, Cause: cluster.BanCrashLoop, Until: l.BannedUntil, RestartAt: l.RestartAt})
	}
	past = append(loops, past...)
	for i, b := range past {
		if mustLeave(s, table, cluster.ConfiguredID(b.Resource)) {
			past[i].Cause = ""
		}
	}
	return slices.Concat(retryBackoffs(s, now), present, declineBans(s, now), past)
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

// renameBans keeps a service from starting under a new name while an absent node may run it under the former one.
func renameBans(s *cluster.State) (bans []cluster.StartBan) {
	ban := func(g *cluster.Grant, name string) {
		if s.BlocksRename(g, name) == "" {
			return
		}
		for i := range s.Members {
			bans = append(bans, cluster.StartBan{Resource: name, Node: s.Members[i].Name, Cause: cluster.BanFormerName})
		}
	}
	for i := range s.Grants {
		g := &s.Grants[i]
		ban(g, g.Removal.RenamedTo)
		for _, name := range g.Succession.Candidates {
			ban(g, name)
		}
	}
	return bans
}

// startBans returns the bans that hold even if no other node can run the resource.
func startBans(s *cluster.State, now time.Time) []cluster.StartBan {
	return slices.Concat(
		imageBans(s), duplicateGuestBans(s), unrecordedDiskBans(s), renameBans(s),
		fullDiskBans(s), futileMoveBans(s, now), maintenanceBans(s), volumeBans(s),
	)
}

// bansElsewhere lets a primitive start only on one node.
func bansElsewhere(s *cluster.State, id string, only *cluster.Member, cause string) (bans []cluster.StartBan) {
	for i := range s.Members {
		if m := &s.Members[i]; m != only {
			bans = append(bans, cluster.StartBan{Resource: id, Node: m.Name, Cause: cause})
		}
	}
	return bans
}
