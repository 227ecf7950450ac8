package timeline

import (
	"time"

	"linuxha/internal/cluster"
)

// Availabilities returns how much each service has served between from and now, in the order
// of the configuration. One that has never served is left out. asOf is since when the
// answering node has had no quorum, or zero.
func Availabilities(s *cluster.State, from, now, asOf time.Time) []Availability {
	drills := lastDrills(s, func(id string) string { return id })
	out := []Availability{}
	for _, v := range s.Agreed().Services() {
		if r := s.Chronicle.Service(v); isConfigured(r) {
			a := serviceAvailability(s, v, rangedRecord(s, r, asOf), from, now)
			a.LastDrill = drills[v.ID]
			out = append(out, a)
		}
	}
	return out
}

// lastDrills returns the newest drill that has ended, by the key of its resource.
func lastDrills(s *cluster.State, key func(id string) string) map[string]*cluster.Drill {
	drills := map[string]*cluster.Drill{}
	for _, d := range s.Chronicle.Drills {
		if d.Result != "" {
			drills[key(d.Service)] = &d
		}
	}
	return drills
}

// serviceAvailability allows for the outages of v that a lack of quorum may have hidden.
func serviceAvailability(s *cluster.State, v *cluster.Service, r *cluster.Record, from, now time.Time) Availability {
	if !s.HasHiddenOutages(v) {
		return availability(r, nil, from, now)
	}
	if s.Chronicle.GapsKeptSince().After(from) {
		from = s.Chronicle.GapsKeptSince()
	}
	return availability(r, unstatedGaps(s, v), from, now)
}

func availability(r *cluster.Record, gaps []cluster.Gap, from, now time.Time) Availability {
	if from.Before(r.Since) {
		from = r.Since
	}
	for _, g := range gaps {
		// The sums do not show which of their outages were within a gap.
		if end := cluster.Earlier(g.To, r.Spans[0].From); g.From.Before(end) && end.After(from) {
			from = end
		}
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
	var unobserved, uncertain time.Duration
	for i, s := range r.Spans {
		end := endOf(r.Spans, i, now)
		if s.From.Before(from) {
			s.From = from
		}
		if !s.OutageBegan.IsZero() && s.OutageBegan.Before(from) {
			s.OutageBegan = from
		}
		if s.Away() && end.After(s.From) {
			sum = sum.Plus(s.Sum(end))
			uncertain += min(s.Uncertain, end.Sub(s.From))
		} else if s.State == Unobserved && end.After(s.From) {
			unobserved += end.Sub(s.From)
		}
	}
	all := now.Sub(from)
	served := all - sum.Planned.Total - sum.Unplanned.Total - unobserved
	return Availability{
		Service: r.Name, From: from, Planned: sum.Planned, Unplanned: sum.Unplanned,
		Uncertain: uncertain, Unobserved: unobserved,
		Ratio: share(served, all), RatioWanted: share(served, all-sum.Planned.Total),
	}
}

func share(part, whole time.Duration) float64 {
	if whole <= 0 {
		return 1
	}
	return max(0, float64(part)/float64(whole))
}
