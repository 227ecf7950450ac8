package health

import (
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// reported returns the problems that hosts have recorded in the event log, and that are not over.
func reported(s *cluster.State, by func(node string) bool) (out []client.Warning) {
	type key struct{ node, code string }
	seen := map[key]bool{}
	for i := len(s.Events) - 1; i >= 0; i-- {
		e := &s.Events[i]
		k := key{e.Node, e.Details[cluster.Trouble]}
		if k.code == "" || seen[k] || !by(e.Node) {
			continue
		}
		seen[k] = true
		if e.Severity != "info" {
			out = append(out, client.Warning{Code: k.code, Object: k.node, Severity: e.Severity, Text: e.Text, Hint: e.Details[cluster.Remedy]})
		}
	}
	slices.Reverse(out)
	return out
}

// resourcesDetail lists, in the event of a host's problem, the resources that it concerns.
const resourcesDetail = "resources"

// reportedResources returns the resources that a host has named with a problem.
func reportedResources(s *cluster.State, w client.Warning) []string {
	for i := len(s.Events) - 1; i >= 0; i-- {
		if e := &s.Events[i]; e.Node == w.Object && e.Details[cluster.Trouble] == w.Code {
			return strings.Fields(e.Details[resourcesDetail])
		}
	}
	return nil
}

// Unreported returns the events that bring the log up to date with a host's problems, so that
// every node shows them.
func Unreported(h *Host) (events []*cluster.Event) {
	record := func(w client.Warning, resources ...string) {
		details := map[string]string{cluster.Trouble: w.Code, cluster.Remedy: w.Hint}
		if resources != nil {
			details[resourcesDetail] = strings.Join(resources[:min(len(resources), mostListed)], " ")
		}
		events = append(events, &cluster.Event{Kind: "node", Node: h.Node, Severity: w.Severity, Text: w.Text, Details: details})
	}
	known := reported(h.State, func(node string) bool { return node == h.Node })
	present := map[string]bool{}
	for _, p := range h.problems() {
		if !p.has(shared) || present[p.code] { // the log holds one problem for each code
			continue
		}
		present[p.code] = true
		w := p.wire()
		if !slices.ContainsFunc(known, func(k client.Warning) bool {
			return k.Code == w.Code && k.Severity == w.Severity && (k.Text == w.Text || !p.has(stableText))
		}) {
			record(w, p.resources...)
		}
	}
	for _, w := range known {
		if !present[w.Code] {
			record(client.Warning{Code: w.Code, Severity: "info", Text: "over: " + w.Text})
		}
	}
	return events
}
