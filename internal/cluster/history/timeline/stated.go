package timeline

import (
	"cmp"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// The log learns of a failure when it has been confirmed, and of nothing while there is no quorum. The holder
// of the clients knows better, so its statements replace the spans of the log wherever it has made any.

// bound selects one end of the range that the evidence leaves for each outage.
type bound int

const (
	most  bound = iota // from the last pass to the next one
	least              // from the first failure to the last one
)

// period is a time between two moments. One without an end is open.
type period = cluster.Gap

// statementsOn returns the certain ones that concern a resource, or with a name one of its sites. That a holder
// serves also shows that the resource behind its address does, and a server that was started by hand speaks
// for its address.
func statementsOn(s *cluster.State, v *cluster.Service, site string) (found []cluster.Statement) {
	n := cluster.NamedServiceOf(s, v.ID)
	if n == nil {
		return nil
	}
	for _, entry := range n.Resources() {
		for _, x := range inEffect(&s.Chronicle, entry) {
			passesOn := v == n.Main && (x.Serves || site != "")
			speaksForAddress := x.ByHand && s.DatabaseBehind(v) == entry
			concernsIt := entry == v || passesOn || speaksForAddress
			if x.Site == site && !x.InDoubt && concernsIt {
				found = append(found, x)
			}
		}
	}
	slices.SortStableFunc(found, func(a, b cluster.Statement) int { return a.From.Compare(b.From) })
	return found
}

func periodOf(x cluster.Statement, b bound) period {
	if b == least || x.Serves {
		return period{From: x.From, To: x.To}
	}
	return period{From: cmp.Or(x.Earliest, x.From), To: cmp.Or(x.Latest, x.To)}
}

func (b bound) failures(statements []cluster.Statement) *cluster.Record {
	failures := slices.DeleteFunc(slices.Clone(statements), func(x cluster.Statement) bool { return x.Serves })
	if len(failures) == 0 {
		return nil
	}
	slices.SortStableFunc(failures, func(x, y cluster.Statement) int {
		return periodOf(x, b).From.Compare(periodOf(y, b).From)
	})
	var spans []Span // an outage, its end, the next outage, and so on
	for _, x := range failures {
		p, last := periodOf(x, b), len(spans)-1
		if last < 0 || spans[last].From.Before(p.From) {
			spans = append(spans, Span{From: p.From, State: cluster.SpanUnplanned, Why: x.Why})
			spans = append(spans, Span{From: p.From, State: cluster.SpanServing})
			last = len(spans) - 1
		}
		if p.To.IsZero() {
			return &cluster.Record{Spans: spans[:last]}
		}
		spans[last].From = cluster.Later(spans[last].From, p.To)
	}
	return &cluster.Record{Spans: spans}
}

// withFailures returns a record in which the stated failures are outages.
func withFailures(r *cluster.Record, statements []cluster.Statement, b bound) *cluster.Record {
	isInSums := func(x cluster.Statement) bool { return !x.To.IsZero() && x.To.Before(r.Spans[0].From) }
	failures := b.failures(slices.DeleteFunc(slices.Clone(statements), isInSums))
	if failures == nil {
		return r
	}
	out := withHalts(r, failures)
	out.Spans = withoutLateMoves(joinedOutages(out.Spans))
	return out
}

// withoutLateMoves has an outage end on the node that took over, although the log learns of that a moment later.
func withoutLateMoves(spans []Span) (out []Span) {
	for _, s := range spans {
		last := len(out) - 1
		followsOutage := last > 0 && out[last-1].Away() && out[last].State == cluster.SpanServing
		if followsOutage && s.State == cluster.SpanServing && s.From.Sub(out[last].From) < shortestService {
			s.From, out = out[last].From, out[:last]
		}
		out = append(out, s)
	}
	return out
}

// withService takes the times in which a holder has served out of the outages.
func withService(spans []Span, statements []cluster.Statement, b bound) []Span {
	for _, x := range statements {
		if !x.Serves {
			continue
		}
		if b == least {
			x.From = cmp.Or(x.Earliest, x.From)
		}
		var out []Span
		for i, s := range spans {
			var next Span
			if i+1 < len(spans) {
				next = spans[i+1]
			}
			out = append(out, servedPart(s, next, x)...)
		}
		spans = out
	}
	return spans
}

// servedPart returns what remains of a span after a statement of service. next is zero if the span is open.
func servedPart(s, next Span, x cluster.Statement) (parts []Span) {
	isOpen := next.From.IsZero()
	overlaps := s.From.Before(x.To) && (isOpen || next.From.After(x.From))
	if !s.Away() || !overlaps {
		return []Span{s}
	}
	// A holder that is cut off from its clients cannot tell that. The takeover by another node shows it.
	wasReplaced := !x.ByHand && len(next.On) > 0 && !slices.Contains(next.On, x.Node)
	if s.From.Before(x.From) {
		parts = append(parts, s)
	} else if wasReplaced {
		return []Span{s}
	}
	parts = append(parts, Span{From: cluster.Later(s.From, x.From), State: cluster.SpanServing, On: []string{x.Node}})
	lag := reportTime // The log learns that late of a service that goes on.
	if x.ByHand {
		lag = 0
	}
	if isOpen || next.From.Sub(x.To) > lag {
		s.From, s.Uncertain = x.To, 0
		parts = append(parts, s)
	}
	return parts
}

// unstatedGaps returns the parts of the times without quorum of which no holder has spoken.
func unstatedGaps(s *cluster.State, v *cluster.Service) []cluster.Gap {
	gaps := s.Chronicle.Gaps
	for _, x := range statementsOn(s, v, "") {
		var rest []cluster.Gap
		for _, g := range gaps {
			rest = append(rest, outside(g, periodOf(x, most))...)
		}
		gaps = rest
	}
	return gaps
}

// outside returns the parts of a gap before and after a period. The nodes notice the end of a gap one after the other.
func outside(g cluster.Gap, p period) (parts []cluster.Gap) {
	end := cmp.Or(p.To, g.To)
	if !p.From.Before(g.To) || !end.After(g.From) {
		return []cluster.Gap{g}
	}
	if p.From.After(g.From) {
		parts = append(parts, cluster.Gap{From: g.From, To: p.From})
	}
	if g.To.Sub(end) > reportTime {
		parts = append(parts, cluster.Gap{From: end, To: g.To})
	}
	return parts
}

// ranged returns the record with the longest outages that the evidence allows. Each says how much of it is uncertain.
func ranged(recordBy func(bound) *cluster.Record) *cluster.Record {
	longest := recordBy(most)
	if longest == nil || !slices.ContainsFunc(longest.Spans, Span.Away) {
		return longest
	}
	shortest := recordBy(least)
	horizon := cluster.Later(longest.Now().From, shortest.Now().From) // Nothing changes afterwards.
	out := *longest
	out.Spans = slices.Clone(longest.Spans)
	for i, s := range out.Spans {
		if s.Away() {
			p := period{From: s.From, To: endOf(out.Spans, i, horizon)}
			out.Spans[i].Uncertain += p.To.Sub(p.From) - downtimeIn(shortest.Spans, p)
		}
	}
	return &out
}

// endOf returns the end of a span. The newest one lasts until now.
func endOf(spans []Span, i int, now time.Time) time.Time {
	if i+1 < len(spans) {
		return spans[i+1].From
	}
	return now
}

// spanAt returns the index of the last span that begins before a moment, or else 0.
func spanAt(spans []Span, moment time.Time) int {
	next, _ := slices.BinarySearchFunc(spans, moment, func(s Span, t time.Time) int { return s.From.Compare(t) })
	return max(0, next-1)
}

func downtimeIn(spans []Span, p period) (total time.Duration) {
	for i := spanAt(spans, p.From); i < len(spans) && spans[i].From.Before(p.To); i++ {
		if spans[i].Away() {
			total += max(0, cluster.Earlier(endOf(spans, i, p.To), p.To).Sub(cluster.Later(spans[i].From, p.From)))
		}
	}
	return total
}
