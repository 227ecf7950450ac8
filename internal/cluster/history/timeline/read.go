package timeline

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// Read returns what happened between from and to. What is still open has lasted until now.
// asOf is as for Availabilities.
func Read(s *cluster.State, from, to, now, asOf time.Time) *Timeline {
	var services []*cluster.Record
	for _, r := range s.Chronicle.Services {
		services = append(services, rangedRecord(s, r, asOf))
	}
	return read(s, services, from, to, now, asOf)
}

func read(s *cluster.State, services []*cluster.Record, from, to, now, asOf time.Time) *Timeline {
	c := &s.Chronicle
	t := &Timeline{From: from, To: to, Outages: []Outage{}, Failovers: []Failover{}, Orders: []Order{}, Drills: []cluster.Drill{}}
	t.Nodes, t.Services = t.lanes(c.Nodes), t.lanes(services)
	caused := map[string][]Outage{}
	for _, r := range services {
		for _, o := range outages(r, now) {
			caused[o.Cause] = append(caused[o.Cause], o)
			if t.touches(o.Began, o.Took) {
				t.Outages = append(t.Outages, o)
			}
		}
	}
	slices.SortStableFunc(t.Outages, func(a, b Outage) int { return a.Began.Compare(b.Began) })
	t.addSites(s, now, asOf)
	for _, f := range failovers(s, caused, now) {
		if t.touches(f.Began, f.Took) {
			t.Failovers = append(t.Failovers, f)
		}
	}
	for _, e := range c.Orders {
		if t.touches(e.Time, 0) {
			t.Orders = append(t.Orders, Order{Event: e.Number, Time: e.Time, By: e.Details[cluster.OrderedBy], Text: e.Text})
		}
	}
	for _, d := range c.Drills {
		if t.touches(d.Begun, d.Outage) {
			t.Drills = append(t.Drills, d)
		}
	}
	return t
}

func (t *Timeline) touches(began time.Time, took time.Duration) bool {
	return !began.After(t.To) && !began.Add(took).Before(t.From)
}

func (t *Timeline) lanes(records []*cluster.Record) []Lane {
	out := []Lane{}
	for _, r := range records {
		spans := r.Spans
		for len(spans) > 0 && spans[len(spans)-1].From.After(t.To) {
			spans = spans[:len(spans)-1]
		}
		for len(spans) > 1 && !spans[1].From.After(t.From) {
			spans = spans[1:]
		}
		if len(spans) > 1 || len(spans) == 1 && spans[0].State != cluster.SpanRemoved {
			out = append(out, Lane{r.Name, spans})
		}
	}
	return out
}

func outages(r *cluster.Record, now time.Time) (out []Outage) {
	for i, s := range r.Spans {
		if !s.Away() {
			continue
		}
		o := Outage{Service: r.Name, Began: s.From, Took: max(0, now.Sub(s.From)), Open: true, Planned: s.State == cluster.SpanPlanned, Why: s.Why, Cause: s.Cause}
		if i > 0 {
			o.From = r.Spans[i-1].On
		}
		if i+1 < len(r.Spans) {
			o.Took, o.Open, o.To = r.Spans[i+1].From.Sub(s.From), false, r.Spans[i+1].On
		}
		o.Uncertain = min(s.Uncertain, o.Took)
		out = append(out, o)
	}
	return out
}
