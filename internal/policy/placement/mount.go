package placement

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// withConvertedMounts lets ha:mount take over from the Filesystem agent. The scheduler restarts a resource
// whose agent has changed. So a running mount is shown as one of ha:mount that only needs a reload.
func withConvertedMounts(s *cluster.State, histories []cluster.ResourceHistory) []cluster.ResourceHistory {
	converts := func(h cluster.ResourceHistory) bool { return awaitsConversion(s, &h) }
	if !slices.ContainsFunc(histories, converts) {
		return histories
	}
	histories = slices.Clone(histories)
	for i := range histories {
		h := &histories[i]
		if !converts(*h) {
			continue
		}
		h.Agent, h.Operations = cluster.MountAgent, slices.Clone(h.Operations)
		for k := range h.Operations {
			// Each operation has changed, in no parameter that needs a restart (SCHEDULER.md 20).
			e := &h.Operations[k]
			e.OpDigest, e.SecureDigest, e.ForceRestart, e.RestartDigest = "", "", " ", cluster.ParamsDigest(nil, nil)
		}
	}
	return histories
}

// awaitsConversion reports whether the Filesystem agent has mounted exactly what ha:mount is now configured to.
func awaitsConversion(s *cluster.State, h *cluster.ResourceHistory) bool {
	if h.Agent != cluster.FilesystemAgent || !h.Active() {
		return false
	}
	r := s.Config.FindResource(h.ID)
	if r == nil {
		return false
	}
	agent, params := s.Config.ParamsOf(r)
	digests := []string{digestOf(params), digestOf(append(params, cluster.FastStop))}
	mountedSo := func(e cluster.HistoryEntry) bool {
		return e.IntervalMS == 0 && !e.Failed() && slices.Contains(digests, e.OpDigest)
	}
	return agent == cluster.MountAgent && slices.ContainsFunc(h.Operations, mountedSo)
}

func digestOf(params []cluster.NVPair) string {
	byName := func(a, b cluster.NVPair) int { return strings.Compare(a.Name, b.Name) }
	return cluster.ParamsDigest(slices.SortedFunc(slices.Values(params), byName), nil)
}
