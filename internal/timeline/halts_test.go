package timeline

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestHaltsAreOutages(t *testing.T) {
	record := func(states map[int]string) *cluster.Record {
		r := &cluster.Record{Since: second(0)}
		for n := range 100 {
			if states[n] != "" {
				r.Spans = append(r.Spans, Span{From: second(n), State: states[n]})
			}
		}
		return r
	}
	const up, planned, unplanned = cluster.SpanServing, cluster.SpanPlanned, cluster.SpanUnplanned
	// A replica stops within the first halt, and the second one ends within a switchover.
	service := record(map[int]string{0: up, 12: up, 35: planned, 40: up})
	halts := record(map[int]string{10: unplanned, 20: up, 30: unplanned, 37: up, 90: unplanned})
	a := availability(withHalts(service, halts), nil, second(0), second(100))
	if want := (cluster.Downtime{Count: 3, Total: 25 * time.Second, Longest: 10 * time.Second}); a.Unplanned != want || a.Planned.Count != 1 || a.Ratio != 0.7 {
		t.Errorf("%+v", a)
	}
}

func TestAPlannedHaltBecomesUnplanned(t *testing.T) {
	span := func(from int64, state string) Span { return Span{From: time.Unix(from, 0), State: state} }
	service := &cluster.Record{Spans: []Span{span(1, cluster.SpanServing)}}
	halts := &cluster.Record{Spans: []Span{span(2, cluster.SpanPlanned), span(3, cluster.SpanUnplanned), span(4, cluster.SpanServing)}}
	got, want := withHalts(service, halts).Spans, slices.Concat(service.Spans, halts.Spans)
	if !slices.EqualFunc(got, want, func(a, b Span) bool { return a.State == b.State && a.From.Equal(b.From) }) {
		t.Errorf("the spans are %v, want %v", got, want)
	}
}
