package replication_test

import (
	"reflect"
	"strings"
	"testing"

	"linuxha/internal/cluster/replication"
)

// adopt restarts the hosts that are up, as a stop and start does, with a node's data as the database.
func (s scene) adopt(node, up string) {
	s.t.Helper()
	s.Forgive(node)
	s.must(s.Apply(s.Record.Adopt(node)))
	for _, other := range strings.Split(up, "") {
		s.Boot(other)
	}
}

// The other copies continue the backup's history, and have what the administrator has undone.
func TestAnAdoptedBackupSupersedesTheOtherCopies(t *testing.T) {
	s := serving(t, policy("abcd"))
	backup := s.Server("a").Disk
	s.rounds(10)
	if s.Apply(s.Record.Adopt("b")) == nil {
		t.Fatal("a copy was adopted beside a primary")
	}
	s.fence("ad")
	s.Boot("d")
	s.settle("b")
	s.fence("bcd")
	used, former := s.Record.LastTimeline, map[string]replication.Report{}
	s.Server("b").Disk = backup

	s.adopt("b", "abc")
	s.settle("b")
	s.Boot("d")
	s.rounds(60)
	if now := s.Record.History; now.Timeline() <= used || now[len(now)-1].Start != backup.Position().Offset {
		t.Fatalf("the history is %v; want a timeline above %d that begins at %s", now, used, backup.Position())
	}
	for _, node := range []string{"a", "c", "d"} {
		if former[node] = s.Server(node).Inspect(); !s.Record.Supersedes(node, former[node]) || s.Problem(node) == "" {
			t.Fatalf("%s was touched: %+v", node, former[node])
		}
	}

	if !s.Record.Supersedes("d", replication.Report{Data: replication.Empty, Vanished: true}) {
		t.Error("a node without its mount would be rebuilt unasked")
	}

	s.fence("b")
	s.blocked(replication.Unheard, "b")
	s.Boot("b")
	s.settle("b")
	s.must(s.Apply(s.Record.RequestRebuild("c")))
	s.rounds(60)
	s.wantSet(1, "c")
	if now := s.Server("a").Inspect(); !reflect.DeepEqual(now, former["a"]) {
		t.Errorf("a had %+v, and has %+v", former["a"], now)
	}
}

func TestAnUpgradedCopyReplacesTheDatabase(t *testing.T) {
	s := serving(t, policy("abc"))
	s.fence("abc")
	s.Server("a").Install("upgraded", 5)
	s.Server("c").Wipe()
	s.adopt("a", "abc")
	s.settle("a")
	s.wantSet(1, "c")
	s.must(s.Apply(s.Record.RequestRebuild("b")))
	s.rounds(60)
	s.wantSet(1, "bc")
}
