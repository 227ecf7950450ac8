package replication_test

import (
	"slices"
	"testing"

	"linuxha/internal/cluster/replication"
)

func TestFailoverGoesToTheCopyThatHasEveryCommit(t *testing.T) {
	s := serving(t, policy("abc"))
	s.Block("b", true)
	s.rounds(3)
	s.fence("a")
	s.rounds(4)
	s.wantFitness(replication.Unfit, replication.Behind, replication.Ready)
	if s.Open("b") == nil {
		t.Fatal("b was promoted although it is behind")
	}

	s.Block("b", false)
	s.rounds(10)
	s.must(s.Open("b"))
	s.wantSet(1, "c")
	s.Boot("a")
	s.settle("b")
}

func TestOneAnswerOfTwoIsNotEnough(t *testing.T) {
	s := serving(t, policy("abc"))
	s.fence("ab")
	s.blocked(replication.Unheard, "ab")
	s.Boot("b")
	s.must(s.Settle())
}

func TestTwoConfirmationsSurviveTwoFailures(t *testing.T) {
	p := policy("abcde")
	p.Synchronous = 2
	s := serving(t, p)
	s.fence("ab")
	s.settle("c")
	s.wantSet(2, "de")
}

func TestTwoNodes(t *testing.T) {
	s := serving(t, policy("ab"))
	s.fence("a")
	s.settle("b")
	s.wantSet(0, "")
	if v := s.Record.Forecast("b", s.Context); v.Safe() || !s.commits(1) {
		t.Fatalf("b should commit alone, and be irreplaceable: %+v", v)
	}

	s.fence("b")
	s.Boot("a")
	s.blocked(replication.Unheard, "b")
	s.Boot("b")
	s.settle("b")
	if v := s.Record.Forecast("b", s.Context); !slices.Equal(v.Ready, []string{"a"}) {
		t.Errorf("the forecast is %+v, want a to take over", v)
	}
}

func TestColdStartInAnyOrder(t *testing.T) {
	for _, order := range []string{"abc", "acb", "bac", "bca", "cab", "cba"} {
		s := serving(t, policy("abc"))
		s.fence("abc")
		s.Boot(order[:1])
		s.Boot(order[1:2])
		s.must(s.Settle()) // any two suffice
		s.Boot(order[2:])
		s.must(s.Settle())
	}
}

func TestCandidateDiesBeforeItsPromotion(t *testing.T) {
	s := serving(t, policy("abcde"))
	s.fence("a")
	s.rounds(10)
	s.must(s.Open("b"))
	s.fence("b")
	s.settle("c")
	if got := s.Record.History; len(got) != 3 || got.Timeline() != 4 {
		t.Errorf("the history is %v, want timeline 3 to be left out", got)
	}
	s.Boot("a")
	s.Boot("b")
	s.settle("c")
}

func TestAbandonedTailDoesNotWin(t *testing.T) {
	s := serving(t, policy("abc"))
	s.Block("a", true)
	s.Isolate("a")
	s.settle("b")
	for range 100 {
		s.Server("a").Write()
	}
	before := s.Record.Member("a")
	s.fence("b")
	s.Boot("a")
	s.rounds(10)
	s.wantFitness(replication.Unfit, replication.Unfit, replication.Ready)
	s.settle("c")
	if s.Record.Member("a") == before {
		t.Error("a kept its ID although it was rewound")
	}
}

func TestNeverPrimaryDoesNotHoldUpAFailover(t *testing.T) {
	p := policy("abc")
	p.NeverPrimary = []string{"b"}
	s := serving(t, p)
	s.wantSet(1, "c")
	s.Block("c", true) // b gets ahead, and c cannot fetch from it
	s.rounds(3)
	s.fence("a")
	s.rounds(10)
	s.wantFitness(replication.Unfit, replication.Unfit, replication.Ready)
	s.Block("c", false)
	s.settle("c")
}

func TestAcceptLoss(t *testing.T) {
	s := serving(t, policy("ab"))
	if s.Apply(s.Record.AcceptLoss("b")) == nil {
		t.Fatal("a loss was accepted while a serves")
	}
	s.fence("b")
	kept := s.Server("b").Position()
	s.rounds(250)
	flushed := s.Record.Copies["a"].Flushed
	s.fence("a")
	s.Boot("b")
	s.blocked(replication.Unheard, "a")
	if loss := s.Record.Loss("a", s.Context); loss.Refusal == "" {
		t.Errorf("a is off, but could be promoted: %+v", loss)
	}
	loss := s.Record.Loss("b", s.Context)
	if loss.Kept != kept || loss.Known != flushed.Offset-kept.Offset || loss.Known < 100 || !slices.Equal(loss.Unheard, []string{"a"}) {
		t.Errorf("the loss is %+v, want all from %s to %s", loss, kept, flushed)
	}
	s.must(s.Apply(s.Record.AcceptLoss("b")))
	s.settle("b")
	s.Boot("a")
	s.settle("b")
}

func TestLossOfADivergedCopyCountsFromTheBranch(t *testing.T) {
	s := serving(t, policy("ab"))
	s.Block("a", true)
	s.Isolate("a")
	s.settle("b")
	s.rounds(250) // both write equally much
	branch, flushed := s.Record.Floor, s.Record.Copies["b"].Flushed
	s.fence("b")
	s.Boot("a")
	s.blocked(replication.Unheard, "b")
	if loss := s.Record.Loss("a", s.Context); loss.Known != flushed.Offset-branch.Offset || loss.Known < 100 {
		t.Errorf("the loss is %+v, want all from %s to %s", loss, branch, flushed)
	}
}
