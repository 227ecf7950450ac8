package alert

import (
	"context"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Alertmanager reports an alert as resolved when its lifetime is over. A repetition never shortens that time.
const (
	// openLifetime lets an open alert outlast a night in which all hosts are dead.
	openLifetime = 24 * time.Hour
	// shortLifetime is for what merely happened, and for an alert that may have ended without the sender's knowledge.
	shortLifetime = 5 * time.Minute
)

// postableAlert is what Alertmanager's API takes. The labels are its identity.
type postableAlert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
	EndsAt      time.Time         `json:"endsAt"`
}

// postAlerts hands a message to Alertmanager.
func postAlerts(ctx context.Context, address string, params settings.Values, m message, isQuorate bool) error {
	var alerts []postableAlert
	for _, part := range m.parts() {
		alerts = append(alerts, postableAlerts(part, time.Now().Add(lifetime(part, isQuorate)))...)
	}
	if alerts == nil {
		return nil
	}
	const path = "/api/v2/alerts"
	return post(ctx, strings.TrimSuffix(strings.TrimSuffix(address, "/"), path)+path, params, m.ID, alerts)
}

func lifetime(m message, isQuorate bool) time.Duration {
	lasts := m.Kind == cluster.NoticeTrouble || m.Kind == cluster.NoticeService
	isFirstHand := isQuorate || m.SeenFrom != ""
	if lasts && isFirstHand {
		return openLifetime
	}
	return shortLifetime
}

// postableAlerts translates one notice. A trouble fires until it is resolved, and a service until its
// next message. What merely happened has a label of its own, and ends with its lifetime.
func postableAlerts(m message, expires time.Time) (alerts []postableAlert) {
	firing := newPostableAlert(m, m.Time, expires)
	switch m.Kind {
	case cluster.NoticeTrouble:
		return []postableAlert{firing}
	case cluster.NoticeResolved:
		return []postableAlert{newPostableAlert(m, m.Since, m.Time)}
	case cluster.NoticeService:
		if endsReplaced(&m.Notice) {
			former := m
			former.Severity, former.SeenFrom, former.Labels = m.Replaces.Severity, m.Replaces.SeenFrom, m.Replaces.Labels
			alerts = append(alerts, newPostableAlert(former, m.Replaces.Time, m.Time))
		}
		if opensAlert(&m.Notice) {
			alerts = append(alerts, firing)
		}
		return alerts
	}
	firing.Labels["id"] = m.ID
	return []postableAlert{firing}
}

func newPostableAlert(m message, starts, ends time.Time) postableAlert {
	if starts.After(ends) { // by the clocks of two leaders
		starts = ends
	}
	a := postableAlert{
		Labels: map[string]string{
			"alertname": "ha-" + m.Code, "cluster": m.Cluster, "object": m.Object, "node": m.Node,
			"severity": strings.Replace(m.Severity, "error", "critical", 1),
		},
		Annotations: map[string]string{"summary": m.Summary, "description": m.Hint, "runbook": m.runbook(), "service": m.Service, "state": m.State},
		StartsAt:    starts, EndsAt: ends,
	}
	for name, value := range map[string]string{"seen_from": m.SeenFrom, "state": m.Labels.State, "sites": m.Labels.Sites} {
		if value != "" {
			a.Labels[name] = value
		}
	}
	return a
}
