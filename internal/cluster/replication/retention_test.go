package replication_test

import (
	"testing"

	"linuxha/internal/cluster/replication"
)

func TestOnlyADispensableReplicaMayLoseItsWAL(t *testing.T) {
	s := serving(t, policy("abc"))
	wantVital := func(r replication.Record, want bool, when string) {
		t.Helper()
		needs := replication.Needs(r, s.Context, "b")
		if !needs["a"].Vital || needs["c"].Vital != want || needs["c"].From == 0 {
			t.Errorf("%s: %+v", when, needs)
		}
	}
	s.fence("c")
	wantVital(s.Record, true, "it is still in the set")
	s.rounds(60)
	wantVital(s.Record, false, "it has left the set")
	wantVital(s.Record.Close(), false, "it is off during a failover")
	wantVital(s.Record.Doubt(), true, "the record is doubted")
	s.Context.Presence["c"] = replication.Up
	wantVital(s.Record.Close(), true, "it may fetch")
}
