package daemon

import (
	"testing"

	"linuxha/internal/cluster"
)

func TestAnOverloadedCheckDoesNotJudgeAPush(t *testing.T) {
	c := pushCheck{primitive: "web", passedBefore: true}
	for _, load := range []bool{false, true} {
		state := &cluster.State{Format: cluster.Format, Members: []cluster.Member{{Name: "a", State: cluster.NodeOnline}}}
		result := cluster.CheckResult{Key: cluster.CheckKey(c.Check), State: cluster.CheckFailed, Load: load}
		state = cluster.WithCheckReports(state, "a", map[string]cluster.CheckReport{"web": {Results: []cluster.CheckResult{result}}})
		if got := c.counts(state, "a", true); got == load {
			t.Errorf("load: %v, counts: %v", load, got)
		}
	}
}
