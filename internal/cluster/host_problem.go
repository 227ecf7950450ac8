package cluster

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// HostProblem is a problem that only one host can see, and that it has reported to the others. A
// host has at most one of each code.
type HostProblem struct {
	Code      string            `json:"code"`
	Severity  string            `json:"severity"`
	Text      string            `json:"text"`
	Hint      string            `json:"hint,omitempty"`
	Resources []string          `json:"resources,omitempty"` // that it concerns
	Reasons   map[string]string `json:"reasons,omitempty"`   // by resource
	Time      time.Time         `json:"time"`
}

// The details of the event that reports a HostProblem.
const (
	problemCode      = "trouble"
	problemHint      = "remedy"
	problemResources = "resources"
	problemReason    = "reason:" // followed by a resource
)

// Event returns the event by which a node reports the problem.
func (p HostProblem) Event(node string) *Event {
	details := map[string]string{problemCode: p.Code, problemHint: p.Hint}
	if p.Resources != nil {
		details[problemResources] = strings.Join(p.Resources, " ")
	}
	for _, id := range p.Resources {
		if p.Reasons[id] != "" {
			details[problemReason+id] = p.Reasons[id]
		}
	}
	return &Event{Kind: "node", Node: node, Severity: p.Severity, Text: p.Text, Details: details}
}

// Resolved returns the event by which a node reports the end of the problem.
func (p HostProblem) Resolved(node string) *Event {
	return HostProblem{Code: p.Code, Severity: "info", Text: "over: " + p.Text}.Event(node)
}

// Problem returns the node's open problem with a code. It is zero if there is none.
func (n NodeFacts) Problem(code string) HostProblem {
	if i := slices.IndexFunc(n.Problems, func(p HostProblem) bool { return p.Code == code }); i >= 0 {
		return n.Problems[i]
	}
	return HostProblem{}
}

func (f *Facts) noteProblem(e *Event, at time.Time) {
	p := HostProblem{Code: e.Details[problemCode], Severity: cmp.Or(e.Severity, "info"), Text: e.Text, Hint: e.Details[problemHint], Time: at}
	for id := range strings.FieldsSeq(e.Details[problemResources]) {
		if p.Resources = append(p.Resources, id); e.Details[problemReason+id] != "" {
			p.Reasons = withEntry(p.Reasons, id, e.Details[problemReason+id])
		}
	}
	n := f.editNode(e.Node)
	n.Problems = slices.DeleteFunc(slices.Clone(n.Problems), func(o HostProblem) bool { return o.Code == p.Code })
	if p.Severity != "info" {
		n.Problems = append(n.Problems, p)
	}
}
