package replication_test

import (
	"testing"

	"linuxha/internal/replication"
)

func TestEmptiedCopyDoesNotAnswerForItsPredecessor(t *testing.T) {
	s := serving(t, policy("abc"))
	s.fence("ab")
	disk := s.Server("b").Disk
	s.Server("b").Wipe()
	s.Boot("b")
	s.blocked(replication.Unheard, "ab")

	s.Crash("b")
	s.Server("b").Disk = disk // its file system had not been mounted
	s.Boot("b")
	s.must(s.Settle())
}

func TestStaleDiskLosesItsID(t *testing.T) {
	s := serving(t, policy("ab"))
	old := s.Server("b").Disk
	s.rounds(250)
	s.fence("ab")
	s.Server("b").Disk = old
	s.Boot("b")
	s.blocked(replication.Unheard, "a")
	s.Boot("a")
	s.settle("a")
}

func TestBootedPrimaryWaitsForItsMembers(t *testing.T) {
	s := serving(t, policy("ab"))
	s.rounds(250)
	old := s.Server("a").Disk
	s.rounds(3)
	s.Crash("a")
	s.Crash("b")
	s.Declare("b", replication.Lost)
	s.Server("a").Disk = old // too recent to be noticed
	s.Boot("a")
	s.blocked(replication.Unheard, "b")
	s.Boot("b")
	s.must(s.Settle())
}

func TestBootedPrimaryAnswersForMembersThatAreOff(t *testing.T) {
	s := serving(t, policy("ab"))
	s.fence("ab")
	s.Boot("a")
	s.settle("a")
}

func TestRebuild(t *testing.T) {
	for name, cause := range map[string]func(s scene){
		"on request":      func(s scene) { s.must(s.Apply(s.Record.RequestRebuild("b"))) },
		"of an empty one": func(s scene) { s.Server("b").Wipe(); s.Boot("b") },
		"without the WAL": func(s scene) { s.fence("b"); s.rounds(5); s.Server("a").Recycle(); s.Boot("b") },
	} {
		t.Run(name, func(t *testing.T) {
			s := serving(t, policy("abc"))
			before := s.Record.Member("b")
			cause(s)
			s.settle("a")
			s.wantSet(1, "bc")
			if s.Record.Member("b") == before {
				t.Error("b kept its ID")
			}
		})
	}
}

func TestNothingIsOverwrittenWithoutAPrimary(t *testing.T) {
	s := serving(t, policy("abc"))
	s.must(s.Apply(s.Record.RequestRebuild("b")))
	s.fence("ac")
	had := s.Server("b").Position()
	s.blocked(replication.Unheard, "ac")
	if s.Apply(s.Record.RequestRebuild("b")) == nil || !s.Server("b").Has(had) {
		t.Error("b was condemned or overwritten")
	}
}

func TestCopyOfAnUnknownTimelineIsLeftAlone(t *testing.T) {
	s := serving(t, policy("ab"))
	r := s.Record
	d := replication.Driver{Node: "b"}
	step := d.Next(r, s.Context, replication.Report{
		Data: replication.Present, System: r.System, Copy: r.Member("b").Copy, Role: replication.Replica, Sealed: true,
		Position: replication.Position{Timeline: 9, Offset: 900}, History: replication.History{{Timeline: 1}, {Timeline: 9, Start: 1}},
	}, 0)
	if step.Order != nil || step.Change != nil || step.Problem == "" {
		t.Errorf("the step is %+v", step)
	}
}
