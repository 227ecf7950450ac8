package observer

import (
	"cmp"
	"context"
	"encoding/json"
	"net"
	"net/http"
	"sync"
	"time"

	"linuxha/internal/testbed/judge"
)

// PagerPort is where the client's host receives messages.
const PagerPort = "9093"

const pagerAddress = "10.77.1.254:" + PagerPort

// AlertBlocks must be in the cluster's configuration. The webhook shows what each message says, and
// Alertmanager's API whether it would ring.
const AlertBlocks = `
alert "messages" {
  agent      = "ha:webhook"
  recipients = ["http://` + pagerAddress + `/webhook"]
  select     = ["services"]
}
alert "pager" {
  agent      = "ha:alertmanager"
  recipients = ["http://` + pagerAddress + `"]
  select     = ["services"]
}
`

// webhookBody has the documented fields of a message.
type webhookBody struct {
	ID          string        `json:"id"`
	Time        time.Time     `json:"time"`
	Kind        string        `json:"kind"`
	Service     string        `json:"service"`
	State       judge.State   `json:"state"`
	NeedsAction bool          `json:"needs_action"`
	SeenFrom    string        `json:"seen_from"`
	Summary     string        `json:"summary"`
	Hint        string        `json:"hint"`
	Messages    []webhookBody `json:"messages"` // of a digest
}

type postedAlert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	EndsAt      time.Time         `json:"endsAt"`
}

func (o *Observer) startPager(ctx context.Context, running *sync.WaitGroup) error {
	var listener net.Listener
	var err error
	failure := o.inClientNetwork(func() { listener, err = net.Listen("tcp4", pagerAddress) })
	if err := cmp.Or(failure, err); err != nil {
		return err
	}
	routes := http.NewServeMux()
	routes.HandleFunc("POST /webhook", receiver(o.noteMessage))
	routes.HandleFunc("POST /api/v2/alerts", receiver(o.noteAlerts))
	server := &http.Server{Handler: routes}
	context.AfterFunc(ctx, func() { server.Close() })
	running.Go(func() { _ = server.Serve(listener) }) // it ends with an error at Close
	return nil
}

func receiver[Body any](take func(Body)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var body Body
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		take(body)
	}
}

func (o *Observer) noteMessage(m webhookBody) {
	for _, part := range m.Messages {
		o.noteMessage(part)
	}
	if m.Kind != "service" {
		return
	}
	o.note(func(arrived *judge.Record) {
		arrived.Messages = append(arrived.Messages, judge.Message{
			At: o.Now(), Since: m.Time.Sub(o.origin), ID: m.ID, Service: m.Service, State: m.State,
			NeedsAction: m.NeedsAction, SeenFrom: m.SeenFrom, Summary: m.Summary, Hint: m.Hint,
		})
	})
}

func (o *Observer) noteAlerts(alerts []postedAlert) {
	o.note(func(arrived *judge.Record) {
		for _, a := range alerts {
			arrived.Alerts = append(arrived.Alerts, judge.Alert{
				At: o.Now(), Ends: a.EndsAt.Sub(o.origin), Labels: a.Labels,
				Service: a.Labels["object"], State: judge.State(a.Annotations["state"]),
			})
		}
	})
}
