package history

import (
	"maps"
	"slices"

	"linuxha/internal/cluster"
)

// mostSiteSpans is lower than mostSpans, because a service may have many sites.
const mostSiteSpans = 50

// followSites records the outages of single sites. Those of a whole service are in its own record.
func (c *recorder) followSites() {
	if c.s.ReconfiguredSince(c.before) && c.Sites != nil {
		c.Sites = slices.DeleteFunc(slices.Clone(c.Sites), func(r *cluster.Record) bool { return !c.isChecked(r.Name) })
	}
	down := map[string]string{} // the reason, by the name of the record
	for _, v := range c.s.Agreed().Services() {
		if v.IsPlainClone() {
			c.findSitesDown(v, down)
		}
	}
	for _, r := range c.Sites {
		if !r.Now().Away() {
			continue
		}
		if down[r.Name] == "" {
			c.beginSite(r.Name, cluster.Span{State: cluster.SpanServing})
		}
		delete(down, r.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(down)) {
		if c.isChecked(name) { // a report outlasts its check for a moment
			c.beginSite(name, cluster.Span{State: cluster.SpanUnplanned, Why: cluster.Shortened(down[name])})
		}
	}
}

func (c *recorder) beginSite(name string, s cluster.Span) {
	s.From, c.Sites = c.time, slices.Clone(c.Sites)
	editRecord(&c.Sites, name).begin(s, min(mostSiteSpans, c.spansEach()))
}

// findSitesDown adds the checks that fail wherever clients reach a clone. An overloaded site is
// down too, since it passes elsewhere only for lack of clients.
func (c *recorder) findSitesDown(v *cluster.Service, down map[string]string) {
	for _, node := range c.s.Facts.Service(v).On {
		m := c.s.Member(node)
		if m == nil {
			continue
		}
		for _, id := range v.Parts {
			for _, r := range cluster.ReportedChecks(c.s, m, id).Results {
				name := cluster.SiteRecordName(v.ID, r.Name)
				switch {
				case r.State != cluster.CheckFailed || down[name] != "":
				case r.Load:
					down[name] = r.Name + " was overloaded: " + r.Reason
				case c.getsAllTraffic(v, node) || !cluster.PassesElsewhere(c.s, node, id, r.Key):
					down[name] = r.Name + " failed: " + r.Reason
				}
			}
		}
	}
}

// getsAllTraffic reports whether a service has virtual IPs, and they all lead to one node.
func (c *recorder) getsAllTraffic(v *cluster.Service, node string) (holds bool) {
	for _, ip := range c.s.Config.VirtualIPs() {
		if c.s.Agreed().ServiceOf(ip.Serves) != v {
			continue
		}
		on := c.s.Facts.Service(c.s.Agreed().ServiceOf(ip.ID)).On
		if ip.Balance != "" || slices.ContainsFunc(on, func(holder string) bool { return holder != node }) {
			return false
		}
		holds = holds || len(on) > 0
	}
	return holds
}

// isChecked reports whether the site of a record is still configured.
func (c *recorder) isChecked(record string) bool {
	id, site := cluster.SplitSiteRecordName(record)
	v := c.s.Agreed().ServiceOf(id)
	if v == nil || v.ID != id {
		return false
	}
	return slices.ContainsFunc(v.Parts, func(part string) bool {
		checks := c.s.Config.ChecksOf(c.s.Config.FindResource(part))
		return slices.ContainsFunc(checks, func(x cluster.Check) bool { return cluster.CheckName(x) == site })
	})
}
