package placement

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/fitness"
)

// unfitBans returns the bans for the present faults of nodes, and those for their failed starts.
// A failed check bans nothing: it is recovered like a failed monitor.
func unfitBans(s *cluster.State, table *fitness.Table, now time.Time) (present, starts []cluster.SoftBan) {
	var network []cluster.SoftBan
	for _, v := range s.Agreed().Services() {
		if v.Kind == cluster.Clone || v.VRRP { // an instance is better than none there
			continue
		}
		for i := range s.Members {
			m := &s.Members[i]
			for _, e := range table.Faults(v, m.Name) {
				ban := cluster.SoftBan{Resource: e.Resource, Node: m.Name, Cause: cluster.BanUnfit}
				switch obstacle := e.Obstacle(); {
				case !slices.Contains(v.Parts, e.Resource), isSentTo(s, v, m.Name, e):
				case obstacle == fitness.Unprepared:
					ban.Cause = cluster.BanUnprepared
					fallthrough
				case obstacle == fitness.Unstartable, obstacle == fitness.Outdated && !m.MayRun(e.Resource):
					present = append(present, ban)
				case obstacle == fitness.FailedStart:
					if ban, applies := failedStartBan(s, m, e, now); applies {
						starts = append(starts, ban)
					}
				case obstacle == fitness.Unreachable && !isAnchored(s, m, e.Resource):
					network = append(network, ban)
				}
			}
		}
	}
	return append(present, network...), inRetryOrder(starts)
}

// isSentTo reports whether an administrator is moving a service, or the one behind its address, to
// a node in spite of a fault.
func isSentTo(s *cluster.State, v *cluster.Service, node string, e fitness.Evidence) bool {
	served, _ := s.Behind(e.Resource)
	return slices.ContainsFunc(s.Moves, func(x cluster.Move) bool {
		return x.Node == node && (s.IsMoving(x, v) || served != nil && s.IsMoving(x, served)) && e.Failed.Before(x.Begun.Truncate(time.Second))
	})
}

// isAnchored reports whether something runs on m that would have to follow an address elsewhere.
func isAnchored(s *cluster.State, m *cluster.Member, address string) bool {
	served, _ := s.Behind(address)
	if served != nil && !served.IsPlainClone() {
		if on, _ := s.Serving(served); slices.Contains(on, m.Name) {
			return true
		}
	}
	return slices.ContainsFunc(s.Agreed().ServiceOf(address).Parts, m.MayRun)
}

// failedStartBan keeps a primitive off a node where its start has failed. Time only makes the ban weak:
// the node gets another attempt if no other can run the primitive, but takes it from none.
func failedStartBan(s *cluster.State, m *cluster.Member, e fitness.Evidence, now time.Time) (ban cluster.SoftBan, applies bool) {
	ban = cluster.SoftBan{Resource: e.Resource, Node: m.Name, Cause: cluster.BanUnfit, Until: e.Failed.Add(cluster.FailureBan), Weak: true}
	_, recorded := cluster.FailedStart(m, e.Resource)
	count := m.FailCount(cluster.Counter{Instance: e.Resource, Operation: "start"})
	switch {
	case count == "" || count == cluster.Infinity: // the latter excludes the node, but may expire in this plan
		return ban, recorded
	case m.HistoryOf(e.Resource).StartedUnhealthy():
		ban.Cause = cluster.BanUnhealthy
	case !s.Agreed().StartFailureFatal: // it is retried in place, up to migration_threshold
		runsElsewhere := slices.ContainsFunc(s.Members, func(other cluster.Member) bool {
			return cluster.InstanceOn(s, &other, e.Resource).Serves()
		})
		return ban, recorded && runsElsewhere
	}
	ban.Weak = !now.Before(ban.Until)
	return ban, true
}

// inRetryOrder orders the bans of failed starts. A resource that fails everywhere stays on the node
// that it tried last, until a ban has become weak; the oldest of those is then lifted first.
func inRetryOrder(bans []cluster.SoftBan) []cluster.SoftBan {
	slices.SortStableFunc(bans, func(a, b cluster.SoftBan) int { return a.Until.Compare(b.Until) })
	var firm, weak []cluster.SoftBan
	for _, ban := range bans {
		if ban.Weak {
			ban.Until = time.Time{}
			weak = append(weak, ban)
		} else {
			firm = append(firm, ban)
		}
	}
	slices.Reverse(weak)
	return append(firm, weak...)
}

// mustLeave reports whether a primitive runs on a node that its clients should leave.
func mustLeave(s *cluster.State, table *fitness.Table, id string) bool {
	return slices.ContainsFunc(s.Members, func(m cluster.Member) bool {
		return cluster.InstanceOn(s, &m, id).Serves() && table.Faults(s.Agreed().ServiceOf(id), m.Name).Diverts()
	})
}
