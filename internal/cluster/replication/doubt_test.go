package replication_test

import (
	"testing"

	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/dbmodel"
)

func TestOldRecordNeedsEveryCopy(t *testing.T) {
	s := serving(t, policy("abc"))
	old := s.Record
	s.fence("a")
	s.settle("b")
	s.fence("c")
	s.settle("b")
	s.fence("b")
	s.Restore(old)
	s.Boot("a")
	s.Boot("c")
	s.blocked(replication.RecordIsOld, "b")
	s.Boot("b")
	s.settle("b")
}

func TestRemovingNodesEndsNoDoubt(t *testing.T) {
	s := serving(t, policy("abc"))
	s.Block("b", true)
	s.rounds(3)
	s.fence("ac")
	s.Restore(s.Record)
	s.Configure(policy("b"))
	s.blocked(replication.RecordIsOld, "ac")
}

func TestDoubtAddsToTheOtherRules(t *testing.T) {
	s := serving(t, policy("ab"))
	s.fence("b")
	s.rounds(10)
	old := s.Server("a").Disk
	s.rounds(250)
	s.fence("a")
	s.Server("a").Disk = old
	s.Restore(s.Record)
	s.Boot("a")
	s.Boot("b")
	s.blocked(replication.CopiesLost, "")
}

func TestPartialCopyEndsADoubt(t *testing.T) {
	s := serving(t, policy("ab"))
	s.must(s.Apply(s.Record.RequestRebuild("b")))
	for stage := range dbmodel.Stages {
		s.Work("b", stage)
	}
	s.fence("ab")
	if data := s.Server("b").Inspect().Data; data != replication.Partial {
		t.Fatalf("the data on b is %s", data)
	}
	s.Restore(s.Record)
	s.Boot("a")
	s.blocked(replication.RecordIsOld, "b")
	s.Boot("b")
	s.settle("a")
}

// TestAcceptedLossUsesNoTimelineTwice: the model reports a timeline that is begun again.
func TestAcceptedLossUsesNoTimelineTwice(t *testing.T) {
	s := serving(t, policy("ab"))
	old := s.Record
	s.fence("a")
	s.settle("b")
	s.fence("b")
	s.Restore(old)
	s.Boot("a")
	s.blocked(replication.RecordIsOld, "b")
	s.must(s.Apply(s.Record.AcceptLoss("a")))
	s.settle("a")
	s.Boot("b")
	s.settle("a")
	s.wantSet(1, "b")
}
