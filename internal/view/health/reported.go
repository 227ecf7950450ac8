package health

import (
	"maps"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// reported returns the open problems that hosts have reported.
func reported(s *cluster.State, by func(node string) bool) (out []client.Warning) {
	for _, n := range s.Facts.Nodes {
		for _, p := range n.Problems {
			if by(n.Name) {
				out = append(out, client.Warning{Code: p.Code, Object: n.Name, Severity: p.Severity, Text: p.Text, Hint: p.Hint})
			}
		}
	}
	return out
}

// Unreported returns the events that bring the log up to date with a host's problems, so that
// every node shows them.
func Unreported(h *Host) (events []*cluster.Event) {
	known, present := h.State.Facts.Node(h.Node), map[string]bool{}
	for _, p := range h.problems() {
		if !p.has(shared) || present[p.code] { // the log holds one problem for each code
			continue
		}
		present[p.code] = true
		w, k := p.wire(), known.Problem(p.code)
		if k.Severity != w.Severity || p.has(stableText) && (k.Text != w.Text || !maps.Equal(k.Reasons, p.reasons)) {
			resources := p.resources[:min(len(p.resources), mostListed)]
			events = append(events, cluster.HostProblem{Code: w.Code, Severity: w.Severity, Text: w.Text, Hint: w.Hint, Resources: resources, Reasons: p.reasons}.Event(h.Node))
		}
	}
	for _, p := range known.Problems {
		if !present[p.Code] {
			events = append(events, p.Resolved(h.Node))
		}
	}
	return events
}
