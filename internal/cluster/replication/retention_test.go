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

func TestACopyThatCannotStartReleasesTheWALThatItHas(t *testing.T) {
	s := serving(t, policy("abc"))
	closed := s.Record.Close()
	recorded := closed.Copies["b"].Flushed
	ahead := replication.Position{Timeline: recorded.Timeline, Offset: recorded.Offset + 1000}
	for _, test := range []struct {
		name string
		copy replication.CopyID
		redo replication.Position
		want uint64
	}{
		{"it has advanced", closed.Copies["b"].ID, ahead, ahead.Offset},
		{"it is another copy", 99, ahead, recorded.Offset},
		{"it has diverged", closed.Copies["b"].ID, replication.Position{Timeline: 99, Offset: ahead.Offset}, recorded.Offset},
		{"its checkpoint is unknown", closed.Copies["b"].ID, replication.Position{}, recorded.Offset},
	} {
		report := replication.Report{Data: replication.Present, System: closed.System, Copy: test.copy, Full: true, Redo: test.redo}
		driver, record := replication.Driver{Node: "b"}, closed
		step := driver.Next(record, s.Context, report, 0)
		if step.Change != nil {
			record, _ = record.Apply(*step.Change, s.Context)
		}
		if got := replication.Needs(record, s.Context, "a")["b"].From; got != test.want || step.Order == nil {
			t.Errorf("%s: it needs WAL from %d, want %d; the order is %+v", test.name, got, test.want, step.Order)
		}
	}
}
