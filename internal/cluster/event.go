package cluster

import (
	"slices"
	"strings"
	"time"
)

// Event is an entry of the event log, which no decision reads. Failovers record their stages
// (detect, elect, lost, fence, decide, start, announce) under one Cause. The kind "clients" has statements.
type Event struct {
	Number   uint64            `json:"number"`
	Time     time.Time         `json:"time"`
	Kind     string            `json:"kind"`     // node, fencing, service, resource, quorum, config, transition, alarm
	Severity string            `json:"severity"` // info, warning, error
	Node     string            `json:"node,omitempty"`
	Resource string            `json:"resource,omitempty"`
	Text     string            `json:"text"`
	Cause    string            `json:"cause,omitempty"` // what ties the events of one failover together
	Stage    string            `json:"stage,omitempty"`
	Took     time.Duration     `json:"took,omitempty"` // of the stage
	Details  map[string]string `json:"details,omitempty"`
}

// OfOperation is the detail that names the operation whose result an event reports (format 16).
const OfOperation = "operation"

// Announced is the detail of a failover's last stage that says which address was announced, and when.
const Announced = "announced"

// Details of events that the chronicle reads.
const (
	// OrderedBy names who gave the order that an event tells of.
	OrderedBy = "by"
	// DeadBy is when the incarnation in an event's Cause had surely ended, as a node tells later.
	DeadBy = "dead_by"
)

// Ordered returns the details of an event that reports a user's request.
func Ordered(by string) map[string]string { return map[string]string{OrderedBy: by} }

// eventTail lets one state after the other append to the same array of events:
// only the newest, whose next event is the array's next, may do so without a
// copy. Events are never changed once written.
type eventTail struct{ next uint64 }

// event appends to the event log.
func (a *applier) event(e Event) {
	s := a.s
	s.NextEvent = max(s.NextEvent, 1)
	e.Number = s.NextEvent
	s.NextEvent++
	if e.Time.IsZero() {
		e.Time = a.time
	}
	if e.Severity == "" {
		e.Severity = "info"
	}
	if s.eventTail == nil || s.eventTail.next != e.Number {
		s.Events = slices.Clone(s.Events)
		s.eventTail = &eventTail{}
	}
	s.Events = append(s.Events, e)
	s.eventTail.next, s.Facts.LastEvent = s.NextEvent, e.Time
	if extra := len(s.Events) - EventLimit; extra > 0 {
		s.keepFalseReports(s.Events[:extra])
		s.Events = s.Events[extra:]
	}
}

// configChanged begins the text of the event of each change. It is stored, so it must not be reworded.
const configChanged = "configuration changed"

// DecodeConfigEvent reads the author and the note from the text of such an event. Released formats
// store them nowhere else, and have no field that marks a change. No other code may parse this text.
func DecodeConfigEvent(text string) (by, note string, ok bool) {
	rest, ok := strings.CutPrefix(text, configChanged)
	if !ok {
		return "", "", false
	}
	if rest, named := strings.CutPrefix(rest, " by "); named {
		by, note, _ = strings.Cut(rest, ": ")
		return by, note, true
	}
	return "", strings.TrimLeft(rest, ": "), true
}

// ChangesConfig reports whether e records a change of the configuration.
func (e *Event) ChangesConfig() bool {
	_, _, ok := DecodeConfigEvent(e.Text)
	return ok && e.Kind == "config"
}

// nameRequester adds who has asked for a command to its last event. first is the number of its first one.
func (a *applier) nameRequester(c *Command, first uint64) {
	if by := c.orderedBy(); by != "" && a.s.NextEvent != first {
		e := &a.s.Events[len(a.s.Events)-1]
		e.Details = withEntry(e.Details, OrderedBy, by)
	}
}

func (c *Command) orderedBy() string {
	switch {
	case c.Event != nil:
		return c.Event.Details[OrderedBy]
	case c.Config != nil:
		return c.Config.By
	case c.Access != nil:
		return c.Access.By
	case c.Stop != nil:
		return c.Stop.By
	case c.Fence != nil && c.Fence.Caller != "": // without one it is a confirmation, which has an event of its own
		return c.Fence.Requested
	case c.Drill != nil:
		return c.Drill.By
	case c.Reboot != nil:
		return c.Reboot.By
	case c.Restart != nil:
		return c.Restart.By
	}
	return ""
}

// longestText is the most characters of a stored reason or request.
const longestText = 200

// Shortened cuts a text to the length that the state keeps of it.
func Shortened(text string) string {
	if runes := []rune(text); len(runes) > longestText {
		return string(runes[:longestText-3]) + "..."
	}
	return text
}
