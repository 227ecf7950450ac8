package status

import (
	"fmt"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// failures lists failed operations and fail counts, newest first.
func (v *View) failures() (out []client.Failure) {
	for i := range v.State.Members {
		out = append(out, v.failuresOn(&v.State.Members[i])...)
	}
	slices.SortStableFunc(out, func(a, b client.Failure) int { return b.Time.Compare(a.Time) })
	return out
}

func (v *View) failuresOn(m *cluster.Member) (out []client.Failure) {
	listed := map[cluster.Counter]int{} // the call that failed
	for i := range m.History {
		h := &m.History[i]
		for j := range h.Operations {
			e := &h.Operations[j]
			c := cluster.Counter{Instance: h.ID, Operation: e.Operation, IntervalMS: e.IntervalMS}
			if call, has := listed[c]; !e.Failed() || has && call == e.CallID { // the last operation may also be the last failure
				continue
			}
			listed[c] = e.CallID
			f := v.failure(m, c)
			if f.Count == "" && v.isExpiredProbe(h, e) {
				continue
			}
			f.RC, f.Reason, f.Outcome, f.Time = e.RC, e.ExitReason, e.Outcome(), time.Unix(e.LastRCChange, 0).UTC()
			if e.Operation == "migrate_to" { // it can work for hours before it fails
				f.Time = f.Time.Add(e.Took()).Truncate(time.Second)
			}
			out = append(out, f)
		}
	}
	// A history keeps only the last failure, and a restarted daemon reports none. The counts stay in force.
	for count := range m.FailCounts() {
		c := count.Counter
		if _, has := listed[c]; c.Operation != "" && !has && settings.ScoreOr(count.Value, 0) > 0 && v.State.Config.FindResource(cluster.ConfiguredID(c.Instance)) != nil {
			out = append(out, v.failure(m, c))
		}
	}
	return out
}

// isExpiredProbe reports whether a failed probe was followed by another operation, and is older than
// failure_timeout. Without a fail count, no plan clears it from the history.
func (v *View) isExpiredProbe(h *cluster.ResourceHistory, e *cluster.HistoryEntry) bool {
	path := cluster.PathTo(v.State.Config.Resources, cluster.ConfiguredID(h.ID))
	if e.Operation != "monitor" || e.IntervalMS > 0 || len(path) == 0 || h.Newest() == nil || h.Newest().CallID == e.CallID {
		return false
	}
	timeout := v.State.Config.At(v.Time).Resource(path).FailureTimeout
	return timeout > 0 && v.Time.Sub(time.Unix(e.LastRCChange, 0)) >= timeout
}

// failure describes a failure by its node attributes alone.
func (v *View) failure(m *cluster.Member, c cluster.Counter) client.Failure {
	f := client.Failure{
		Resource: c.Instance, Node: m.Name, Operation: c.Operation, RC: client.UnknownRC, Outcome: "see 'ha events'",
		Count: m.FailCount(c), Time: m.LastFailure(c).UTC(), Bars: v.bars(m, c),
	}
	if c.IntervalMS > 0 {
		f.Operation += fmt.Sprintf(" every %s", time.Duration(c.IntervalMS)*time.Millisecond)
		r := v.State.Config.FindResource(cluster.ConfiguredID(c.Instance))
		f.Checked = r != nil && slices.ContainsFunc(v.State.Config.ChecksOf(r), cluster.Check.Restarts)
	}
	return f
}

// bars reports whether a fail count keeps its instance off a node. The counts of all operations add
// up to the threshold, but beside an infinite one the others make no difference.
func (v *View) bars(m *cluster.Member, c cluster.Counter) bool {
	if !marked(v.survey.barred, c.Instance, m.Name) {
		return false
	}
	infinite := func(count string) bool { return settings.ScoreOr(count, 0) >= settings.Infinity }
	return infinite(m.FailCount(c)) || !slices.ContainsFunc(slices.Collect(m.FailCounts()), func(other cluster.FailCount) bool {
		return other.Operation != "" && other.Instance == c.Instance && infinite(other.Value)
	})
}

// failCounts sums the fail counts of all operations and instances, by primitive and node.
func failCounts(s *cluster.State) map[string]map[string]int {
	counts := map[string]map[string]int{}
	for i := range s.Members {
		m := &s.Members[i]
		for c := range m.FailCounts() {
			if c.Operation != "" {
				id := cluster.ConfiguredID(c.Instance)
				if counts[id] == nil {
					counts[id] = map[string]int{}
				}
				counts[id][m.Name] = min(counts[id][m.Name]+settings.ScoreOr(c.Value, 0), settings.Infinity)
			}
		}
	}
	return counts
}
