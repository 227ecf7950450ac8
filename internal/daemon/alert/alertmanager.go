package alert

import (
	"context"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Alertmanager forgets an alert that is not repeated, and all of them when it restarts.
const (
	repeatPause = time.Minute
	lifetime    = 5 * time.Minute
)

// postableAlert is what Alertmanager's API takes. The labels are its identity.
type postableAlert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
	EndsAt      time.Time         `json:"endsAt"`
}

// postAlerts hands a message to Alertmanager.
func postAlerts(ctx context.Context, address string, params settings.Values, m message) error {
	var alerts []postableAlert
	for _, part := range m.parts() {
		alerts = append(alerts, postableAlerts(part)...)
	}
	if alerts == nil {
		return nil
	}
	const path = "/api/v2/alerts"
	return post(ctx, strings.TrimSuffix(strings.TrimSuffix(address, "/"), path)+path, params, m.ID, alerts)
}

// postableAlerts translates one notice. A trouble fires until it is resolved, and a service until its
// next message. What merely happened has a label of its own, and ends with its lifetime.
func postableAlerts(m message) (alerts []postableAlert) {
	firing := newPostableAlert(m, m.Time, time.Now().Add(lifetime))
	switch m.Kind {
	case cluster.NoticeTrouble:
		return []postableAlert{firing}
	case cluster.NoticeResolved:
		return []postableAlert{newPostableAlert(m, m.Since, m.Time)}
	case cluster.NoticeService:
		if endsReplaced(&m.Notice) {
			former := m
			former.Severity, former.SeenFrom = m.Replaces.Severity, m.Replaces.SeenFrom
			alerts = append(alerts, newPostableAlert(former, m.Replaces.Time, m.Time))
		}
		if isOpen(&m.Notice) {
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
	if m.SeenFrom != "" {
		a.Labels["seen_from"] = m.SeenFrom
	}
	return a
}
