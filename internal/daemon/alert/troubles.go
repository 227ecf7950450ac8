package alert

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

// subject is what makes a trouble the same one while its text changes.
type subject struct{ code, object string }

// tracker compares the troubles that the leader sees with those that are open in the outbox.
type tracker struct {
	differs map[subject]time.Time // since when
	looked  time.Time
	views   status.Cache
}

// look returns what has differed for long enough.
func (t *tracker) look(s *cluster.State, l *event.Local, now time.Time) (changes []cluster.OutboxChange) {
	wanted := slices.ContainsFunc(s.Config.Alerts, func(a cluster.Alert) bool { return a.Selects(&cluster.Notice{Kind: cluster.NoticeTrouble}) })
	if !leads(l) || !s.Alerting() || s.Stop != nil {
		t.differs = nil
		return nil
	}
	if now.Sub(t.looked) < time.Second { // a status of many resources is not cheap
		return nil
	}
	before := t.differs
	t.differs, t.looked = map[subject]time.Time{}, now
	since := func(n *cluster.Notice) time.Time {
		key := subject{n.Code, n.Object}
		if t.differs[key] = before[key]; before[key].IsZero() {
			t.differs[key] = now
		}
		return t.differs[key]
	}
	var alerts []health.Alert
	if wanted {
		alerts = health.Alerts(t.views.Of(s, l, now))
	}
	open, present := map[subject]*cluster.Notice{}, map[subject]bool{}
	for _, n := range s.Outbox.Open {
		open[subject{n.Code, n.Object}] = n
	}
	for _, a := range alerts {
		key := subject{a.Code, a.Object}
		present[key] = true
		escalates := open[key] != nil && a.Escalates(open[key])
		if open[key] != nil && !escalates {
			continue
		}
		if a.Time = since(a.Notice); now.Sub(a.Time) < a.Delay {
			continue
		}
		if escalates { // the outbox holds one alert for each subject, so the error replaces the warning
			changes = append(changes, cluster.OutboxChange{Resolved: &cluster.Notice{Code: a.Code, Object: a.Object, Time: a.Time}})
		}
		changes = append(changes, cluster.OutboxChange{Trouble: a.Notice})
	}
	for _, n := range s.Outbox.Open {
		if !present[subject{n.Code, n.Object}] && now.Sub(since(n)) >= health.Settle {
			changes = append(changes, cluster.OutboxChange{Resolved: &cluster.Notice{Code: n.Code, Object: n.Object, Time: since(n)}})
		}
	}
	return changes
}

// quorumWatch notices that this node's partition has no quorum. Of the nodes that hear each
// other, the one with the first name tells of it.
type quorumWatch struct {
	since time.Time
	lost  *cluster.Notice
	views status.Cache
}

// tellsFirst tells whether a peer goes before this node. In a large cluster voters go before
// satellites, who do not hear each other.
func tellsFirst(s *cluster.State, l *event.Local, peer string) bool {
	if satellite := l.OnlyVoters(s.Member(l.Node)); satellite != l.OnlyVoters(s.Member(peer)) {
		return satellite
	}
	return peer < l.Node
}

// look returns the same notice for as long as the loss lasts, else nil.
func (q *quorumWatch) look(s *cluster.State, l *event.Local, now time.Time) *cluster.Notice {
	switch {
	case l.Quorate:
		*q = quorumWatch{}
	case q.since.IsZero() || s.Stop != nil || !s.Alerting():
		q.since = now
	case q.lost == nil && !slices.ContainsFunc(l.Peers, func(p event.PeerView) bool { return p.Reachable && tellsFirst(s, l, p.Node) }):
		if a, lost := health.QuorumAlert(q.views.Of(s, l, now)); lost && now.Sub(q.since) >= a.Delay {
			a.Time, q.lost = q.since, a.Notice
		}
	}
	return q.lost
}

// outageWatch notices that stateless services are down while there is no quorum.
type outageWatch struct {
	down    bool
	changed time.Time // when down last did
	notice  *cluster.Notice
	views   status.Cache
}

// outage is the result of an outageWatch. While that is not sure yet, it has neither field.
type outage struct {
	notice *cluster.Notice
	over   bool
}

// look reports an outage only on the node that reports the loss of quorum.
func (o *outageWatch) look(s *cluster.State, l *event.Local, reports bool, now time.Time) outage {
	if l.Quorate || !s.Agreed().HasStateless() {
		*o = outageWatch{}
		return outage{over: l.Quorate} // the leader reports what is still down
	}
	a, down := health.OutageAlert(o.views.Of(s, l, now))
	if down != o.down || o.changed.IsZero() {
		o.down, o.changed = down, now
	}
	switch lasted := now.Sub(o.changed); {
	case !down && lasted >= health.Settle:
		o.notice = nil
		return outage{over: true}
	case down && reports && o.notice == nil && lasted >= a.Delay:
		a.Time, o.notice = o.changed, a.Notice
	}
	return outage{notice: o.notice}
}
