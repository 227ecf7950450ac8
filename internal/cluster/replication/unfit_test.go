package replication_test

import (
	"testing"

	"linuxha/internal/cluster/replication"
)

func TestStuckReplicaLeavesTheSetIfOthersConfirm(t *testing.T) {
	s := serving(t, policy("abc"))
	s.Server("b").StopReplay()
	s.rounds(20)
	s.wantSet(1, "c")
	s.fence("a")
	s.rounds(20)
	s.must(s.Open("c"))
}

func TestStuckMemberIsNeverSkipped(t *testing.T) {
	s := serving(t, policy("abc"))
	s.fence("c")
	s.Server("b").StopReplay()
	s.rounds(60)
	s.wantSet(1, "b")
	s.fence("a")
	s.Boot("c")
	s.blocked(replication.Unheard, "ab")
	s.Server("b").Stop() // as its agent does in the end
	s.settle("b")
}

func TestVanishedCopyIsRebuiltOnlyOnRequest(t *testing.T) {
	s := serving(t, policy("ab"))
	b, before := s.Server("b"), s.Record.Member("b")
	disk := b.Unmount()
	if s.rounds(60); b.Inspect().Data != replication.Empty {
		t.Fatal("the copy was rebuilt")
	}
	b.Disk = disk
	s.rounds(20)
	if s.wantSet(1, "b"); s.Record.Member("b") != before {
		t.Error("the late mount has cost the copy its ID")
	}
	b.Unmount()
	s.rounds(60)
	s.must(s.Apply(s.Record.RequestRebuild("b")))
	s.rounds(30)
	s.wantSet(1, "b")
}

func TestRefusingPrimaryCannotDropALostReplica(t *testing.T) {
	r := replication.Record{Sets: []replication.Set{{Serial: 1, K: 1, Members: []replication.Member{{Node: "b", Copy: 2}}}}}
	refuses := replication.Report{Role: replication.Starting, Findings: []replication.Finding{{Kind: replication.RefusesAgent}}}
	for _, alive := range []bool{true, false} {
		if writes, why := r.Writes(replication.Policy{}, refuses, func(string) bool { return alive }); writes.Halts() == alive {
			t.Errorf("replica alive: %v; writes: %v, %q", alive, writes, why)
		}
	}
}
