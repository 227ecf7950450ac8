package alert

import (
	"cmp"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history/timeline"
	"linuxha/internal/view/health"
)

const (
	// longestFlapping is after how long a service is reported although its state keeps changing.
	longestFlapping = 30 * time.Second
	// mostNews limits the size of one log entry. The next look finds the rest.
	mostNews = 100
)

const wasRemoved = "was removed from the configuration"

// serviceWatch follows the states of the services, and knows which of them have settled.
type serviceWatch struct {
	states map[string]serviceState // by name

	outages     map[string][]timeline.EndedOutage            // by name
	siteOutages map[string]map[string][]timeline.EndedOutage // by name, and then by site
	outagesOf   *cluster.State
}

// serviceState is the state of one service, and for how long it has had that.
type serviceState struct {
	health.ServiceAlert
	since     time.Time
	changed   time.Time // like since, but a change between down and unknown counts too
	unsettled time.Time // since when it has not kept any state for long enough; zero if it has
	downSince time.Time // zero while it is served
	hasServed bool      // at any time, even before an alert was configured
}

// isOverdue reports whether the state has kept changing for too long. The repeated starts of one outage
// must not delay its page.
func (x serviceState) isOverdue(now time.Time) bool {
	isNewOutage := !x.downSince.IsZero() && !x.unsettled.After(x.downSince)
	return now.Sub(x.unsettled) >= longestFlapping || isNewOutage && now.Sub(x.downSince) >= health.LongestDelay
}

// hasSettled reports whether the state has lasted for long enough to be sent.
func (x serviceState) hasSettled() bool { return x.unsettled.IsZero() }

// noticeAfter returns the message that follows last, which may be nil. A second message about one outage
// bears a later time, or it would have the ID of the first.
func (x serviceState) noticeAfter(last *cluster.Notice) *cluster.Notice {
	if last != nil && !x.since.After(last.Time) {
		return x.Notice(last, x.changed)
	}
	return x.Notice(last, x.since)
}

// look returns the states, in the order of the configuration. seenFrom names this node if it has no quorum.
func (w *serviceWatch) look(s *cluster.State, services []client.NamedService, seenFrom string, now time.Time) (all []serviceState) {
	w.readOutages(s)
	before := w.states
	w.states = map[string]serviceState{}
	for _, service := range services {
		x := before[service.Name]
		alert := health.ServiceAlert{NamedService: service, SeenFrom: seenFrom}
		w.addOutages(&alert, now)
		alert.HasLabels = s.FormatInUse() >= cluster.FormatAlertLabels
		front := cluster.NamedServiceOf(s, service.Name).Front()
		alert.Spread, x.hasServed = front.IsPlainClone(), s.Facts.Service(front).State != ""
		hasNewKey := alert.Key() != x.Key()
		if hasNewKey {
			x.since = now
			x.unsettled = cmp.Or(x.unsettled, now)
		}
		if hasNewKey || alert.State != x.State {
			x.changed = now
		}
		x.ServiceAlert = alert
		if x.downSince = cmp.Or(x.downSince, now); !health.MayBeDown(alert.State) {
			x.downSince = time.Time{}
		}
		if now.Sub(x.since) >= alert.Delay() || x.isOverdue(now) {
			x.unsettled = time.Time{}
		}
		w.states[service.Name] = x
		all = append(all, x)
	}
	return all
}

// addOutages leaves out those that lie far in the future. The history corrects them once the clock has proven right.
func (w *serviceWatch) addOutages(alert *health.ServiceAlert, now time.Time) {
	untilNow := func(outages []timeline.EndedOutage) []timeline.EndedOutage {
		for len(outages) > 0 && cluster.IsFromWrongClock(outages[len(outages)-1].Ended(), now) {
			outages = outages[:len(outages)-1]
		}
		return outages
	}
	alert.Outages = untilNow(w.outages[alert.Name])
	alert.SiteOutages = map[string][]timeline.EndedOutage{}
	for site, outages := range w.siteOutages[alert.Name] {
		if past := untilNow(outages); len(past) > 0 {
			alert.SiteOutages[site] = past
		}
	}
}

func (w *serviceWatch) readOutages(s *cluster.State) {
	if w.outagesOf == s {
		return
	}
	w.outagesOf, w.outages = s, map[string][]timeline.EndedOutage{}
	w.siteOutages = map[string]map[string][]timeline.EndedOutage{}
	for _, n := range cluster.NamedServices(s) {
		w.siteOutages[n.Name] = timeline.EndedSiteOutages(s, n)
		w.outages[n.Name] = timeline.EndedOutages(s, n)
	}
}

// serviceNews compares the states that the leader sees with those that the recipients know.
func serviceNews(outbox *cluster.Outbox, states []serviceState, now time.Time) (changes []cluster.OutboxChange) {
	known := map[string]*cluster.Notice{}
	for _, n := range outbox.Services {
		known[n.Object] = n
	}
	add := func(news cluster.ServiceNews) { changes = append(changes, cluster.OutboxChange{Service: &news}) }
	for _, x := range states {
		last := known[x.Name]
		delete(known, x.Name)
		if last != nil && cluster.IsFromWrongClock(last.Time, now) { // No later outage would be news.
			corrected := *last
			corrected.Time, corrected.Replaces = now, cluster.Replacing(last)
			add(cluster.ServiceNews{Notice: corrected, Quiet: true})
			continue
		}
		isFirstStart := last == nil && x.IsRecovering() && !x.hasServed
		if isFirstStart || !x.hasSettled() || last != nil && !x.IsDue(last, now) {
			continue
		}
		// Recipients hear of a new service only if something is wrong with it.
		notice := x.noticeAfter(last)
		add(cluster.ServiceNews{Notice: *notice, Quiet: last == nil && !isOpen(notice)})
	}
	for _, last := range outbox.Services {
		if known[last.Object] != nil {
			add(cluster.ServiceNews{Notice: *health.LastNoticeOf(last, wasRemoved, now), Removed: true})
		}
	}
	return changes[:min(len(changes), mostNews)]
}

// isOpen reports whether the notice of a service keeps an alert open in PagerDuty and Alertmanager.
func isOpen(n *cluster.Notice) bool { return n.Severity != "info" }

// opensAlert reports whether the notice of a service is to open its alert. One that replaces the view of a
// node without quorum only ends that view's alert, because the leader's notices open their own.
func opensAlert(n *cluster.Notice) bool {
	isHandOver := n.Replaces != nil && n.Replaces.SeenFrom != n.SeenFrom
	return isOpen(n) && !isHandOver
}

// endsReplaced reports whether the notice of a service ends an open alert other than its own.
func endsReplaced(n *cluster.Notice) bool {
	if n.Replaces == nil || n.Replaces.Severity == "info" {
		return false
	}
	return !isSameAlert(*n.Replaces, *cluster.Replacing(n))
}

// isSameAlert reports whether two notices of one service differ only in what pages nobody again.
func isSameAlert(a, b cluster.Replaced) bool {
	a.Time = b.Time
	if health.MayBeDown(client.ClientState(a.State)) && health.MayBeDown(client.ClientState(b.State)) {
		a.State = b.State // Both are states of one outage.
	}
	return a == b
}
