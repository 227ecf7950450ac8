package timeline

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// A node's failure costs clients nothing while another node serves them. The instances of a clone share their
// clients, and a holder that is cut off does not learn that another has taken its place.

// inEffect returns the statements about a resource, with those parts of the failures that have reached clients.
func inEffect(c *cluster.Chronicle, v *cluster.Service) (effective []cluster.Statement) {
	all, r := c.Statements[v.ID], c.Service(v)
	clone := instanceFailures{all: all, merged: map[failureKind][]cluster.Statement{}}
	for _, x := range all {
		switch {
		case x.Serves || r.Now().State == "":
			effective = append(effective, x)
		case v.IsPlainClone():
			parts := clone.whileAllFail(x, r.Spans)
			if parts == nil && tookSiteDown(c, v, x) {
				parts = append(parts, x)
			}
			effective = append(effective, parts...)
		default:
			effective = append(effective, whileInCharge(c, r.Spans, x)...)
		}
	}
	return effective
}

// tookSiteDown reports whether the log has called a site down during an instance's failure. It does so for an
// overloaded instance alone, because the others pass only for lack of clients.
func tookSiteDown(c *cluster.Chronicle, v *cluster.Service, x cluster.Statement) bool {
	i, isLogged := cluster.FindRecord(c.Sites, cluster.SiteRecordName(v.ID, x.Site))
	beginsDuringIt := func(s Span) bool {
		return s.Away() && !s.From.Before(x.From) && (x.To.IsZero() || !s.From.After(x.To))
	}
	return isLogged && slices.ContainsFunc(c.Sites[i].Spans, beginsDuringIt)
}

// whileInCharge returns the parts of a holder's failure in which no other node has served instead.
func whileInCharge(c *cluster.Chronicle, spans []Span, x cluster.Statement) (parts []cluster.Statement) {
	for _, p := range servedElsewhere(c, spans, x) {
		if x.From.Before(p.From) {
			before := x
			before.To, before.Latest = p.From, p.From
			parts = append(parts, before)
		}
		outlastsIt := !p.To.IsZero() && (x.To.IsZero() || x.To.After(p.To))
		if !outlastsIt {
			return parts
		}
		x.Earliest, x.From = p.To, p.To
	}
	return append(parts, x)
}

// servedElsewhere returns the periods within a failure in which the log has other nodes serve. It leaves out the
// moment by which the log lags behind a takeover, and the times without quorum, of which it knows nothing.
func servedElsewhere(c *cluster.Chronicle, spans []Span, x cluster.Statement) (periods []period) {
	for i := spanAt(spans, x.From); i < len(spans); i++ {
		s := spans[i]
		p := period{From: cluster.Later(s.From, x.From), To: endOf(spans, i, time.Time{})}
		if !x.To.IsZero() && !p.From.Before(x.To) {
			break
		}
		isElsewhere := len(s.On) > 0 && !slices.Contains(s.On, x.Node)
		isLag := !p.To.IsZero() && p.To.Sub(p.From) < shortestService
		beginsInGap := func(g cluster.Gap) bool { return !p.From.Before(g.From) && p.From.Before(g.To) }
		if isElsewhere && !isLag && !slices.ContainsFunc(c.Gaps, beginsInGap) {
			periods = append(periods, p)
		}
	}
	return periods
}
