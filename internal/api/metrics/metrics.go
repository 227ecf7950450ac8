// Package metrics shows the cluster to Prometheus. Every node exports all of it, from its
// own copy of the state, so that nothing is missing when there is no quorum.
package metrics

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"linuxha/client"
	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
	"linuxha/internal/view/redact"
	"linuxha/internal/view/status"
)

// Source is what metrics need of the daemon.
type Source interface {
	View() *status.View
	Warnings() []client.Warning
	Vitals() Vitals
	Forecaster() *forecast.Forecaster
	AgentMetadata(cluster.Agent) *cluster.AgentMetadata // nil if it is not known
}

// Vitals are what a daemon knows of itself.
type Vitals struct {
	Version      string
	Certificates map[string]time.Time     // when they expire: node, authority, api
	Delays       map[string]time.Duration // the longest of late: sync, loop, heartbeat
}

// Down is all that can be said of a daemon that does not answer.
const Down = "# HELP ha_up " + upHelp + "\n# TYPE ha_up gauge\nha_up 0\n"

const upHelp = "Whether the daemon answers."

// Handler answers scrapes.
func Handler(source Source) http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(&collector{source, newTotals()}, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{MaxRequestsInFlight: 8})
}

type collector struct {
	source Source
	totals *totals
}

// Describe says nothing beforehand: each metric is declared where it gets its values.
func (*collector) Describe(chan<- *prometheus.Desc) {}

func (c *collector) Collect(out chan<- prometheus.Metric) {
	view := c.source.View()
	state, local := view.State, view.Local
	judged := health.Of(view, c.source.Warnings())
	status := judged.Status()
	s := &scrape{out: out, state: state, local: local, status: status, view: view, options: state.Config.At(status.Time), metadata: c.source.AgentMetadata}
	s.daemon(c.source.Vitals())
	s.cluster()
	s.tiebreaker()
	s.health()
	s.services()
	s.nodes()
	s.resources()
	s.site()
	s.databases()
	s.volumes()
	s.operations()
	s.alerts()
	s.readiness(judged.Readiness(c.source.Forecaster().Current(context.Background(), false).Report))
	s.availability()
	s.exporter()
	c.totals.collect(state, out)
}

// scrape is one look at the cluster.
type scrape struct {
	out      chan<- prometheus.Metric
	state    *cluster.State
	local    *event.Local
	status   *client.Status
	view     *status.View
	options  *cluster.Evaluation
	metadata redact.Metadata
}

// family declares a metric and returns what adds a sample to it. Of samples with the same
// labels the first counts: a second one would spoil the whole scrape.
func (s *scrape) family(kind prometheus.ValueType, name, help string, labels ...string) func(float64, ...string) {
	desc, seen := prometheus.NewDesc(name, help, labels, nil), map[string]bool{}
	return func(value float64, labels ...string) {
		for i := range labels {
			labels[i] = strings.ToValidUTF8(labels[i], "?")
		}
		if key := strings.Join(labels, "\xff"); !seen[key] {
			seen[key] = true
			s.out <- prometheus.MustNewConstMetric(desc, kind, value, labels...)
		}
	}
}

func (s *scrape) gauge(name, help string, labels ...string) func(float64, ...string) {
	return s.family(prometheus.GaugeValue, name, help, labels...)
}

func truth(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
