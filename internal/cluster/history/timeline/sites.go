package timeline

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// addSites adds the outages of single sites, and the sites that were less available than their service as a whole.
func (t *Timeline) addSites(s *cluster.State, now, asOf time.Time) {
	for _, name := range sitesWithOutages(s) {
		id, site := cluster.SplitSiteRecordName(name)
		v := s.Agreed().ServiceOf(id)
		if s.Chronicle.Service(v).Now().State == "" {
			continue
		}
		own := func(b bound) *cluster.Record { return siteRecord(s, v, site, b) }
		for _, o := range outages(ranged(own), now) {
			o.Service, o.Site, o.From, o.To = id, site, nil, nil
			if t.touches(o.Began, o.Took) {
				t.SiteOutages = append(t.SiteOutages, o)
			}
		}
		whole := func(b bound) *cluster.Record { return observed(s, s.Chronicle.Service(v), asOf, b) }
		both := func(b bound) *cluster.Record { return withHalts(whole(b), own(b)) }
		a := serviceAvailability(s, v, ranged(both), t.From, now)
		a.Site = site
		if a.Unplanned.Total > serviceAvailability(s, v, whole(most), a.From, now).Unplanned.Total {
			t.Sites = append(t.Sites, a)
		}
	}
	slices.SortStableFunc(t.SiteOutages, func(a, b Outage) int { return a.Began.Compare(b.Began) })
}

// sitesWithOutages returns the names of their records, in order.
func sitesWithOutages(s *cluster.State) (names []string) {
	for _, r := range s.Chronicle.Sites {
		names = append(names, r.Name)
	}
	for resource, statements := range s.Chronicle.Statements {
		n := cluster.NamedServiceOf(s, resource)
		for _, x := range statements {
			if x.Site != "" && n != nil {
				names = append(names, cluster.SiteRecordName(n.Main.ID, x.Site))
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// siteRecord returns the outages of one site of a clone.
func siteRecord(s *cluster.State, v *cluster.Service, site string, b bound) *cluster.Record {
	since := s.Chronicle.Service(v).Since
	r := cluster.Record{Since: since, Spans: []Span{{From: since, State: cluster.SpanServing}}}
	if i, found := cluster.FindRecord(s.Chronicle.Sites, cluster.SiteRecordName(v.ID, site)); found {
		logged := s.Chronicle.Sites[i]
		r.Sums, r.Spans = logged.Sums, append(r.Spans, logged.Spans...)
		r.Spans[0].From = cluster.Earlier(since, logged.Spans[0].From)
		if logged.Sums != nil {
			r.Spans[0].From = cluster.Earlier(logged.Sums[len(logged.Sums)-1].To, logged.Spans[0].From)
		}
	}
	statements := withoutWholeFailures(s, statementsOn(s, v, site))
	r.Spans = withService(r.Spans, statements, b)
	return withFailures(&r, statements, b)
}

// withoutWholeFailures leaves out the failures of a site during which its holder has served no site at all.
func withoutWholeFailures(s *cluster.State, statements []cluster.Statement) []cluster.Statement {
	byResource := map[string][]cluster.Statement{}
	effective := func(id string) []cluster.Statement {
		if _, isKnown := byResource[id]; !isKnown {
			byResource[id] = inEffect(&s.Chronicle, s.Agreed().ServiceOf(id))
		}
		return byResource[id]
	}
	return slices.DeleteFunc(statements, func(x cluster.Statement) bool {
		covers := func(whole cluster.Statement) bool {
			isWholeFailure := whole.Site == "" && !whole.Serves && !whole.InDoubt
			return isWholeFailure && whole.Node == x.Node && contains(periodOf(whole, most), periodOf(x, least))
		}
		return !x.Serves && slices.ContainsFunc(effective(x.Resource), covers)
	})
}

// contains allows for the moment by which two statements about the same event may differ.
func contains(outer, inner period) bool {
	if outer.From.Sub(inner.From) > time.Millisecond {
		return false
	}
	return outer.To.IsZero() || !inner.To.IsZero() && inner.To.Sub(outer.To) < shortestService
}
