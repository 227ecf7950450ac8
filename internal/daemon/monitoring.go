package daemon

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/api/forecast"
	"linuxha/internal/api/metrics"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/daemon/alert"
)

// ServeMetrics answers a scrape.
func (d *Daemon) ServeMetrics(w http.ResponseWriter, r *http.Request) { d.metrics.ServeHTTP(w, r) }

// Forecaster works out readiness.
func (d *Daemon) Forecaster() *forecast.Forecaster { return d.forecaster }

// Vitals are the metrics of this daemon itself.
func (d *Daemon) Vitals() metrics.Vitals {
	identity := d.credentials.identity
	v := metrics.Vitals{
		Version:      d.options.Version,
		Certificates: map[string]time.Time{"node": identity.Certificate().Leaf.NotAfter, "authority": d.credentials.authority.Load().Certificate.NotAfter},
		Delays:       map[string]time.Duration{"sync": d.measures.sync.get(), "loop": d.measures.loop.get(), "heartbeat": d.measures.beat.get()},
	}
	if own, _ := d.ownCertificate.load(d.root, d.log); own != nil {
		v.Certificates["api"] = own.Leaf.NotAfter
	}
	return v
}

// TestAlert sends a message from this node to one destination.
func (d *Daemon) TestAlert(ctx context.Context, to cluster.Destination) error {
	return d.alerts().Test(ctx, to)
}

func (d *Daemon) alerts() *alert.Dispatcher {
	return &alert.Dispatcher{Node: alertingNode{d}, Log: d.log, Tools: d.root.tools(), ReadFile: plugin.ReadSecret, Notes: alertNotes(d.root.alertNotes())}
}

// alertingNode shows the alerts the same findings as the status.
type alertingNode struct{ *Daemon }

func (n alertingNode) State() (*cluster.State, *event.Local) {
	state, local := n.Daemon.State()
	return n.withOwnFindings(state, local), local
}

// alertNotes is the path of the file with the alerts that cannot be committed.
type alertNotes string

func (path alertNotes) Load() (open map[string]*cluster.Notice, err error) {
	if err = readJSON(string(path), &open); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return open, err
}

func (path alertNotes) Save(open map[string]*cluster.Notice) error {
	return writeJSON(string(path), open, 0o600)
}

// sendAlerts begins to send alerts and returns what ends it. It outlasts the runs of the
// daemon: who has told of a lost quorum and then joins afresh still tells that it is back.
func (d *Daemon) sendAlerts() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		d.alerts().Run(ctx)
	}()
	return func() {
		cancel()
		<-done
	}
}
