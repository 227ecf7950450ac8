package placement

import (
	"slices"
	"strconv"
	"time"

	"linuxha/internal/cluster"
)

// retryBackoffs delays the next start of each stateless instance whose start has failed. Doubling
// from 2 s leaves room for an administrator's own attempts within systemd's default start limit.
func retryBackoffs(s *cluster.State, now time.Time) (bans []cluster.SoftBan) {
	for i := range s.Members {
		m := &s.Members[i]
		for c := range m.FailCounts() {
			count, _ := strconv.Atoi(c.Value)
			if c.Operation != "start" || count <= 0 || !s.Agreed().RetriesStart(c.Instance) {
				continue
			}
			// A time further ahead means that the clock was set back.
			at := m.LastFailure(c.Counter).Add(min(time.Second<<min(count, 8), cluster.StatelessBackoff))
			if now.Before(at) && at.Sub(now) < 2*cluster.StatelessBackoff {
				bans = append(bans, cluster.SoftBan{Resource: c.Instance, Node: m.Name, RestartAt: at})
			}
		}
	}
	return bans
}

// withRetriedStarts turns the hard errors of stateless starts, such as a missing program, into
// ordinary ones. The scheduler would otherwise exclude the node until a cleanup.
func withRetriedStarts(s *cluster.State, histories []cluster.ResourceHistory) []cluster.ResourceHistory {
	for i, h := range histories {
		for k, e := range h.Operations {
			if e.Operation != "start" || e.RC <= cluster.CodeError || e.RC > cluster.CodeNotConfigured || !s.Agreed().RetriesStart(h.ID) {
				continue
			}
			histories = slices.Clone(histories)
			histories[i].Operations = slices.Clone(histories[i].Operations)
			histories[i].Operations[k].RC, histories[i].Operations[k].Status = cluster.CodeError, cluster.StatusDone
		}
	}
	return histories
}
