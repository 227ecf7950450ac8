package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history/timeline"
	"linuxha/internal/view/readiness"
)

// ServiceAlert is the state of a service for the recipients that select "services".
type ServiceAlert struct {
	client.NamedService
	Outages []timeline.EndedOutage // the oldest first
	// SiteOutages are those of single sites, by site.
	SiteOutages map[string][]timeline.EndedOutage
	SeenFrom    string // the node that reports it without quorum, or ""
	// Spread is set for a clone without an address, whose instances come and go without moving it.
	Spread bool
	// HasLabels is set once every node knows labels. An older one could not end an alert that has them.
	HasLabels bool
}

const siteSeparator = ", "

// sitesDown returns the names of the checks whose sites are down.
func (r *Report) sitesDown(s *service) []string {
	var sites []string
	for _, p := range r.problemsOf(s) {
		if p.siteDown {
			sites = append(sites, p.site)
		}
	}
	slices.Sort(sites)
	return slices.Compact(sites)
}

// incident maps unknown to down. The outage of a lost node's service has both states, and is to page once.
func incident(state client.ClientState) client.ClientState {
	if MayBeDown(state) {
		return client.StateDown
	}
	return state
}

// IsRecovering reports whether the service is not known to be served, and the cluster is at work on that.
func (a ServiceAlert) IsRecovering() bool { return MayBeDown(a.State) && !a.NeedsAction }

func (a ServiceAlert) labels() cluster.Labels {
	if !a.HasLabels {
		return cluster.Labels{}
	}
	return cluster.Labels{State: string(incident(a.State)), Sites: strings.Join(a.SitesDown, siteSeparator)}
}

// repeatPause is the least time between two messages of which the second is no more urgent, as in a crash loop.
const repeatPause = 30 * time.Second

// LongestDelay is the greatest result of Delay.
const LongestDelay = failover

// Delay is for how long the state has to last before it is sent. A failover that ends within
// that time causes only the message of its result.
func (a ServiceAlert) Delay() time.Duration {
	if a.IsRecovering() {
		return failover
	}
	return Settle
}

// Key is the same for two alerts unless IsNews could tell them apart. A change between down and unknown
// keeps it too, so that it does not delay the page.
func (a ServiceAlert) Key() string {
	remedy, nodes := "", a.On
	if a.SeenFrom != "" {
		remedy = a.Remedy
	}
	if a.Spread {
		nodes = nil
	}
	return fmt.Sprint(incident(a.State), a.labels(), a.severity(), nodes, a.NeedsAction, a.outageEnded().UnixNano(), remedy)
}

// IsNews reports whether recipients who have got the notice last are to get another one.
func (a ServiceAlert) IsNews(last *cluster.Notice) bool {
	isSameOutage := a.IsRecovering() && MayBeDown(client.ClientState(last.State))
	hasNewState := string(a.State) != last.State && !isSameOutage || a.severity() != last.Severity
	hasOtherSites := a.labels().Sites != last.Labels.Sites
	if hasNewState || hasOtherSites || a.hasMoved(last) || a.endedOutageAfter(last) {
		return true
	}
	hasNewRemedy := a.SeenFrom != "" && last.SeenFrom != "" && a.Remedy != last.Hint
	return (hasNewRemedy || a.NeedsAction != last.NeedsAction) && !a.IsRecovering() // The next message has the result.
}

// IsDue reports whether there is news, and it is time to send it.
func (a ServiceAlert) IsDue(last *cluster.Notice, now time.Time) bool {
	isAlike := a.severity() == last.Severity && a.NeedsAction == last.NeedsAction && !a.hasMoved(last)
	isStopOrStart := (a.State == client.StateStopped) != (last.State == string(client.StateStopped))
	mustWait := isAlike && !isStopOrStart && now.Sub(last.Time) < repeatPause
	return a.IsNews(last) && (!mustWait || a.failsMoreClients(last))
}

// failsMoreClients reports whether the service or one of its sites has gone down since the notice last.
func (a ServiceAlert) failsMoreClients(last *cluster.Notice) bool {
	if MayBeDown(client.ClientState(last.State)) {
		return false
	}
	known := strings.Split(last.Labels.Sites, siteSeparator)
	isNew := func(site string) bool { return a.HasLabels && !slices.Contains(known, site) }
	return MayBeDown(a.State) || slices.ContainsFunc(a.SitesDown, isNew)
}

