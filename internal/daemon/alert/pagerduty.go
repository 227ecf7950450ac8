package alert

import (
	"cmp"
	"context"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// postPagerDuty sends one event to the Events API v2. A problem's resolution has the key of
// its trigger, and a repeated message has the key that it had before.
func postPagerDuty(ctx context.Context, address string, params settings.Values, m message) error {
	event := object{"routing_key": params["routing_key"], "event_action": "resolve", "dedup_key": m.Trouble}
	if m.Kind != cluster.NoticeResolved {
		const maxSummary = 1024
		event["event_action"], event["dedup_key"] = "trigger", m.ID
		event["payload"] = object{
			"summary":  strings.ToValidUTF8(m.Text[:min(len(m.Text), maxSummary)], ""),
			"severity": strings.Replace(cmp.Or(m.Severity, "info"), "error", "critical", 1),
			"source":   cmp.Or(m.Node, m.Cluster), "timestamp": m.Time,
			"component": m.Object, "group": m.Cluster, "class": m.Code,
			"custom_details": object{"summary": m.Summary, "hint": m.Hint},
		}
	}
	return post(ctx, address, params, m.ID, event)
}
