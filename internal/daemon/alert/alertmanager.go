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

// postAlerts hands a message to Alertmanager. A trouble fires until it is resolved; what
// merely happened has a label of its own and ends with its lifetime.
func postAlerts(ctx context.Context, address string, params settings.Values, m message) error {
	type alert struct {
		Labels      map[string]string `json:"labels"`
		Annotations map[string]string `json:"annotations"`
		StartsAt    time.Time         `json:"startsAt"`
		EndsAt      time.Time         `json:"endsAt"`
	}
	var alerts []alert
	for _, p := range m.parts() {
		a := alert{
			Labels: map[string]string{
				"alertname": "ha-" + p.Code, "cluster": p.Cluster, "object": p.Object, "node": p.Node,
				"severity": strings.Replace(p.Severity, "error", "critical", 1),
			},
			Annotations: map[string]string{"summary": p.Summary, "description": p.Hint},
			StartsAt:    p.Time, EndsAt: time.Now().Add(lifetime),
		}
		switch p.Kind {
		case cluster.NoticeTrouble:
		case cluster.NoticeResolved:
			a.StartsAt, a.EndsAt = p.Since, p.Time
		default:
			a.Labels["id"] = p.ID
		}
		if a.StartsAt.After(a.EndsAt) { // by the clocks of two leaders
			a.StartsAt = a.EndsAt
		}
		alerts = append(alerts, a)
	}
	const path = "/api/v2/alerts"
	return post(ctx, strings.TrimSuffix(strings.TrimSuffix(address, "/"), path)+path, params, m.ID, alerts)
}
