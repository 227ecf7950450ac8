package timeline

import (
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
