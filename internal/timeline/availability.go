package timeline

import (
	"time"

	"linuxha/internal/cluster"
)

// Availabilities returns how much each service has served between from and now, in the order
// of the configuration. One that has never served is left out, and so is a VRRP address: the log
// does not record who held it.
func Availabilities(s *cluster.State, from, now time.Time) []Availability {
	drills := map[string]*cluster.Drill{}
	for _, d := range s.Chronicle.Drills {
		if d.Result != "" {
			drills[d.Service] = &d
		}
	}
	out := []Availability{}
	for _, v := range s.Agreed().Services() {
		if r := s.Chronicle.Service(v); !v.VRRP && (r.Now().State == cluster.SpanServing || r.Now().Away()) {
			a := availability(r, from, now)
			a.LastDrill = drills[v.ID]
			out = append(out, a)
		}
	}
	return out
}

func availability(r *cluster.Record, from, now time.Time) Availability {
	if from.Before(r.Since) {
		from = r.Since
	}
	var sum cluster.OutageSum
	for _, old := range r.Sums {
		switch {
		case !old.From.Before(from):
			sum = sum.Plus(old)
		case old.To.After(from): // nobody knows any more which part of it counts
			from = old.To
		}
	}
	for i, s := range r.Spans {
		end := now
		if i+1 < len(r.Spans) {
			end = r.Spans[i+1].From
		}
		if s.From.Before(from) {
			s.From = from
		}
		if s.Away() && end.After(s.From) {
			sum = sum.Plus(s.Sum(end))
		}
	}
	all := now.Sub(from)
	served := all - sum.Planned.Total - sum.Unplanned.Total
	return Availability{
		Service: r.Name, From: from, Planned: sum.Planned, Unplanned: sum.Unplanned,
		Ratio: share(served, all), RatioWanted: share(served, all-sum.Planned.Total),
	}
}

func share(part, whole time.Duration) float64 {
	if whole <= 0 {
		return 1
	}
	return max(0, float64(part)/float64(whole))
}
