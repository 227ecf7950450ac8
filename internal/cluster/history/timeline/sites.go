package timeline

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// siteAvailabilities returns the sites that were less available than their service as a whole.
func siteAvailabilities(s *cluster.State, from, now, asOf time.Time) (out []Availability) {
	for _, r := range s.Chronicle.Sites {
		id, site := cluster.SplitSiteRecordName(r.Name)
		v := s.Agreed().ServiceOf(id)
		if s.Chronicle.Service(v).Now().State == "" {
			continue
		}
		whole := observed(s, s.Chronicle.Service(v), asOf)
		a := serviceAvailability(s, v, withHalts(whole, r), from, now)
		a.Site = site
		if a.Unplanned.Total > serviceAvailability(s, v, whole, a.From, now).Unplanned.Total {
			out = append(out, a)
		}
	}
	return out
}

func (t *Timeline) addSiteOutages(c *cluster.Chronicle, now time.Time) {
	for _, r := range c.Sites {
		for _, o := range outages(r, now) {
			o.Service, o.Site = cluster.SplitSiteRecordName(r.Name)
			if t.touches(o.Began, o.Took) {
				t.SiteOutages = append(t.SiteOutages, o)
			}
		}
	}
	slices.SortStableFunc(t.SiteOutages, func(a, b Outage) int { return a.Began.Compare(b.Began) })
}
