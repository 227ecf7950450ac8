package replication_test

import (
	"errors"
	"testing"

	"linuxha/internal/cluster/replication"
)

func TestReplicaCrashCostsNoCommit(t *testing.T) {
	s := serving(t, policy("abc"))
	s.Crash("c")
	for i := range 20 {
		if i == 10 {
			s.Declare("c", replication.Lost)
		}
		if !s.commits(1) {
			t.Fatalf("no commit in round %d after the crash", i)
		}
	}
	s.wantSet(1, "b")
}

func TestSilentReplicaLeavesAndRejoins(t *testing.T) {
	s := serving(t, policy("ab"))
	s.Block("b", true)
	if s.commits(30) {
		t.Fatal("a committed without b before its patience ended")
	}
	s.rounds(20)
	s.wantSet(0, "")
	s.rounds(50)
	s.wantSet(0, "")
	s.Block("b", false)
	s.settle("a")
}

func TestSynchronousMinMakesCommitsWait(t *testing.T) {
	p := policy("ab")
	p.SynchronousMin = 1
	s := serving(t, p)
	s.fence("b")
	if s.commits(100) {
		t.Fatal("a committed alone")
	}
	s.fence("a")
	s.Boot("b")
	s.settle("b") // b has stayed in the set, so it has every commit
	if s.commits(100) {
		t.Fatal("b committed alone")
	}
	s.Boot("a")
	s.settle("b")
	if !s.commits(2) {
		t.Fatal("commits still wait")
	}
}

func TestNewMemberFailsDuringTheChange(t *testing.T) {
	s := serving(t, policy("ab"))
	s.fence("b")
	s.settle("a")
	s.Boot("b")
	for i := 0; len(s.Record.Sets) == 1; i++ {
		if s.Round(); i > 100 {
			t.Fatal("b never joins")
		}
	}
	s.wantFitness(replication.Incumbent, replication.Unfit) // a may still commit alone
	s.fence("b")
	s.settle("a")
	s.wantSet(0, "")
}

func TestAddAndRemoveNodes(t *testing.T) {
	s := serving(t, policy("ab"))
	s.Configure(policy("abc"))
	s.settle("a")
	s.wantSet(1, "bc")
	s.Configure(policy("ac"))
	s.settle("a")
	s.wantSet(1, "c")
	if _, known := s.Record.Copies["b"]; known {
		t.Error("the record still has b")
	}
}

func TestRefusedChanges(t *testing.T) {
	s := serving(t, policy("abc"))
	r := s.Record
	propose := func(node string, members ...replication.Member) replication.Change {
		return replication.Change{Kind: replication.ChangePropose, Node: node, Epoch: r.Epoch, Open: true, Copy: r.Member(node).Copy,
			Set: replication.Set{Serial: r.Set().Serial, K: 1, Members: members}}
	}
	valid := propose("a", r.Member("b"))
	for name, c := range map[string]replication.Change{
		"by a replica":        propose("b", r.Member("c")),
		"with the primary":    propose("a", r.Member("a")),
		"with a member twice": propose("a", r.Member("b"), r.Member("b")),
		"with an unknown ID":  propose("a", replication.Member{Node: "b", Copy: 99}),
		"by a stranger":       propose("x"),
		"of an unknown kind":  {Kind: "new", Node: "a", Epoch: r.Epoch, Open: true, Copy: r.Primary.Copy},
		"rebuild the primary": r.RequestRebuild("a"),
	} {
		if _, err := r.Apply(c, s.Context); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	next, err := r.Apply(valid, s.Context)
	if err != nil || len(next.Sets) != 2 || len(r.Sets) != 1 {
		t.Fatalf("%v; the sets are %v, and were %v", err, next.Sets, r.Sets)
	}
	for name, later := range map[string]replication.Record{"twice": next, "in a closed epoch": r.Close()} {
		if _, err := later.Apply(valid, s.Context); !errors.Is(err, replication.ErrOutdated) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
