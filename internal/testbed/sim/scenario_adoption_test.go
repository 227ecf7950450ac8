package sim

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/dbmodel"
)

func (s *stage) changeRecord(change replication.Change) {
	s.t.Helper()
	command := cluster.Command{Replication: &cluster.ReplicationChange{Resource: databaseName, Change: change}}
	if reply := s.wish(s.leader(), event.Request{Commands: []cluster.Command{command}}); reply.Err != nil {
		s.t.Fatalf("%v: %v", s, reply.Err)
	}
}

// TestACopyKeepsItsAgeUnderAnotherName: a host returns with data that was labelled for another node,
// once from before an adoption and once from after it. Both are a prefix of the primary's history.
func TestACopyKeepsItsAgeUnderAnotherName(t *testing.T) {
	play(t, replicated(3), func(s *stage) {
		adopted, epoch := s.dbPrimary(), s.db.record.Epoch
		donor, renamed := s.host(s.next(adopted)), s.host(s.next(s.next(adopted)))
		before := donor.server().Disk
		stopped := s.shape.config()
		stopped.FindResource("p").Meta = append(stopped.FindResource("p").Meta, attributes("stop", "target-role", "Stopped")...)
		s.wish(s.leader(), apply(stopped))
		s.await(10, "the database has stopped", func() bool { return s.agreedState().UnlessStopped(databaseName) == nil })
		s.changeRecord(s.db.record.Adopt(s.host(adopted).name))
		s.wish(s.leader(), apply(s.shape.config()))
		s.awaitCommits(10, epoch)
		s.changeRecord(s.db.record.RequestRebuild(donor.name))
		s.await(10, "the rebuilt copy confirms", func() bool { return s.db.record.Confirms(donor.name) })

		returnWith := func(disk dbmodel.Disk) {
			s.crash(renamed.index + 1)
			renamed.server().Inherit(disk)
			s.boot(renamed.index + 1)
		}
		returnWith(before)
		s.never(30, "the superseded copy is started", func() bool { return renamed.server().Inspect().Role != replication.Down })
		rebuilds := s.stats["order rebuild"]
		returnWith(donor.server().Disk)
		s.await(30, "the newer copy confirms", func() bool { return s.db.record.Confirms(renamed.name) })
		if s.stats["order rebuild"]+s.stats["order rewind"] > rebuilds {
			t.Errorf("%v: a copy was overwritten", s)
		}
	})
}
