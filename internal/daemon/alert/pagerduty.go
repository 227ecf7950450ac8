package alert

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// postPagerDuty sends a message to the Events API v2. A problem's resolution has the key of
// its trigger, and a repeated message has the key that it had before.
func postPagerDuty(ctx context.Context, address string, params settings.Values, m message) error {
	for _, event := range pagerDutyEvents(m) {
		event["routing_key"] = params["routing_key"]
		if err := post(ctx, address, params, m.ID, event); err != nil {
			return err
		}
	}
	return nil
}

func pagerDutyEvents(m message) (events []object) {
	switch m.Kind {
	case cluster.NoticeResolved:
		return []object{resolveEvent(m.Trouble)}
	case cluster.NoticeService:
		// PagerDuty pages nobody for a trigger of an open alert, so a new state first resolves it.
		if endsReplaced(&m.Notice) {
			events = append(events, resolveEvent(serviceKey(m, m.Replaces.SeenFrom)))
		}
		if opensAlert(&m.Notice) {
			events = append(events, triggerEvent(serviceKey(m, m.SeenFrom), m))
		}
		return events
	}
	return []object{triggerEvent(cmp.Or(m.Trouble, m.ID), m)}
}

// serviceKey is the same for all messages of a service, unless a node without quorum sends them.
func serviceKey(m message, seenFrom string) string {
	sum := sha256.Sum256(fmt.Appendln(nil, m.Cluster, m.Kind, m.Object, seenFrom))
	return fmt.Sprintf("%x", sum[:12])
}

func resolveEvent(key string) object { return object{"event_action": "resolve", "dedup_key": key} }

func triggerEvent(key string, m message) object {
	const maxSummary = 1024
	return object{"event_action": "trigger", "dedup_key": key, "payload": object{
		"summary":  strings.ToValidUTF8(m.Text[:min(len(m.Text), maxSummary)], ""),
		"severity": strings.Replace(cmp.Or(m.Severity, "info"), "error", "critical", 1),
		"source":   cmp.Or(m.Node, m.SeenFrom, m.Cluster), "timestamp": m.Time,
		"component": m.Object, "group": m.Cluster, "class": m.Code,
		"custom_details": object{"summary": m.Summary, "hint": m.Hint, "runbook": m.runbook(), "service": m.Service, "state": m.State, "sites": m.Labels.Sites},
	}}
}