func (a ServiceAlert) hasMoved(last *cluster.Notice) bool {
	return !a.Spread && len(a.On) > 0 && len(last.On) > 0 && !slices.Equal(a.On, last.On)
}

func (a ServiceAlert) outageEnded() time.Time {
	if len(a.Outages) == 0 {
		return time.Time{}
	}
	return a.Outages[len(a.Outages)-1].Ended()
}

func (a ServiceAlert) endedOutageAfter(last *cluster.Notice) bool {
	isServed := len(a.On) > 0
	return isServed && a.outageEnded().After(last.Time)
}

// Notice returns the message that follows last, which may be nil. since is when the state began.
func (a ServiceAlert) Notice(last *cluster.Notice, since time.Time) *cluster.Notice {
	if ended := a.outageEnded(); ended.After(since) { // by another node's clock; it must not remain news
		since = ended
	}
	for _, outages := range a.SiteOutages { // The next message must not count them again.
		if ended := outages[len(outages)-1].Ended(); ended.After(since) {
			since = ended
		}
	}
	n := &cluster.Notice{
		Time: since, Kind: cluster.NoticeService, Code: string(cluster.NoticeService), Object: a.Name, Severity: a.severity(),
		Summary: a.Summary, Hint: a.Remedy, State: string(a.State), On: a.On, NeedsAction: a.NeedsAction, SeenFrom: a.SeenFrom,
		Labels: a.labels(), Details: runbookDetails(a.Runbook),
	}
	if len(a.SitesDown) > 1 { // the reason names only one
		n.Summary += " The sites " + readiness.List(a.SitesDown) + " are down."
	}
	if last != nil {
		n.Replaces = cluster.Replacing(last)
		n.Summary += a.changesSince(last)
	}
	return n
}

func (a ServiceAlert) severity() string {
	switch {
	case MayBeDown(a.State) || a.NeedsAction:
		return critical.word()
	case a.State == client.StateAtRisk && a.Remedy != "": // the others are configured so, or end by themselves
		return warning.word()
	}
	return "info"
}

// changesSince words the move and the outage that recipients do not know of yet.
func (a ServiceAlert) changesSince(last *cluster.Notice) (text string) {
	on, former := readiness.List(a.On), readiness.List(last.On)
	switch hasMoved := a.hasMoved(last); {
	case hasMoved && a.State == client.StateUp:
		text = " It has moved there from " + former + "."
	case hasMoved:
		text = " It has moved from " + former + " to " + on + "."
	case a.State == client.StateAtRisk:
		text = " It runs on " + on + "."
	}
	return text + a.downtimeSince(last)
}

// briefOutage is the longest outage of a whole service that is left out beside a longer one of a site. It is the
// handover by which that one has ended.
const briefOutage = 500 * time.Millisecond

// downtimeSince words the outages of the service, and those of the site that has had the most.
func (a ServiceAlert) downtimeSince(last *cluster.Notice) string {
	if len(a.On) == 0 {
		return ""
	}
	whole, count := timeline.Total(a.Outages, last.Time)
	ofService, ofSite, longest := downtime("It", whole, count), "", whole.Took
	for _, site := range slices.Sorted(maps.Keys(a.SiteOutages)) {
		if total, count := timeline.Total(a.SiteOutages[site], last.Time); total.Took > longest {
			ofSite, longest = downtime("The site "+site, total, count), total.Took
		}
	}
	if ofSite != "" && whole.Took < briefOutage {
		return ofSite
	}
	return ofService + ofSite
}

func downtime(subject string, total timeline.EndedOutage, count int) string {
	length, why := readiness.Range(total.Took-total.Uncertain, total.Took), strings.TrimRight(total.Why, ".")
	switch count {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf(" %s was down for %s: %s.", subject, length, why)
	}
	return fmt.Sprintf(" %s was down for %s in %d outages, the longest because %s.", subject, length, count, why)
}

// LastNoticeOf ends the messages about a service. why completes a sentence that begins with its name.
func LastNoticeOf(last *cluster.Notice, why string, now time.Time) *cluster.Notice {
	gone := client.NamedService{Name: last.Object, State: client.StateStopped, Summary: last.Object + " " + why + "."}
	return ServiceAlert{NamedService: gone, HasLabels: last.Labels != cluster.Labels{}}.Notice(last, now)
}
