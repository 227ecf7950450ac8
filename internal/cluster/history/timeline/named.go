package timeline

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// The history has a record for each top-level resource. A named service is down while any of its
// resources is, so that one interruption counts as one outage.

// namedRecord returns the record of a named service, or nil if it has never served. It begins with
// that of the resource at which clients arrive, which also provides the sums of older outages.
func namedRecord(s *cluster.State, n *cluster.NamedService, asOf time.Time) *cluster.Record {
	return ranged(func(b bound) *cluster.Record { return joinedRecord(s, n, asOf, b) })
}

func joinedRecord(s *cluster.State, n *cluster.NamedService, asOf time.Time, b bound) *cluster.Record {
	var records []*cluster.Record
	// An outage of the storage is one of Main too, unless that is stopped.
	others := slices.DeleteFunc(slices.Concat([]*cluster.Service{n.Main}, n.Addresses), func(v *cluster.Service) bool { return v == n.Front() })
	for _, v := range append([]*cluster.Service{n.Front()}, others...) {
		isUnusedAddress := v != n.Main && v.Stopped && !n.Main.Stopped
		if r := s.Chronicle.Service(v); isConfigured(r) && !isUnusedAddress && !cluster.IsReadAddress(n, v) {
			records = append(records, observed(s, r, asOf, b))
		}
	}
	if records == nil {
		return nil
	}
	whole := *records[0]
	for _, other := range records[1:] {
		whole = *withHalts(&whole, &cluster.Record{Spans: other.Spans})
	}
	whole.Name, whole.Spans = n.Name, joinedOutages(whole.Spans)
	return &whole
}

func isConfigured(r *cluster.Record) bool {
	return r.Now().State == cluster.SpanServing || r.Now().Away()
}

// shortestService is for how long a service must have worked between two outages. The resources of
// a service report their recovery one after the other, and its clients gain nothing meanwhile.
const shortestService = 500 * time.Millisecond

// isRespite reports whether the span between two others is a time of service that is too short to end an outage.
// The loss of a node is another fault than the one before it, however soon it follows.
func isRespite(before, between, after Span) bool {
	length := after.From.Sub(between.From)
	isNewLoss := after.Cause != "" && after.Cause != before.Cause && length > 0
	return between.State == cluster.SpanServing && length < shortestService && !isNewLoss
}

// joinedOutages makes one outage of those that follow each other. A planned one that is followed by a
// failure stays apart, because the two count differently.
func joinedOutages(spans []Span) (out []Span) {
	for _, s := range spans {
		previous := len(out) - 1
		if previous > 0 && isRespite(out[previous-1], out[previous], s) {
			previous--
		}
		if previous < 0 || !s.Away() || out[previous].State != s.State {
			s.OutageBegan = time.Time{} // that refers to another record
			out = append(out, s)
			continue
		}
		out = out[:previous+1]
		if s.Cause == "" { // The loss of a node is uncertain only at its beginning, which lies within the outage.
			out[previous].Uncertain = max(out[previous].Uncertain, s.Uncertain)
		}
		if out[previous].Why == cluster.MonitorHung {
			out[previous].Why = s.Why
		}
		if out[previous].Cause == "" && s.Cause != "" { // the loss of a node explains more than its effects
			out[previous].Cause, out[previous].Why = s.Cause, s.Why
		}
	}
	return out
}

// ReadNamed is Read with one lane, and one list of outages, for each named service.
func ReadNamed(s *cluster.State, from, to, now, asOf time.Time) *Timeline {
	var records []*cluster.Record
	for _, n := range cluster.NamedServices(s) {
		if r := namedRecord(s, n, asOf); r != nil {
			records = append(records, r)
		}
	}
	for _, r := range s.Chronicle.Services {
		if !isConfigured(r) {
			records = append(records, r)
		}
	}
	t := read(s, records, from, to, now, asOf)
	for i := range t.Sites {
		t.Sites[i].Service = cluster.ServiceName(s, t.Sites[i].Service)
	}
	for i := range t.SiteOutages {
		t.SiteOutages[i].Service = cluster.ServiceName(s, t.SiteOutages[i].Service)
	}
	return t
}

// NamedAvailabilities is Availabilities for the named services.
func NamedAvailabilities(s *cluster.State, from, now, asOf time.Time) []Availability {
	drills := lastDrills(s, func(id string) string { return cluster.ServiceName(s, id) })
	out := []Availability{}
	for _, n := range cluster.NamedServices(s) {
		if r := namedRecord(s, n, asOf); r != nil {
			a := serviceAvailability(s, n.Front(), r, from, now)
			a.LastDrill = drills[n.Name]
			out = append(out, a)
		}
	}
	return out
}

// EndedOutage is an outage as an alert reports it.
type EndedOutage struct{ Outage }

// EndedOutages returns those of a named service, the oldest first.
func EndedOutages(s *cluster.State, n *cluster.NamedService) (ended []EndedOutage) {
	r := namedRecord(s, n, time.Time{})
	if r == nil {
		return nil
	}
	var gaps []cluster.Gap
	if slices.ContainsFunc(n.Resources(), s.HasHiddenOutages) {
		gaps = unstatedGaps(s, n.Front())
	}
	for _, o := range outages(r, time.Time{}) {
		if o.Open {
			break
		}
		ended = append(ended, EndedOutage{Outage: o})
		ended[len(ended)-1].includeGaps(gaps)
	}
	ended = withDoubts(ended, r)
	slices.SortStableFunc(ended, func(a, b EndedOutage) int { return a.Ended().Compare(b.Ended()) })
	return ended
}

// EndedSiteOutages returns those of the single sites of a named service, by site.
func EndedSiteOutages(s *cluster.State, n *cluster.NamedService) map[string][]EndedOutage {
	if !n.Main.IsPlainClone() || !isConfigured(s.Chronicle.Service(n.Main)) {
		return nil
	}
	ended := map[string][]EndedOutage{}
	for _, name := range sitesWithOutages(s) {
		id, site := cluster.SplitSiteRecordName(name)
		if id != n.Main.ID {
			continue
		}
		r := ranged(func(b bound) *cluster.Record { return siteRecord(s, n.Main, site, b) })
		for _, o := range outages(r, time.Time{}) {
			if !o.Open {
				ended[site] = append(ended[site], EndedOutage{o})
			}
		}
	}
	return ended
}

// Ended returns when the service was served again.
func (o EndedOutage) Ended() time.Time { return o.Began.Add(o.Took) }

// endedAfter includes an outage that has only turned into the next one, as when a planned start fails, or a failing
// service is moved. No message has counted it, because the service was not served in between.
func endedAfter(all []EndedOutage, after time.Time) []EndedOutage {
	first := slices.IndexFunc(all, func(o EndedOutage) bool { return o.Ended().After(after) })
	if first < 0 {
		return nil
	}
	for first > 0 && all[first-1].Ended().Equal(all[first].Began) {
		first--
	}
	return all[first:]
}

// Total returns the outages that have ended after a moment as one, with the cause of the longest. It also
// returns their number. Upper limits can overlap, and that time counts once.
func Total(all []EndedOutage, after time.Time) (total EndedOutage, count int) {
	var longest time.Duration
	var counted time.Time // until then
	for _, o := range endedAfter(all, after) {
		count++
		added := min(o.Took, max(0, o.Ended().Sub(counted)))
		total.Took += added
		total.Uncertain += min(o.Uncertain, added)
		if o.Took >= longest {
			longest, total.Why = o.Took, o.Why
		}
		counted = o.Ended()
	}
	return total, count
}
