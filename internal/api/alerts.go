package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/view/status"
)

// Monitored is what the server needs of the daemon for metrics and alerts.
type Monitored interface {
	// ServeMetrics answers a scrape.
	ServeMetrics(http.ResponseWriter, *http.Request)
	// Forecaster works out readiness, for the API and the metrics alike.
	Forecaster() *forecast.Forecaster
	// TestAlert sends a message from this node to one destination.
	TestAlert(context.Context, cluster.Destination) error
}

func (s *server) metrics(w http.ResponseWriter, r *http.Request) { s.ServeMetrics(w, r) }

func (s *server) alerts(w http.ResponseWriter, _ *http.Request) {
	state, _ := s.State()
	answer(w, http.StatusOK, client.Alerts{
		Recipients: status.Recipients(state, time.Now()), Troubles: append([]*cluster.Notice{}, state.Outbox.Open...), Services: state.Outbox.Services,
	})
}

func (s *server) testAlert(w http.ResponseWriter, r *http.Request) {
	state, _ := s.State()
	all, id := status.Recipients(state, time.Now()), r.FormValue("id")
	i := slices.IndexFunc(all, func(r client.AlertRecipient) bool { return r.ID == id })
	if i < 0 {
		refuse(w, &client.Refusal{Kind: cluster.RefusedNotFound, Text: fmt.Sprintf("there is no recipient %q; see: ha alert list", id)})
		return
	}
	all[i].Error = ""
	if err := s.TestAlert(r.Context(), state.Config.Destinations()[i]); err != nil {
		all[i].Error = err.Error()
	}
	answer(w, http.StatusOK, all[i])
}
