package alert

import (
	"context"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

// A node without quorum cannot use the outbox. It sends what its own status shows directly, and
// remembers that in its Notes, so that it can end those alerts when quorum returns.

// localWatch follows the problems and the services while this node has no quorum.
type localWatch struct {
	isQuorate bool
	since     time.Time // when that last changed
	problems  map[subject]sighting
	services  serviceWatch
	result    localNews
	looked    time.Time
	views     status.Cache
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
	isQuorate  bool
	isComplete bool // a problem that is missing from present has ended
	present    []subject
	troubles   []*cluster.Notice // only on the nodes that report for a partition
	// services are likewise. With quorum, they are there for as long as this node has open messages of its own.
	services []serviceState
}

// mostLocalServices limits the open messages of a node without quorum, because there is no digest for them.
const mostLocalServices = 20

// tellsFirst tells whether a peer goes before this node. In a large cluster voters go before
// satellites, who do not hear each other.
func tellsFirst(s *cluster.State, l *event.Local, peer string) bool {
	if satellite := l.OnlyVoters(s.Member(l.Node)); satellite != l.OnlyVoters(s.Member(peer)) {
		return satellite
	}
	return peer < l.Node
}

// reportsForPartition reports whether this node is the first of those that it reaches, or holds a VRRP
// address. Nodes without quorum cannot take turns, and a router's backup has no route to the outside.
func reportsForPartition(s *cluster.State, l *event.Local) bool {
	goesFirst := func(p event.PeerView) bool { return p.Reachable && tellsFirst(s, l, p.Node) }
	isHeldHere := func(v *cluster.Service) bool { return v.VRRP && slices.Contains(l.Holds, heartbeat.AddressOf(v.ID)) }
	return !slices.ContainsFunc(l.Peers, goesFirst) || slices.ContainsFunc(s.Agreed().Services(), isHeldHere)
}

// look returns the news. hasOpen is whether messages that this node has sent are still open.
func (w *localWatch) look(s *cluster.State, l *event.Local, hasOpen bool, now time.Time) localNews {
	isIdle := l.Quorate && !hasOpen || s.Stop != nil || !s.Alerting() || l.Removed != "" || l.Borrowed
	if isIdle || l.Quorate != w.isQuorate || w.since.IsZero() {
		*w = localWatch{isQuorate: l.Quorate, since: now}
	}
	if isIdle || now.Sub(w.looked) < lookPause {
		return w.result
	}
	w.looked = now
	report := health.ForAlerts(w.views.Of(s, l, now))
	if l.Quorate {
		w.result = localNews{isQuorate: true, services: w.services.look(s, report.Services(), "", now)}
		return w.result
	}
	troubles := w.followProblems(report.AlertsWithoutQuorum(), now)
	services := w.services.look(s, report.Services(), l.Node, now)

	w.result = localNews{isComplete: now.Sub(w.since) >= health.QuorumDelay}
	for key := range w.problems {
		w.result.present = append(w.result.present, key)
	}
	if w.result.isComplete && (hasOpen || reportsForPartition(s, l)) {
		w.result.troubles, w.result.services = troubles, services
	}
	return w.result
}

// followProblems returns the notices of the problems that have lasted. A new remedy has to last too.
func (w *localWatch) followProblems(alerts []health.Alert, now time.Time) (lasting []*cluster.Notice) {
	if w.problems == nil {
		w.problems = map[subject]sighting{}
	}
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

// sendLocal sends a message that does not come from the outbox, and reports whether it is done with.
// With quorum, one that fails here goes into the outbox, because another node may reach the recipient.
func (c *courier) sendLocal(ctx context.Context, s *cluster.State, l *event.Local, to cluster.Destination, n *cluster.Notice, now time.Time) bool {
	began := time.Now()
	isDone, _ := c.try(ctx, s, to, now, n)
	canRelay := l.Quorate && s.FormatInUse() >= cluster.FormatAlertRelays
	if !isDone && canRelay {
		relayed := *n
		relayed.To = c.id
		isDone = c.commit(ctx, cluster.OutboxChange{Relay: &relayed})
	}
	if isDone {
		c.told.record(c.id, n)
	}
	if isDone && n.Kind == cluster.NoticeService && n.SeenFrom != "" {
		c.lastOwn = now.Add(time.Since(began)) // An attempt can hang until the network returns.
	}
	return isDone
}

// nextLocal returns the next message that does not come from the outbox, or nil.
func (c *courier) nextLocal(s *cluster.State, l *event.Local, to cluster.Destination, news localNews, now time.Time) *cluster.Notice {
	// Newest first, so that the loss of quorum is the last problem to end.
	for _, sent := range slices.Backward(c.told.of(c.id)) {
		hasEnded := l.Quorate || l.Removed != "" || news.isComplete && !slices.Contains(news.present, subjectOf(sent))
		switch {
		case sent.Kind == cluster.NoticeTrouble && hasEnded:
			return new(sent.Resolved(now))
		case sent.Kind == cluster.NoticeService && l.Removed != "":
			return health.LastNoticeOf(sent, "is no longer reported by "+l.Node+", which was removed from the cluster", now)
		case sent.Kind == cluster.NoticeService && l.Quorate && news.isQuorate:
			if n := c.handOver(s, to, sent, news.services, now); n != nil {
				return n
			}
		}
	}
	if l.Quorate || news.isQuorate {
		return nil
	}
	for _, n := range news.troubles {
		switch sent := c.told.about(c.id, subjectOf(n)); {
		case !to.Alert.Selects(n):
		case sent == nil:
			return n
		case sent.Hint != n.Hint:
			return cluster.Repeating(sent, n)
		}
	}
	if !slices.Contains(to.Alert.Select, cluster.TopicServices) {
		return nil
	}
	return c.nextLocalService(s, news.services, now)
}

func (c *courier) nextLocalService(s *cluster.State, states []serviceState, now time.Time) *cluster.Notice {
	isTrouble := func(n *cluster.Notice) bool { return n.Kind != cluster.NoticeService }
	hasRoom := len(slices.DeleteFunc(c.told.of(c.id), isTrouble)) < mostLocalServices
	for _, x := range states {
		sent := c.told.about(c.id, subject{string(cluster.NoticeService), x.Name})
		if x.hasSettled() && sent != nil && x.IsDue(sent, now) {
			return x.noticeAfter(sent)
		}
		if !x.hasSettled() || sent != nil || !hasRoom {
			continue
		}
		last := cluster.LastServiceNotice(&s.Outbox, x.Name)
		if n := x.noticeAfter(last); isOpen(n) || last != nil && x.IsNews(last) {
			n.Replaces = nil // the leader's alert stays open, because other nodes may still have quorum
			return n
		}
	}
	return nil
}

// handOver ends a message of a service that this node has sent without quorum, once the leader's notice
// is current. It returns the message that does so, or nil if none is due.
func (c *courier) handOver(s *cluster.State, to cluster.Destination, sent *cluster.Notice, states []serviceState, now time.Time) *cluster.Notice {
	i := slices.IndexFunc(states, func(x serviceState) bool { return x.Name == sent.Object })
	if i < 0 {
		return health.LastNoticeOf(sent, wasRemoved, now)
	}
	current, last := states[i], cluster.LastServiceNotice(&s.Outbox, sent.Object)
	leaderIsBehind := last == nil && cluster.SelectsServices(s) || last != nil && current.IsNews(last)
	if leaderIsBehind || !current.hasSettled() {
		return nil
	}
	// A node that was cut off may have delivered its message long after the time that it bears.
	leaderHasReported := last != nil && last.Time.After(cluster.Later(sent.Time, c.lastOwn))
	keepsAlertsOpen := to.Alert.Path == cluster.AlertPagerDuty || to.Alert.Path == cluster.Alertmanager
	if leaderHasReported && !keepsAlertsOpen {
		c.told.forget(c.id, sent)
		return nil
	}
	return current.Notice(sent, now)
}
