package cluster

import (
	"encoding/json"
	"slices"
	"strconv"
	"time"
)

// Statement is what the node that receives the clients of a service says about one period. The availability
// history prefers it to what the log suggests. No decision reads it.
type Statement struct {
	// ID is unique for the node and the resource. A later statement with that ID replaces this one.
	ID       string `json:"id"`
	Node     string `json:"node"`
	Resource string `json:"resource"`       // the top-level one at which the clients arrive
	Site     string `json:"site,omitempty"` // if it is only about that one
	Serves   bool   `json:"serves,omitempty"`
	// ByHand is set if a database has served at all of its addresses, by a server that the cluster did not start.
	ByHand bool `json:"by_hand,omitempty"`
	// InDoubt is set if the node has failed only those clients that are behind its gateway, of which it knows nothing.
	// With Serves, the node is a peer, and has only seen that the address of a silent holder answered.
	InDoubt bool   `json:"in_doubt,omitempty"`
	Why     string `json:"why,omitempty"` // it has failed
	// From and To enclose the time of which the node is certain. To is zero while a failure lasts.
	From time.Time `json:"from"`
	To   time.Time `json:"to,omitzero"`
	// Earliest and Latest are the probes before and after that time, if those had the other result.
	Earliest time.Time `json:"earliest,omitzero"`
	Latest   time.Time `json:"latest,omitzero"`
	// EndedBy is the cause of the node's loss, if that has ended a failure which the node had left open.
	EndedBy string `json:"ended_by,omitempty"`
}

// MonitorHung is the reason of a failure of which the log has the details. An agent's own words may hold secrets
// until its result has been redacted.
const MonitorHung = "its monitor did not end in time"

// statementsDetail is the detail of an event that has statements, in JSON. Their reasons are details of their
// own, because the redactor would not recognise a secret that JSON has escaped.
const statementsDetail = "statements"

func reasonDetail(index int) string { return "reason_" + strconv.Itoa(index) }

// StatementsEvent returns the event by which a node commits its statements about one resource.
func StatementsEvent(text string, statements []Statement) *Event {
	first := statements[0]
	e := &Event{Kind: "clients", Node: first.Node, Resource: first.Resource, Text: text, Details: map[string]string{}}
	statements = slices.Clone(statements)
	for i := range statements {
		if statements[i].Why != "" {
			e.Details[reasonDetail(i)], statements[i].Why = statements[i].Why, ""
		}
	}
	encoded, _ := json.Marshal(statements) // Plain data never fails.
	e.Details[statementsDetail] = string(encoded)
	return e
}

// StatementsIn returns those of an event, or nil if it has none that can be read.
func StatementsIn(e *Event) []Statement {
	var statements []Statement
	if json.Unmarshal([]byte(e.Details[statementsDetail]), &statements) != nil {
		return nil
	}
	for i := range statements {
		statements[i].Why = e.Details[reasonDetail(i)]
	}
	return statements
}

// MapTimes returns a statement in which each time that is set has been converted.
func MapTimes(x Statement, convert func(time.Time) time.Time) Statement {
	for _, t := range []*time.Time{&x.Earliest, &x.From, &x.To, &x.Latest} {
		if !t.IsZero() {
			*t = convert(*t)
		}
	}
	return x
}
