package transition

import (
	"slices"
	"testing"

	"linuxha/internal/cluster"
)

// withUnusedRole is a leader whose node a holds the promoted role of db, and runs it unpromoted.
func withUnusedRole(t *testing.T) (l *leader, promoted cluster.Command) {
	l = newLeader(t, "a", "b")
	promoted = cluster.Command{Grant: &cluster.GrantChange{Grants: []cluster.Grant{{Instance: "db", Role: cluster.GrantPromoted, Holders: []cluster.Incarnation{inc("a")}}}}}
	l.calls["a"]++
	l.commit(promoted, l.recorded("start", 1))
	return l, promoted
}

func (l *leader) recorded(action string, call int) cluster.Command {
	return cluster.Command{History: &cluster.HistoryChange{Incarnation: inc("a"), Resource: "db", Instance: "db", Entry: cluster.HistoryEntry{Operation: action, CallID: call}}}
}

// The log is slow, and has a demotion, a grant of the role, and a stop with its release.
func TestNoPromotionBeforeAPendingRelease(t *testing.T) {
	l, promoted := withUnusedRole(t)
	l.hold = true
	l.begin(act(cluster.ActionDemote, "db", "a"), act(cluster.ActionStop, "db", "a", 1), act(cluster.ActionStart, "db", "a", 2), act(cluster.ActionPromote, "db", "a", 3))
	l.answer("a:db.demote", 0)
	l.answer("a:db.stop", 0)
	l.answer("a:db.start", 0)
	l.commit(l.recorded("demote", 2))
	l.commit(promoted)
	if slices.Contains(l.log, "a:db.promote") {
		t.Errorf("it is promoted under a role that is being given back: %v", l.log)
	}
}

func TestAPromotionOutlastsALostRelease(t *testing.T) {
	l, _ := withUnusedRole(t)
	l.hold = true
	l.begin() // its release is never committed
	l.hold = false
	l.begin(act(cluster.ActionPromote, "db", "a"))
	l.now.Mono += 2 * proposeWait
	l.e.Tick(l.now)
	if l.take(); !slices.Contains(l.log, "a:db.promote") {
		t.Errorf("it is not promoted: %v", l.log)
	}
}
