package replication_test

import (
	"testing"

	"linuxha/internal/cluster/replication"
)

func TestCreationWaitsForEveryNode(t *testing.T) {
	s := newScene(t, policy("abc"))
	s.fence("c")
	s.blocked(replication.Unsurveyed, "c")
	if data := s.Server("a").Inspect().Data; data != replication.Empty {
		t.Fatalf("the directory on a is %s", data)
	}
	s.Boot("c")
	s.settle("a")
	s.wantSet(1, "bc")
}

func TestInterruptedCreationIsRepeated(t *testing.T) {
	s := newScene(t, policy("ab"))
	for i := 0; s.Server("a").Inspect().Job == nil; i++ {
		if s.Work("a", i); i > 100 {
			t.Fatal("a never begins to create the database")
		}
		s.Work("b", i)
	}
	s.Boot("a")
	s.settle("a")
}

func TestExistingDataNeedsAdoption(t *testing.T) {
	p := policy("abcd")
	s := newScene(t, p)
	s.Server("b").Install("old", 50)
	s.Server("c").Install("old", 40)
	s.Server("d").Install("other", 70)
	s.blocked(replication.UnexpectedData, "bcd")

	p.Adopt = "a"
	s.Configure(p)
	s.blocked(replication.NothingToAdopt, "a")

	p.Adopt = "b"
	s.Configure(p)
	s.settle("b")
	s.wantSet(1, "ac")
	if rep := s.Server("d").Inspect(); s.Record.System != "old" || rep.System != "other" || rep.Copy != 0 || s.Problem("d") == "" {
		t.Errorf("the database is %q; d has %+v and the problem %q", s.Record.System, rep, s.Problem("d"))
	}
}
