package timeline

import (
	"slices"

	"linuxha/internal/cluster"
)

// withHalts returns the record of a database, or of an address, in which the halts are outages.
func withHalts(r, halts *cluster.Record) *cluster.Record {
	if halts == nil {
		return r
	}
	out := *r
	out.Spans, out.Sums = nil, slices.Concat(r.Sums, halts.Sums)
	slices.SortStableFunc(out.Sums, func(a, b cluster.OutageSum) int { return a.From.Compare(b.From) })
	own, other := r.Spans, halts.Spans
	var service, halt Span
	if r.Since.Before(own[0].From) { // a halt may be older than the spans that are kept
		service.State = cluster.SpanServing
	}
	for len(own)+len(other) > 0 {
		wasHalted := halt.Away() && service.State == cluster.SpanServing
		var next Span
		ownChange := len(other) == 0 || len(own) > 0 && !own[0].From.After(other[0].From)
		if ownChange {
			service, next, own = own[0], own[0], own[1:]
		} else {
			halt, next, other = other[0], other[0], other[1:]
		}
		shown, halted := service, halt.Away() && service.State == cluster.SpanServing
		if halted {
			shown = halt
		}
		if halted != wasHalted || ownChange && !halted || !ownChange && halted {
			shown.From = next.From
			out.Spans = append(out.Spans, shown)
		}
	}
	return &out
}

// joined makes one outage of the halt of an address and the move before or after it. The later one
// has the fuller reason.
func joined(spans []Span) (out []Span) {
	for _, s := range spans {
		n := len(out) - 1
		if n > 0 && out[n].State == cluster.SpanServing && out[n].From.Equal(s.From) { // it arrived, and never served
			n--
		}
		if n >= 0 && cluster.SameOutage(out[n], s) {
			s.From, out = out[n].From, out[:n]
		}
		out = append(out, s)
	}
	return out
}
