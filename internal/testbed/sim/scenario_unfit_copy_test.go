package sim

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/replication"
)

var noLocale = []replication.Finding{{Kind: replication.CannotServe, Text: "a locale is missing"}}

// TestUnfitCopyIsPromotedLast: the unfit copy is ahead, and the fit one cannot fetch for some time.
func TestUnfitCopyIsPromotedLast(t *testing.T) {
	for _, fetches := range []bool{true, false} {
		play(t, replicated(3), func(s *stage) {
			primary, epoch := s.dbPrimary(), s.db.record.Epoch
			unfit, fit := s.host(s.next(primary)), s.host(s.next(s.next(primary)))
			unfit.server().Findings = noLocale
			s.pass(3)
			s.db.blocked[fit.name]++
			s.pass(0.5)
			s.crash(primary)
			s.await(30, "the epoch closes", func() bool { return !s.db.record.IsOpen() })
			s.never(3*cluster.SealTime.Seconds(), "the unfit copy is promoted", func() bool { return s.db.record.Epoch > epoch })
			want := unfit
			if fetches {
				want = fit
				clear(s.db.blocked)
			}
			if s.awaitCommits(cluster.FetchTime.Seconds(), epoch); s.host(s.dbPrimary()) != want {
				s.t.Errorf("%v: the primary is not %s", s, want.name)
			}
			clear(s.db.blocked)
		})
	}
}

// TestSharedFaultMovesNothing: the copies find it one after another, the primary first.
func TestSharedFaultMovesNothing(t *testing.T) {
	play(t, replicated(3), func(s *stage) {
		n, epoch := s.dbPrimary(), s.db.record.Epoch
		for range 3 {
			s.host(n).server().Findings, n = noLocale, s.next(n)
			s.never(5, "the primary moves", func() bool { return s.db.record.Epoch > epoch })
		}
		s.host(n).agents.die(databaseName)
		s.awaitCommits(3, epoch)
	})
}
