package conformance

import (
	"fmt"
	"strings"
)

// Outcome sums up the life of an agent.
type Outcome string

const (
	Full    Outcome = "full"
	Partial Outcome = "partial" // by a known fault of the agent
	Failed  Outcome = "failed"
	Skipped Outcome = "skipped"
)

// Result is what became of one agent.
type Result struct {
	Agent   string   `json:"agent"`
	Outcome Outcome  `json:"outcome"`
	Passed  []string `json:"passed,omitempty"` // steps
	Reason  string   `json:"reason,omitempty"` // why it failed or was skipped
	Note    string   `json:"note,omitempty"`
}

// Table writes results as Markdown: a row for each agent that was played, and one for each reason not to.
func Table(results []Result) string {
	var played strings.Builder
	var reasons []string
	count, skipped := map[Outcome]int{}, map[string][]string{}
	for _, r := range results {
		count[r.Outcome]++
		name := strings.TrimPrefix(r.Agent, "ocf:")
		if r.Outcome != Skipped {
			note := r.Note
			if r.Outcome == Failed {
				note = "**fails** at " + strings.ReplaceAll(r.Reason, "|", `\|`)
			}
			fmt.Fprintf(&played, "| %s | %s | %s |\n", name, strings.Join(r.Passed, ", "), note)
			continue
		}
		if skipped[r.Reason] == nil {
			reasons = append(reasons, r.Reason)
		}
		skipped[r.Reason] = append(skipped[r.Reason], strings.TrimPrefix(name, "heartbeat:"))
	}
	text := fmt.Sprintf("Agents: %d in full, %d in part, %d failed, %d not played.\n", count[Full], count[Partial], count[Failed], count[Skipped])
	if played.Len() > 0 {
		text += "\n| agent | passed | note |\n|---|---|---|\n" + played.String()
	}
	if len(reasons) > 0 {
		text += "\n| not played | reason |\n|---|---|\n"
	}
	for _, reason := range reasons {
		text += fmt.Sprintf("| %s | %s |\n", strings.Join(skipped[reason], ", "), reason)
	}
	return text
}
