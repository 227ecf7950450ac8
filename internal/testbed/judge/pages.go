package judge

import (
	"fmt"
	"slices"
	"time"
)

// pageWithin is how long an outage may last beyond Patience before the pager must have rung.
const pageWithin = 15 * time.Second

// page is a critical alert, from its notification until it is resolved or expires.
type page struct {
	Period
	labels string
	state  State // when it rang
}

// pages deduplicates alerts as Alertmanager does: one whose labels are firing already notifies nobody.
func (r *Record) pages(service string) []page {
	var pages []page
	for _, alert := range r.Alerts {
		if alert.Service != service || alert.Labels["severity"] != "critical" {
			continue
		}
		labels := fmt.Sprint(alert.Labels) // in the order of their names
		firing := slices.IndexFunc(pages, func(p page) bool { return p.labels == labels && p.To > alert.At })
		switch {
		case firing >= 0:
			pages[firing].To = max(alert.At, alert.Ends)
		case alert.Ends > alert.At:
			pages = append(pages, page{Period{alert.At, alert.Ends}, labels, alert.State})
		}
	}
	return pages
}

// judgePages requires one page for each long outage of a service or of one of its sites.
func (v *verdict) judgePages(service string) {
	for _, c := range v.clientsOf(service) {
		for _, g := range c.Requests.gaps(v.End) {
			if due, isOwed := v.pageOwed(c, g); isOwed && g.From+g.least > due {
				v.find(Messages, "no-page", "the %s failed from %s to %s, and no page had rung by %s",
					c.Name, seconds(g.From), seconds(g.To), seconds(due))
			}
		}
	}
	pages := v.pages(service)
	for _, g := range v.requestsTo(service).gaps(v.End) {
		for i := 1; i < len(pages); i++ {
			first, second := pages[i-1], pages[i]
			isSameOutage := g.contains(first.From) && g.contains(second.From)
			if isSameOutage && first.labels == second.labels && second.From >= v.Begin {
				v.find(Messages, "paged-twice", "one outage of %s paged at %s and at %s", service, seconds(first.From), seconds(second.From))
			}
		}
	}
}

// pageOwed returns when the page for a gap is due, and whether it was missing then.
func (r *Record) pageOwed(c Client, g gap) (due time.Duration, isOwed bool) {
	due = r.attendedSince(g) + r.Patience(g.To) + pageWithin
	if g.To < r.Begin || r.isUnverified(g.From) || r.wasStopped(c.Service, g.Period) {
		return due, false
	}
	covers := func(p page) bool {
		if p.From >= g.From {
			return p.From <= due
		}
		// A page that is still open covers a relapse, but not the failure of a further site.
		wasAboutClient := slices.ContainsFunc(c.Requests.Between(p.From-pageWithin, p.From), Unserved)
		return p.To > g.From && wasAboutClient
	}
	return due, !slices.ContainsFunc(r.pages(c.Service), covers)
}

// attendedSince returns the beginning of a gap, or the end of a blackout in it. Dead hosts send nothing.
func (r *Record) attendedSince(g gap) time.Duration {
	since, lastAnswer := g.From, g.From
	for _, status := range r.Statuses {
		if status.Headline == "" || !g.contains(status.Done) {
			continue
		}
		if status.Done-lastAnswer > statusLife {
			since = status.Done
		}
		lastAnswer = max(lastAnswer, status.Done)
	}
	if g.To-lastAnswer > statusLife {
		return g.To
	}
	return since
}

// wasStopped reports whether an administrator had stopped the service.
func (r *Record) wasStopped(service string, during Period) bool {
	return slices.ContainsFunc(r.Statuses, func(status Status) bool {
		return during.contains(status.At) && status.Services[service].State == Stopped
	})
}
