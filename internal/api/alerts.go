package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/forecast"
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

// AlertRecipients describes the destinations of s, in their order.
func AlertRecipients(s *cluster.State, now time.Time) []AlertRecipient {
	out := []AlertRecipient{}
	for _, d := range s.Config.Destinations() {
		delivery := s.Outbox.Delivery(d.ID)
		out = append(out, AlertRecipient{
			ID: d.ID, Alert: d.Alert.ID, Agent: d.Alert.Path, Recipient: d.Alert.Shown(d.Recipient.Value), Select: d.Alert.Topics(),
			Enabled: s.Config.At(now).Alert(d).Enabled, Waiting: len(s.Outbox.Waiting(d)), Dropped: delivery.Dropped, Sent: delivery.Sent, Error: delivery.Error,
		})
	}
	return out
}

// AlertFails is the code of the warning of a recipient that is not reached.
const AlertFails = "alert-fails"

// alertWarnings keep people from taking silence for good news.
func alertWarnings(s *cluster.State) (out []Warning) {
	if len(s.Config.Alerts) > 0 && !s.Alerting() {
		return []Warning{{Code: "alerts-wait", Severity: "warning", Text: "no alert will be sent before every node runs a version of ha that knows alerts", Hint: "upgrade the others"}}
	}
	for _, d := range s.Config.Destinations() {
		if why := s.Outbox.Delivery(d.ID).Error; why != "" {
			out = append(out, Warning{
				Code: AlertFails, Object: d.ID, Severity: "warning", Text: fmt.Sprintf("alert %s is not delivered: %s", d.ID, why),
				Hint: "mend that, then: ha alert test " + d.Alert.ID,
			})
		}
	}
	return out
}

func (s *server) metrics(w http.ResponseWriter, r *http.Request) { s.ServeMetrics(w, r) }

func (s *server) alerts(w http.ResponseWriter, _ *http.Request) {
	state, _ := s.State()
	answer(w, http.StatusOK, Alerts{Recipients: AlertRecipients(state, time.Now()), Troubles: append([]*cluster.Notice{}, state.Outbox.Open...)})
}

func (s *server) testAlert(w http.ResponseWriter, r *http.Request) {
	state, _ := s.State()
	all, id := AlertRecipients(state, time.Now()), r.FormValue("id")
	i := slices.IndexFunc(all, func(r AlertRecipient) bool { return r.ID == id })
	if i < 0 {
		refuse(w, &Refusal{Kind: cluster.RefusedNotFound, Text: fmt.Sprintf("there is no recipient %q; see: ha alert list", id)})
		return
	}
	all[i].Error = ""
	if err := s.TestAlert(r.Context(), state.Config.Destinations()[i]); err != nil {
		all[i].Error = err.Error()
	}
	answer(w, http.StatusOK, all[i])
}
