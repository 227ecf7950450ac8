package metrics

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"linuxha/internal/cluster"
)

// totals count what has happened. The state keeps only the newest events and fencings, so
// each scrape adds those that are new to it. What the first one finds is not counted: after
// a daemon's restart Prometheus would take old fencings for new ones.
type totals struct {
	mu        sync.Mutex
	nextEvent uint64          // 0 before the first scrape of a state
	ended     map[uint64]bool // fencings

	events, fencings *prometheus.CounterVec
	stages           *prometheus.HistogramVec
}

func newTotals() *totals {
	t := &totals{
		events:   prometheus.NewCounterVec(prometheus.CounterOpts{Name: "ha_events_total", Help: "Events of the cluster."}, []string{"level"}),
		fencings: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "ha_fencings_total", Help: "Fencings of a node that have ended: ok, failed or confirmed."}, []string{"node", "result"}),
		stages: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "ha_failover_duration_seconds", Help: "How long the stages of failovers took: detect, elect, fence, decide, start, announce.",
			Buckets: []float64{.001, .01, .03, .1, .3, 1, 3, 10, 30, 100, 300},
		}, []string{"stage"}),
	}
	// A series that appears with its first count shows no increase, so all begin at 0.
	for _, level := range []string{"info", "warning", "error"} {
		t.events.WithLabelValues(level)
	}
	for _, stage := range []string{"detect", "elect", "fence", "decide", "start", "announce"} {
		t.stages.WithLabelValues(stage)
	}
	return t
}

func (t *totals) collect(s *cluster.State, out chan<- prometheus.Metric) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range s.Members {
		for _, result := range []cluster.FencingResult{cluster.FencingOK, cluster.FencingFailed, cluster.FencingConfirmed} {
			t.fencings.WithLabelValues(m.Name, string(result))
		}
	}
	if s.NextEvent > t.nextEvent {
		t.count(s)
	}
	t.events.Collect(out)
	t.fencings.Collect(out)
	t.stages.Collect(out)
}

func (t *totals) count(s *cluster.State) {
	first, ended := t.nextEvent == 0, map[uint64]bool{}
	for _, e := range s.Events {
		if first || e.Number < t.nextEvent {
			continue
		}
		t.events.WithLabelValues(e.Severity).Inc()
		if e.Stage != "" && e.Took > 0 {
			t.stages.WithLabelValues(e.Stage).Observe(e.Took.Seconds())
		}
	}
	for _, f := range s.Fencings {
		ended[f.ID] = !f.Open()
		if !first && !f.Open() && !t.ended[f.ID] && f.Action != cluster.FenceOn && f.Result != cluster.FencingAbandoned {
			t.fencings.WithLabelValues(f.Target.Node, string(f.Result)).Inc()
		}
	}
	t.nextEvent, t.ended = s.NextEvent, ended
}
