package history

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestANewPrimaryReportsItsHaltLate(t *testing.T) {
	at := func(ms int64) time.Time { return time.UnixMilli(100_000 + ms) }
	failover := []cluster.Span{
		{From: at(0), State: cluster.SpanServing},
		{From: at(1000), State: cluster.SpanUnplanned},
		{From: at(7000), State: cluster.SpanServing},
		{From: at(7100), State: cluster.SpanServing, Copies: []string{"b"}},
	}
	for reported, began := range map[int64]int64{7600: 7000, 9500: 9500, 6000: 6000} {
		got := sincePromotion(cluster.Span{From: at(reported), State: cluster.SpanUnplanned}, failover)
		if !got.From.Equal(at(began)) || got.Uncertain != at(reported).Sub(at(began)) {
			t.Errorf("a halt that is reported at %d ms is %+v, want it from %d ms", reported, got, began)
		}
	}
}
