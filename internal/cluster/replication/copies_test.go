package replication_test

import (
	"testing"

	"linuxha/internal/cluster/replication"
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

func TestCondemnedCopyNeedsAnAdministrator(t *testing.T) {
	s := serving(t, policy("ab"))
	s.must(s.Apply(s.Record.RequestRebuild("b")))
	s.fence("a")
	s.blocked(replication.Unheard, "a")
	s.must(s.Apply(s.Record.AcceptLoss("b")))
	s.settle("b")
}

func TestRebuildOutlastsAFailover(t *testing.T) {
	s := serving(t, policy("abc"))
	s.must(s.Apply(s.Record.RequestRebuild("b")))
	s.Server("a").Shutdown()
	s.Close()
	s.rounds(10)
	s.wantFitness(replication.Ready, replication.Unfit, replication.Ready)
	answered := s.Record.Member("b")
	s.settle("a")
	if s.Record.Member("b") == answered {
		t.Error("b was not rebuilt")
	}
}

// TestForeignChangesAreLeftAlone: a replica was promoted by hand, or was ahead of the adopted data.
func TestForeignChangesAreLeftAlone(t *testing.T) {
	for name, prepare := range map[string]func(t *testing.T) scene{
		"unknown timeline": func(t *testing.T) scene {
			s := serving(t, policy("abc"))
			s.must(s.Server("c").Execute(replication.Order{Kind: replication.Promote, Copy: s.Record.Member("c").Copy, Position: s.Server("c").Position(), Timeline: 9, Set: replication.Set{K: 1}}))
			s.Boot("c")
			return s
		},
		"labelled for a forgotten record": func(t *testing.T) scene {
			old := newScene(t, policy("ca"))
			old.settle("c")
			old.fence("a")
			old.rounds(60)
			p := policy("abc")
			p.Adopt = "a"
			s := newScene(t, p)
			s.Server("a").Disk, s.Server("c").Disk = old.Server("a").Disk, old.Server("c").Disk
			s.fence("c")
			s.settle("a")
			s.Boot("c")
			return s
		},
		"unlabelled": func(t *testing.T) scene {
			p := policy("abc")
			p.Adopt = "a"
			s := newScene(t, p)
			s.Server("a").Install("old", 40)
			s.Server("c").Install("old", 50)
			s.fence("c")
			s.settle("a")
			s.Boot("c")
			return s
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := prepare(t)
			had := s.Server("c").Position()
			for range 10 {
				s.rounds(10)
				s.Server("a").Shutdown()
				s.Close()
				s.rounds(10)
				s.settle("a")
			}
			if !s.Server("c").Has(had) || s.Problem("c") == "" {
				t.Fatalf("c is at %s, was at %s, and has the problem %q", s.Server("c").Position(), had, s.Problem("c"))
			}
			s.must(s.Apply(s.Record.RequestRebuild("c")))
			s.rounds(2)
			s.settle("a")
			s.wantSet(1, "bc")
		})
	}
}
