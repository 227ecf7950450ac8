package cluster

import (
	"slices"
	"time"
)

// Chronicle is what the cluster remembers of its past beyond the newest events (format 5).
// Applying the log writes it, so it costs no commit and is the same on every node. No safety
// rule reads it.
type Chronicle struct {
	Services []*Record `json:"services,omitempty"` // by name
	Nodes    []*Record `json:"nodes,omitempty"`    // by name
	Stages   []Event   `json:"stages,omitempty"`   // of fail-overs, oldest first
	Orders   []Event   `json:"orders,omitempty"`   // each with the detail OrderedBy, oldest first
	Drills   []Drill   `json:"drills,omitempty"`   // oldest first; only the last can be under way
	Gaps     []Gap     `json:"gaps,omitempty"`     // oldest first (format 13)
	Halts    []*Record `json:"halts,omitempty"`    // of databases and virtual IPs, by the name of the service (format 15)
	// Upset is the last failure. What depends on its victim is stopped for it, which is no planned outage.
	Upset *Span `json:"upset,omitempty"`
}

// What a Chronicle keeps at most. These are part of the format: all nodes must drop the same.
const (
	spansInAll  = 10_000 // shared evenly by the services, within the next two
	mostSpans   = 400
	fewestSpans = 4
	mostRemoved = 50 // records of services, and of nodes, that are gone
	mostStages  = 700
	mostOrders  = 500
	mostDrills  = 200
	longestText = 200 // characters of a reason or an order
)

// Details of events that the chronicle reads.
const (
	// OrderedBy names who gave the order that an event tells of.
	OrderedBy = "by"
	// DeadBy is when the incarnation in an event's Cause had surely ended, as a node tells later.
	DeadBy = "dead_by"
)

// Ordered returns the details of an event that tells of somebody's order.
func Ordered(by string) map[string]string { return map[string]string{OrderedBy: by} }

// Record is the past of one service or node. Once in a State it does not change.
type Record struct {
	Name  string    `json:"name"`
	Since time.Time `json:"since"`           // the beginning of its first span, kept or not
	Spans []Span    `json:"spans,omitempty"` // oldest first; none until a service has served
	// Sums have the outages whose spans are not kept any more, oldest first.
	Sums []OutageSum `json:"sums,omitempty"`
	// Took is how long each operation of a service took when it last succeeded, by "PRIMITIVE OPERATION".
	Took map[string]time.Duration `json:"took,omitempty"`
	// Fenced is the last fencing of a node, if its device has not been redefined since.
	Fenced *FenceProof `json:"fenced,omitempty"`
}

// Span is a time in which nothing changed. It ends where the next one begins.
type Span struct {
	From time.Time `json:"from"`
	// State of a node is a NodeState, standby or maintenance. Both kinds may be SpanRemoved.
	State  string   `json:"state"`
	On     []string `json:"on,omitempty"`     // nodes where a service serves
	Copies []string `json:"copies,omitempty"` // nodes of instances that are not promoted
	Why    string   `json:"why,omitempty"`    // a service is away
	Cause  string   `json:"cause,omitempty"`  // of the fail-over, as in its events
}

// The states of a service's spans.
const (
	SpanServing   = "serving"
	SpanPlanned   = "planned"   // away, as people or their rules wanted
	SpanUnplanned = "unplanned" // away by a failure
	SpanRemoved   = "removed"
)

// Away tells whether the span is an outage.
func (s Span) Away() bool { return s.State == SpanPlanned || s.State == SpanUnplanned }

// OutageSum sums up the outages between two moments.
type OutageSum struct {
	From      time.Time `json:"from"`
	To        time.Time `json:"to"`
	Planned   Downtime  `json:"planned,omitzero"`
	Unplanned Downtime  `json:"unplanned,omitzero"`
}

// Downtime sums outages up.
type Downtime struct {
	Count   int           `json:"count"`
	Total   time.Duration `json:"total"`
	Longest time.Duration `json:"longest"`
}

// Sum returns the sum that has only the outage s, which has ended at to.
func (s Span) Sum(to time.Time) OutageSum {
	one := Downtime{1, to.Sub(s.From), to.Sub(s.From)}
	if s.State == SpanPlanned {
		return OutageSum{From: s.From, To: to, Planned: one}
	}
	return OutageSum{From: s.From, To: to, Unplanned: one}
}

// Plus adds a later sum.
func (s OutageSum) Plus(later OutageSum) OutageSum {
	add := func(a, b Downtime) Downtime {
		return Downtime{a.Count + b.Count, a.Total + b.Total, max(a.Longest, b.Longest)}
	}
	return OutageSum{s.From, later.To, add(s.Planned, later.Planned), add(s.Unplanned, later.Unplanned)}
}

// FenceProof is a fencing that a device has really carried out.
type FenceProof struct {
	Time   time.Time     `json:"time"`
	Device string        `json:"device"` // the last of its level
	Took   time.Duration `json:"took"`   // with the device's delay
}

// Service returns the record of a service, or nil.
func (c *Chronicle) Service(v *Service) *Record {
	if v == nil {
		return nil
	}
	return recordIn(c.Services, v.ID)
}

// Node returns the record of a node, or nil.
func (c *Chronicle) Node(name string) *Record { return recordIn(c.Nodes, name) }

func recordIn(records []*Record, name string) *Record {
	if i, found := findRecord(records, name); found {
		return records[i]
	}
	return nil
}

func findRecord(records []*Record, name string) (int, bool) {
	return slices.BinarySearchFunc(records, name, func(r *Record, name string) int { return compareText(r.Name, name) })
}

// Now returns the newest span; an empty one if there is none, or no record.
func (r *Record) Now() Span {
	if r == nil || len(r.Spans) == 0 {
		return Span{}
	}
	return r.Spans[len(r.Spans)-1]
}

// begin adds a span and keeps at most limit of them.
func (r *Record) begin(s Span, limit int) {
	s.From = later(s.From, r.Now().From) // leaders' clocks differ
	if len(r.Spans) == 0 || r.Now().State == SpanRemoved {
		r.Since, r.Sums = s.From, nil
	}
	r.Spans = append(slices.Clip(r.Spans), s)
	r.trim(limit)
}

// trim folds the oldest outages into a sum for each day, and the oldest days into one.
func (r *Record) trim(limit int) {
	for ; len(r.Spans) > limit; r.Spans = r.Spans[1:] {
		if !r.Spans[0].Away() || r.Spans[0].From.Before(r.Since) {
			continue
		}
		sum, n := r.Spans[0].Sum(r.Spans[1].From), len(r.Sums)
		if n > 0 && sum.From.Sub(r.Sums[n-1].From) < 24*time.Hour {
			sum, n = r.Sums[n-1].Plus(sum), n-1
		}
		r.Sums = append(r.Sums[:n:n], sum)
	}
	for len(r.Sums) > limit {
		r.Sums = append([]OutageSum{r.Sums[0].Plus(r.Sums[1])}, r.Sums[2:]...)
	}
}

func later(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}

// appendWithin returns a new list with x at its end, and without the oldest beyond limit.
func appendWithin[T any](list []T, limit int, x ...T) []T {
	list = append(slices.Clip(list), x...)
	return list[max(0, len(list)-limit):]
}
