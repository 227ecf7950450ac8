package placement

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"linuxha/internal/cluster"
)

// Status derives what the scheduler looks at. The caller, who alone can know,
// sets Quorate and Coordinator. Witnesses, which run nothing, are left out.
func Status(s *cluster.State, now time.Time) *cluster.Status {
	st := &cluster.Status{
		HaveWatchdog:  s.Config.Watchdog != nil,
		FencingUsable: s.Agreed().Fencing && (len(s.Config.FenceDevices()) > 0 || s.Config.Watchdog != nil),

		DemotionsKeepDigests: true,
		SoftBans:             softBans(s, now),
		StartBans:            startBans(s, now),
		PlansDuringProbes:    true,

		RoleChangesEndMonitors: s.FormatInUse() >= cluster.FormatRoleMonitors,
		FailuresHoldDependents: true,
		BlockedInstancesStay:   true,
		RemovalsComeFirst:      true,
		Renames:                pendingRenames(s),
		Successors:             successors(s),
		Kept:                   AwaitedReplacements(s),
	}
	for i := range s.Members {
		if m := &s.Members[i]; !s.IsWitness(m) {
			st.Nodes = append(st.Nodes, NodeStatus(s, m))
		}
	}
	// A configured node that has not joined runs nothing of ours.
	for i := range s.Config.Nodes {
		n := &s.Config.Nodes[i]
		if n.Kind == cluster.NodeCluster && !n.Witness && s.Member(n.Name) == nil {
			down := cluster.Member{Name: n.Name, State: cluster.NodeOffline}
			st.Nodes = append(st.Nodes, NodeStatus(s, &down))
		}
	}
	setPromotionScores(s, st, now)
	setVolumeScores(s, st)
	for _, t := range s.Tickets {
		ts := cluster.TicketStatus{ID: t.ID, Granted: strconv.FormatBool(t.Granted), Standby: strconv.FormatBool(t.Standby)}
		if !t.LastGranted.IsZero() {
			ts.LastGranted = strconv.FormatInt(t.LastGranted.Unix(), 10)
		}
		for _, name := range slices.Sorted(maps.Keys(t.Attributes)) {
			ts.Extra = append(ts.Extra, cluster.NVPair{Name: name, Value: t.Attributes[name]})
		}
		st.Tickets = append(st.Tickets, ts)
	}
	return st
}

// NodeStatus expresses a member's life in Pacemaker's terms (SCHEDULER.md 7).
func NodeStatus(s *cluster.State, m *cluster.Member) cluster.NodeStatus {
	st := cluster.NodeStatus{ID: m.Name, Name: m.Name, Detached: m.Detached, History: blockedHistory(s, withOrphans(s, m, withoutPastMigrations(withRetriedStarts(s, m.KnownHistory()))))}
	st.History = withoutBypassed(s, m, st.History)
	st.History = blockRemovedWithoutAgent(st.History)
	st.History = withConvertedMounts(s, st.History)
	st.MustProbe = m.MustProbe
	st.FenceReason = volumeFenceReason(s, m)
	if n := s.Config.FindNode(m.Name); n != nil && n.ID != "" {
		st.ID = n.ID
	}
	attributes := m.Attributes
	switch m.State {
	case cluster.NodeOnline:
		st.InCCM, st.Crmd, st.Join, st.Expected = "true", "online", "member", "member"
	case cluster.NodeLeaving:
		st.InCCM, st.Crmd, st.Join, st.Expected = "true", "online", "member", "member"
		attributes = append(slices.Clone(attributes), cluster.NVPair{Name: "shutdown", Value: strconv.FormatInt(m.Since.Unix(), 10)})
	case cluster.NodeJoining:
		st.InCCM, st.Crmd, st.Join, st.Expected = "true", "online", "pending", "member"
	case cluster.NodeLost:
		// Not a member, though expected: unclean. Without fencing the scheduler would
		// take it for merely offline and start elsewhere what it may still run.
		st.InCCM, st.Crmd, st.Join, st.Expected = "false", "offline", "down", "member"
		if !s.Agreed().Fencing {
			st.InCCM = "true"
		}
		st.Involved, st.Confined = s.Involved(m)
	default:
		st.InCCM, st.Crmd, st.Join, st.Expected = "false", "offline", "down", "down"
	}
	if len(attributes) > 0 {
		st.Attributes = []cluster.AttrSet{{ID: "status-" + m.Name, Pairs: attributes}}
	}
	return st
}

// withoutPastMigrations returns histories in which a migration names no other node once its own
// node has a later result; from then on Arriving alone says what is unknown. The scheduler would
// take such a migration for unfinished as soon as a probe has replaced the stop or start after it.
func withoutPastMigrations(histories []cluster.ResourceHistory) []cluster.ResourceHistory {
	shared := true
	for i, h := range histories {
		for k, e := range h.Operations {
			if e.MigrateSource == "" || e.Operation == "migrate_from" && !e.Failed() || !slices.ContainsFunc(h.Operations, func(later cluster.HistoryEntry) bool { return precedes(&e, later) }) {
				continue
			}
			if shared {
				histories, shared = slices.Clone(histories), false
			}
			operations := slices.Clone(histories[i].Operations)
			operations[k].MigrateSource, operations[k].MigrateTarget = "", ""
			histories[i].Operations = operations
		}
	}
	return histories
}

// precedes tells whether later is a single operation that has succeeded after e.
func precedes(e *cluster.HistoryEntry, later cluster.HistoryEntry) bool {
	return later.CallID > e.CallID && later.IntervalMS == 0 && !later.Failed()
}

// withOrphans shows the scheduler what has been removed, and failed to stop, once people
// have cleaned that up: nothing but the name is known of it then, and nobody looks for what
// is not configured. It counts as started, so that it is stopped.
func withOrphans(s *cluster.State, m *cluster.Member, histories []cluster.ResourceHistory) []cluster.ResourceHistory {
	left := func(h cluster.ResourceHistory) bool {
		return len(h.Operations) == 0 && slices.Contains(m.Unsure, h.ID) && cluster.IsOrphan(s, &h)
	}
	if !slices.ContainsFunc(histories, left) {
		return histories
	}
	histories = slices.Clone(histories)
	for i := range histories {
		if h := &histories[i]; left(*h) {
			h.Record(cluster.HistoryEntry{Operation: "start", CallID: m.LastCall})
		}
	}
	return histories
}

func pendingRenames(s *cluster.State) (renames map[string]string) {
	for i := range s.Grants {
		if g := &s.Grants[i]; g.Removal.RenamedTo != "" {
			if renames == nil {
				renames = map[string]string{}
			}
			renames[g.Resource] = g.Removal.RenamedTo
		}
	}
	return renames
}

func successors(s *cluster.State) map[string][]string {
	candidates := map[string][]string{}
	for i := range s.Grants {
		g := &s.Grants[i]
		if len(g.Succession.Candidates) > 0 && s.Config.FindResource(g.Resource) == nil {
			candidates[g.Resource] = g.Succession.Candidates
		}
	}
	return candidates
}
