package storage

import (
	"strings"
	"testing"

	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
)

func TestPartsToRecord(t *testing.T) {
	state := &cluster.State{Members: []cluster.Member{{Name: "alpha"}, {Name: "beta"}}}
	for _, c := range []struct {
		name, recordedBy string
		units            []string // on beta, which serves
		want, wantNode   string
	}{
		{"the same parts after a failover", "alpha", []string{"db", "main", "reports"}, "main reports", "beta"},
		{"an incomplete spare has taken over", "alpha", []string{"db", "main"}, "main reports", "alpha"},
		{"a spare without parts has taken over", "alpha", []string{"db"}, "main reports", "alpha"},
		{"a part was replaced", "alpha", []string{"db", "newer"}, "newer", "beta"},
		{"a part was dropped on the recorded node", "beta", []string{"db", "main"}, "main", "beta"},
		{"the recorded node was removed", "gamma", []string{"db", "main"}, "main", "beta"},
		{"the unit is no longer a wrapper", "beta", []string{"db"}, "", ""},
		{"systemd does not answer", "alpha", nil, "main reports", "alpha"},
	} {
		held := task{
			Record: cluster.StorageRecord{Parts: []string{"main", "reports"}, PartsOf: c.recordedBy},
			Unit:   systemd.Footprint{Units: c.units},
		}
		parts, node := held.partsToRecord(state, "beta")
		if strings.Join(parts, " ") != c.want || node != c.wantNode {
			t.Errorf("%s: %v of %q, want [%s] of %q", c.name, parts, node, c.want, c.wantNode)
		}
	}
}
