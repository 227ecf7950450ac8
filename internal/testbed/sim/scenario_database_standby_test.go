package sim

import (
	"testing"

	"linuxha/internal/cluster"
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
		rebuild := &cluster.ReplicationChange{Resource: databaseName, Change: s.db.record.RequestRebuild(former.name)}
		s.wish(1, event.Request{Commands: []cluster.Command{{Replication: rebuild}}})
		s.awaitReturn()
	})
}
