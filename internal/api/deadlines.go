package api

import (
	"fmt"
	"time"

	"linuxha/internal/cluster"
)

// deadlineWarnings tell what will change by itself, and of bans, which are soon forgotten.
func deadlineWarnings(v *Status) (out []Warning) {
	when := func(until time.Time) string {
		if left := until.Sub(v.Time).Round(time.Second); left > 0 {
			return "in " + left.String()
		}
		return "as soon as a leader can do it"
	}
	if t := v.Trial; t != nil {
		out = append(out, Warning{
			Code: "unconfirmed", Severity: "warning", Text: fmt.Sprintf("the configuration that %s has applied is taken back %s", t.By, when(t.Until)),
			Hint: "to keep it: ha config confirm; to take it back now: ha config rollback",
		})
	}
	for _, h := range v.Holds {
		w := Warning{Code: "deadline", Object: h.Resource + h.Node, Severity: "warning", Text: h.Hold.String() + " ends " + when(h.Until), Hint: "to end it now: " + h.Undo()}
		if h.Kind == cluster.HoldBan {
			w.Code, w.Object = "ban", h.Resource
		}
		if h.Until.IsZero() {
			w.Text = h.Resource + " is banned from " + h.Node
		}
		if h.Kind == cluster.HoldBan || !h.Until.IsZero() {
			out = append(out, w)
		}
	}
	return out
}
