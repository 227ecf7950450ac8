package alert

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history/timeline"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

// A node without quorum cannot use the outbox. It sends what its own status shows directly, and
// remembers that in its Notes, so that it can end those alerts when quorum returns.

// localWatch follows the problems and the services while this node has no quorum.
type localWatch struct {
	since    time.Time // the loss of quorum
	problems map[subject]sighting
	services serviceWatch
	result   localNews
	looked   time.Time
	views    status.Cache
}

// sighting is a problem that is present, or was so a moment ago.
type sighting struct {
	began, seen time.Time
	hint        string
	hintChanged time.Time
	notice      *cluster.Notice // nil until it has lasted for long enough
}

// localNews is what a node without quorum has to report. It is empty until the lack has lasted.
type localNews struct {
	isComplete bool // a problem that is missing from present has ended
	present    []subject
	// Only one node of a partition has the following.
	troubles []*cluster.Notice
	services []serviceState
}

// tellsFirst tells whether a peer goes before this node. In a large cluster voters go before
// satellites, who do not hear each other.
func tellsFirst(s *cluster.State, l *event.Local, peer string) bool {
	if satellite := l.OnlyVoters(s.Member(l.Node)); satellite != l.OnlyVoters(s.Member(peer)) {
		return satellite
	}
	return peer < l.Node
}

func (w *localWatch) look(s *cluster.State, l *event.Local, now time.Time) localNews {
	if l.Quorate || s.Stop != nil || !s.Alerting() {
		*w = localWatch{}
		return localNews{}
	}
	if w.since.IsZero() {
		w.since, w.problems = now, map[subject]sighting{}
	}
	if now.Sub(w.looked) < lookPause {
		return w.result
	}
	w.looked = now
	report := health.ForAlerts(w.views.Of(s, l, now))
	troubles := w.followProblems(report.AlertsWithoutQuorum(), now)
	services := w.services.look(s, report.Services(), l.Node, now)

	w.result = localNews{isComplete: now.Sub(w.since) >= health.QuorumDelay}
	for key := range w.problems {
		w.result.present = append(w.result.present, key)
	}
	goesFirst := func(p event.PeerView) bool { return p.Reachable && tellsFirst(s, l, p.Node) }
	if w.result.isComplete && !slices.ContainsFunc(l.Peers, goesFirst) {
		w.result.troubles, w.result.services = troubles, services
	}
	return w.result
}

// followProblems returns the notices of the problems that have lasted. A new remedy has to last too.
func (w *localWatch) followProblems(alerts []health.Alert, now time.Time) (lasting []*cluster.Notice) {
	for _, a := range alerts {
		key := subjectOf(a.Notice)
		x, isKnown := w.problems[key]
		if !isKnown {
			x.began = now
		}
		if a.Hint != x.hint {
			x.hint, x.hintChanged = a.Hint, now
		}
		isDue := x.notice == nil && now.Sub(x.began) >= max(a.Delay, health.QuorumDelay-x.began.Sub(w.since))
		hasNewRemedy := x.notice != nil && x.notice.Hint != a.Hint && now.Sub(x.hintChanged) >= health.Settle
		switch {
		case isDue:
			a.Time, x.notice = x.began, a.Notice
		case hasNewRemedy:
			a.Time, x.notice = x.hintChanged, a.Notice
		}
		x.seen = now
		w.problems[key] = x
		if x.notice != nil {
			lasting = append(lasting, x.notice)
		}
	}
	for key, x := range w.problems {
		if now.Sub(x.seen) >= health.Settle {
			delete(w.problems, key)
		}
	}
	return lasting
}

// nextLocal returns the next message that does not come from the outbox, or nil.
func (c *courier) nextLocal(s *cluster.State, l *event.Local, to cluster.Destination, news localNews, now time.Time) *cluster.Notice {
	// Newest first, so that the loss of quorum is the last problem to end.
	for _, sent := range slices.Backward(c.told.of(c.id)) {
		hasEnded := l.Quorate || news.isComplete && !slices.Contains(news.present, subjectOf(sent))
		switch {
		case sent.Kind == cluster.NoticeTrouble && hasEnded:
			return new(sent.Resolved(now))
		case sent.Kind == cluster.NoticeService && l.Quorate:
			if n := c.handOver(s, l, to, sent, now); n != nil {
				return n
			}
		}
	}
	if l.Quorate {
		return nil
	}
	for _, n := range news.troubles {
		switch sent := c.told.about(c.id, n); {
		case !to.Alert.Selects(n):
		case sent == nil:
			return n
		case sent.Hint != n.Hint:
			return cluster.Repeating(sent, n)
		}
	}
	return c.nextLocalService(s, to, news.services)
}

func (c *courier) nextLocalService(s *cluster.State, to cluster.Destination, states []serviceState) *cluster.Notice {
	for _, x := range states {
		n := x.Notice(nil, x.since)
		if !to.Alert.Selects(n) || !x.isDue() {
			continue
		}
		if sent := c.told.about(c.id, n); sent != nil {
			if x.IsNews(sent) {
				return x.Notice(sent, x.since)
			}
			continue
		}
		last := cluster.LastServiceNotice(&s.Outbox, x.Name)
		if last == nil && isOpen(n) || last != nil && x.IsNews(last) {
			n = x.Notice(last, x.since)
			n.Replaces = nil // the leader's alert stays open, because other nodes may still have quorum
			return n
		}
	}
	return nil
}

// handOver ends a message of a service that this node has sent without quorum, once the leader's notice
// is current. It returns the message that does so, or nil if none is due.
func (c *courier) handOver(s *cluster.State, l *event.Local, to cluster.Destination, sent *cluster.Notice, now time.Time) *cluster.Notice {
	named := cluster.NamedServiceOf(s, sent.Object)
	if named == nil || named.Name != sent.Object {
		return health.RemovedService(sent, now)
	}
	last := cluster.LastServiceNotice(&s.Outbox, sent.Object)
	services := health.ForAlerts(status.Of(s, l, now)).Services()
	current := health.ServiceAlert{NamedService: services[slices.Index(cluster.NamedServices(s), named)], Outage: timeline.LastOutage(s, named)}
	if last == nil && cluster.SelectsServices(s) || last != nil && current.IsNews(last) {
		return nil
	}
	leaderHasReported := last != nil && last.Time.After(sent.Time)
	keepsAlertsOpen := to.Alert.Path == cluster.AlertPagerDuty || to.Alert.Path == cluster.Alertmanager
	if leaderHasReported && !keepsAlertsOpen {
		c.told.forget(c.id, sent)
		return nil
	}
	return current.Notice(sent, now)
}
