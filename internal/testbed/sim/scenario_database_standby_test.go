package sim

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
)

// The cluster does not watch the copy of a node in standby.
func TestWorkByHandInStandbyIsNotRewound(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		former, epoch := s.host(s.dbPrimary()), s.db.record.Epoch
		s.wish(1, standby(former.name))
		s.awaitCommits(8, epoch)
		s.pass(2)
		server := former.server()
		server.StartByHand(false)
		server.Write()
		server.Stop()
		s.db.Forgive(s.db.record.Primary.Node) // the guarantee excludes that commit
		end := server.Position()
		s.wish(1, online(former.name))
		s.never(20, "the copy is overwritten", func() bool { return !server.Has(end) })
		s.requestRebuild(former.name)
		s.awaitReturn()
	})
}

// A promotion by hand takes the timeline number that the cluster has given to its own primary.
func TestACopyPromotedInStandbyIsNotUsed(t *testing.T) {
	play(t, sealing(3), func(s *stage) {
		primary, second, third := s.dbHosts()
		h, epoch := s.host(third), s.db.record.Epoch
		s.wish(1, standby(h.name))
		s.pass(3)
		s.wish(1, switchover(s.host(second).name))
		s.awaitCommits(8, epoch)
		server := h.server()
		server.StartByHand(true)
		for range 5000 {
			server.Write()
		}
		server.Stop()
		s.db.Forgive(s.host(primary).name) // the guarantee excludes those commits
		s.wish(1, online(h.name))
		s.pass(3)
		epoch = s.db.record.Epoch
		s.host(second).agents.die(databaseName)
		s.awaitCommits(8, epoch)
		if s.dbPrimary() == third {
			t.Errorf("%v: the copy that was promoted by hand is the primary", s)
		}
		s.requestRebuild(h.name)
	})
}

// Either copy has all of the cluster's commits, so one is promoted without a decision.
func TestTwoCopiesArePromotedInStandby(t *testing.T) {
	for _, swapped := range []bool{false, true} {
		play(t, sealing(3), func(s *stage) {
			primary, shorter, longer := s.dbHosts()
			if swapped {
				shorter, longer = longer, shorter
			}
			epoch := s.db.record.Epoch
			var all event.Request
			for _, h := range s.hosts {
				all.Commands = append(all.Commands, standby(h.name).Commands...)
			}
			s.wish(1, all)
			s.pass(5)
			s.promoteTwins(shorter, longer)
			s.db.Forgive(s.host(primary).name) // the guarantee excludes those commits
			ends := map[int]replication.Position{}
			var both event.Request
			for _, n := range []int{shorter, longer} {
				ends[n] = s.host(n).server().Position()
				both.Commands = append(both.Commands, online(s.host(n).name).Commands...)
			}
			s.wish(1, both)
			s.awaitCommits(8, epoch)
			s.wish(1, online(s.host(primary).name))
			delete(ends, s.dbPrimary())
			for n, end := range ends {
				s.staysUntouched(n, end)
			}
		})
	}
}

func (s *stage) requestRebuild(node string) {
	rebuild := &cluster.ReplicationChange{Resource: databaseName, Change: s.db.record.RequestRebuild(node)}
	s.wish(1, event.Request{Commands: []cluster.Command{{Replication: rebuild}}})
}
