package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history/timeline"
	"linuxha/internal/cluster/report"
)

func (s *scrape) readiness(r report.Report) {
	var (
		ready     = s.gauge("ha_service_ready", "Whether a service comes back by itself after any single failure; absent unless it serves, is managed, and this node has quorum.", "service")
		outage    = s.gauge("ha_service_expected_outage_seconds", "The longest outage of a service that is ready, after a single failure.", "service")
		fenceable = s.gauge("ha_node_fenceable", "Whether the others could fence a node.", "node")
		proven    = s.gauge("ha_fence_proven_timestamp_seconds", "When a node was last fenced by its device with the current settings; 0: never.", "node")
	)
	for _, x := range r.Services {
		if foreseen := x.Ready || x.Worst != nil || x.Problem != ""; foreseen && x.State == report.Serving {
			ready(truth(x.Ready), x.ID)
		}
		if x.Ready && x.Worst != nil {
			outage(x.Worst.Outage.Seconds(), x.ID)
		}
	}
	for _, p := range r.Fencing {
		fenceable(truth(p.Works), p.Node)
		proven(float64(max(0, p.Proven.Unix())), p.Node)
	}
}

func (s *scrape) availability() {
	var (
		// It is no counter: an outage that is open when it is scraped may turn out to be of the other kind.
		away       = s.gauge("ha_service_away_seconds", "For how long a service was down since it first served: planned, or unplanned.", "service", "kind")
		outages    = s.family(prometheus.CounterValue, "ha_service_outages_total", "How often a service was down: planned, or unplanned.", "service", "kind")
		unobserved = s.gauge("ha_service_unobserved_seconds", "For how long a service may have been down while there was no quorum to record that.", "service")
		uncertain  = s.gauge("ha_service_away_uncertain_seconds", "How much of the downtime may have been served.", "service")
		drilled    = s.gauge("ha_drill_timestamp_seconds", "When the last drill of a service ended: passed, or failed.", "service", "result")
	)
	for _, a := range timeline.Availabilities(s.state, time.Time{}, s.status.Time, s.status.AsOf) {
		unobserved(a.Unobserved.Seconds(), a.Service)
		uncertain(a.Uncertain.Seconds(), a.Service)
		for kind, down := range map[string]cluster.Downtime{cluster.SpanPlanned: a.Planned, cluster.SpanUnplanned: a.Unplanned} {
			away(down.Total.Seconds(), a.Service, kind)
			outages(float64(down.Count), a.Service, kind)
		}
		if d := a.LastDrill; d != nil {
			drilled(float64(d.Ended.Unix()), a.Service, string(d.Result))
		}
	}
}
