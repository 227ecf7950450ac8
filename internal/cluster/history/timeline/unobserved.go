package timeline

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// Unobserved is the state of a span in which an outage may be missing, as without quorum or without a gateway.
const Unobserved = "unobserved"

const noQuorum = "there was no quorum"

// reportTime is how long after a gap the holder of an address may take to report.
const reportTime = 2 * time.Second

// rangedRecord is observed, with the range of each outage.
func rangedRecord(s *cluster.State, r *cluster.Record, asOf time.Time) *cluster.Record {
	return ranged(func(b bound) *cluster.Record { return observed(s, r, asOf, b) })
}

// observed returns the record of a service with its halts and its holders' statements, and the times without
// quorum marked. asOf is since when the answering node has had none, or zero.
func observed(s *cluster.State, r *cluster.Record, asOf time.Time, b bound) *cluster.Record {
	v := s.Agreed().ServiceOf(r.Name)
	if v == nil || len(r.Spans) == 0 {
		return r
	}
	out := *withHalts(r, s.Chronicle.HaltsOf(v))
	if db := s.DatabaseBehind(v); db != nil {
		out = *withHalts(&out, s.Chronicle.HaltsOf(db))
	}
	if !v.Promotable && s.Chronicle.HaltsOf(v) != nil {
		out.Spans = joined(out.Spans)
	}
	statements := statementsOn(s, v, "")
	out.Spans = withService(out.Spans, statements, b)
	for _, x := range doubtsAbout(s, v) {
		if x.Serves {
			out.Spans = withOutliving(out.Spans, x, b)
		}
	}
	out = *withFailures(&out, statements, b)
	if b == most && isBehindBalancer(s, v) {
		out.Spans = withBalancerDelay(out.Spans)
	}
	if s.HasHiddenOutages(v) {
		for _, g := range unstatedGaps(s, v) {
			// The log learns of the new holder of an address only after the gap, so its outage proves nothing.
			out.Spans = mark(out.Spans, g, noQuorum, v.VRRP)
		}
	}
	for _, x := range doubtsAbout(s, v) {
		// A holder's own doubts concern the resource at which the clients arrive.
		if !x.Serves && cluster.NamedServiceOf(s, v.ID).Front() == v {
			out.Spans = mark(out.Spans, periodOf(x, most), x.Why, false)
		}
	}
	if !asOf.IsZero() {
		out.Spans = mark(out.Spans, cluster.Gap{From: asOf}, noQuorum, v.Stateless)
	}
	return &out
}

// withOutliving makes the part of an outage unobserved in which the lost node may still have served.
func withOutliving(spans []Span, x cluster.Statement, b bound) []Span {
	i := spanAt(spans, x.From)
	if spans[i].State != cluster.SpanUnplanned || spans[i].Cause == "" {
		return spans
	}
	end := x.To
	if b == least {
		end = x.Latest
	}
	spans = slices.Clone(spans)
	spans[i].Uncertain = 0 // That was the doubt about its beginning.
	return mark(spans, cluster.Gap{From: spans[i].From, To: end}, x.Why, true)
}

// doubtsAbout returns the statements that leave open whether the clients of a resource's service were served.
func doubtsAbout(s *cluster.State, v *cluster.Service) (doubts []cluster.Statement) {
	n := cluster.NamedServiceOf(s, v.ID)
	if n == nil {
		return nil
	}
	for _, entry := range n.Resources() {
		for _, x := range inEffect(&s.Chronicle, entry) {
			if x.InDoubt {
				doubts = append(doubts, x)
			}
		}
	}
	return doubts
}

// withDoubts adds the times in which a holder may have failed its clients to the ended outages of a record. Each
// is an upper limit, or the uncertain beginning of the outage that follows it.
func withDoubts(ended []EndedOutage, r *cluster.Record) []EndedOutage {
	for i, s := range r.Spans[:len(r.Spans)-1] {
		if s.State != Unobserved || s.Why == noQuorum {
			continue
		}
		next := r.Spans[i+1]
		took := next.From.Sub(s.From)
		if !next.Away() {
			ended = append(ended, EndedOutage{Outage{Service: r.Name, Began: s.From, Took: took, Uncertain: took, Why: s.Why}})
		} else if j := slices.IndexFunc(ended, func(o EndedOutage) bool { return o.Began.Equal(next.From) }); j >= 0 {
			o := &ended[j]
			o.Began, o.Took, o.Uncertain = s.From, o.Took+took, o.Uncertain+took
		}
	}
	return ended
}

// mark makes the serving time within a gap unobserved, and with outages those too. A gap without an end is open.
func mark(spans []Span, g cluster.Gap, why string, outages bool) (out []Span) {
	add := func(s Span) {
		if n := len(out); n == 0 || s.State != Unobserved || out[n-1].State != Unobserved {
			out = append(out, s)
		}
	}
	for i, s := range spans {
		last := i+1 == len(spans)
		within := (g.To.IsZero() || s.From.Before(g.To)) && (last || spans[i+1].From.After(g.From))
		if !within || s.State != cluster.SpanServing && !(outages && s.State == cluster.SpanUnplanned) {
			add(s)
			continue
		}
		if s.From.Before(g.From) {
			add(s)
		}
		add(Span{From: cluster.Later(s.From, g.From), State: Unobserved, Why: why})
		end := g.To
		if s.Away() {
			end = end.Add(reportTime)
		}
		if !g.To.IsZero() && (last || spans[i+1].From.After(end)) {
			s.From = g.To
			add(s)
		}
	}
	return out
}

// includeGaps makes an upper limit of an outage that touches a time without quorum. The log learns of
// what happened in that time only at its end.
func (o *EndedOutage) includeGaps(gaps []cluster.Gap) {
	ended := o.Ended()
	for _, g := range slices.Backward(gaps) {
		if ended.Before(g.From) || o.Began.After(g.To.Add(reportTime)) {
			continue
		}
		if g.From.Before(o.Began) {
			o.Began, o.Why = g.From, "the cluster had no quorum"
		}
		if ended.Before(g.To) {
			ended = g.To
		}
		o.Took = ended.Sub(o.Began)
		o.Uncertain = o.Took
	}
}
