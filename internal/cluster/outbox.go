package cluster

import (
	"cmp"
	"slices"
	"time"
)

// Outbox has the messages of alerts until every recipient has them. It is replicated, so
// that a new leader goes on exactly where the last one has stopped (format 4).
type Outbox struct {
	Last       uint64     `json:"last,omitempty"`    // number of the newest notice
	Notices    []*Notice  `json:"notices,omitempty"` // that a recipient still waits for, oldest first
	Open       []*Notice  `json:"open,omitempty"`    // troubles that are not resolved
	Deliveries []Delivery `json:"deliveries,omitempty"`
	Services   []*Notice  `json:"services,omitempty"` // the last one of each service (format 19)
}

// OutboxLimit is how many notices wait at most; then the oldest are dropped.
const OutboxLimit = 5000

// NoticeKind is what a notice tells of.
type NoticeKind string

const (
	NoticeTrouble   NoticeKind = "trouble" // lasts until it is resolved
	NoticeResolved  NoticeKind = "resolved"
	NoticeNode      NoticeKind = "node"
	NoticeFencing   NoticeKind = "fencing"
	NoticeResource  NoticeKind = "resource"
	NoticeAttribute NoticeKind = "attribute"
	NoticeService   NoticeKind = "service" // lasts until the next one of that service
)

// Notice is one thing that recipients are told. It never changes once it has a number.
type Notice struct {
	Number   uint64     `json:"number,omitempty"`
	Time     time.Time  `json:"time"`
	Kind     NoticeKind `json:"kind"`
	Code     string     `json:"code"`             // stable; with Object it names a trouble
	Object   string     `json:"object,omitempty"` // a node, resource, device or link
	Node     string     `json:"node,omitempty"`
	Severity string     `json:"severity"` // info, warning, error
	Summary  string     `json:"summary"`
	Hint     string     `json:"hint,omitempty"`

	// Of a trouble that is resolved, or sent again with another remedy: the number and the time of the notice that began it.
	Resolves uint64    `json:"resolves,omitempty"`
	Since    time.Time `json:"since,omitzero"`

	// SeenFrom names the node that has sent it without quorum. Other nodes may see something else.
	SeenFrom string `json:"seen_from,omitempty"`

	// Of a service, which Object names (format 19).
	State       string    `json:"state,omitempty"` // up, at-risk, down, stopped
	On          []string  `json:"on,omitempty"`    // the nodes at which its clients arrive
	NeedsAction bool      `json:"needs_action,omitempty"`
	Replaces    *Replaced `json:"replaces,omitempty"`
	Labels      Labels    `json:"labels,omitzero"`

	// To is the ID of the only destination that gets it, or "" if it is for all that select it (format 20).
	To string `json:"to,omitempty"`

	// Details are named as the variables of Pacemaker's alert agents, without CRM_alert_.
	Details map[string]string `json:"details,omitempty"`
}

// Labels tell an alert of a service from its others of the same severity (format 20). Each notice keeps
// its own, because an alert can only be repeated and ended with the labels that have opened it.
type Labels struct {
	State string `json:"state,omitempty"`
	Sites string `json:"sites,omitempty"` // those that are down, separated by ", "
}

// Replaced identifies the previous notice of a service.
type Replaced struct {
	Time     time.Time `json:"time"`
	State    string    `json:"state"`
	Severity string    `json:"severity"`
	SeenFrom string    `json:"seen_from,omitempty"`
	Labels   Labels    `json:"labels,omitzero"`
}

// Replacing returns how the successor of a service's notice refers to it.
func Replacing(n *Notice) *Replaced {
	return &Replaced{Time: n.Time, State: n.State, Severity: n.Severity, SeenFrom: n.SeenFrom, Labels: n.Labels}
}

// Repeating returns the notice that gives an open trouble the text and the remedy of a later one. The
// severity stays, because it is a part of the alert's identity in Alertmanager.
func Repeating(open, later *Notice) *Notice {
	n := *open
	n.Since = cmp.Or(open.Since, open.Time)
	n.Time, n.Summary, n.Hint, n.SeenFrom = later.Time, later.Summary, later.Hint, later.SeenFrom
	return &n
}

// Same tells whether two notices are about one trouble.
func (n *Notice) Same(o *Notice) bool { return n.Code == o.Code && n.Object == o.Object }

// Resolved returns the notice that ends the trouble n.
func (n Notice) Resolved(now time.Time) Notice {
	n.Kind, n.Resolves, n.Since, n.Time, n.Hint = NoticeResolved, n.Number, cmp.Or(n.Since, n.Time), now, ""
	return n
}

// Delivery is how far one destination has been served.
type Delivery struct {
	ID      string      `json:"id"`                // of the Destination
	Through uint64      `json:"through,omitempty"` // no notice up to this one waits for it
	Sender  Incarnation `json:"sender,omitzero"`   // who is sending the next one
	Error   string      `json:"error,omitempty"`   // of the last attempt
	Sent    time.Time   `json:"sent,omitzero"`     // of the last success
	Dropped uint64      `json:"dropped,omitempty"` // notices that it will never get
}

// OutboxChange is one of: a trouble begins or is resolved, a service changes, a delivery begins or
// ends, or a node passes on a message.
type OutboxChange struct {
	Trouble  *Notice        `json:"trouble,omitempty"`
	Resolved *Notice        `json:"resolved,omitempty"`
	Begin    *DeliveryBegin `json:"begin,omitempty"`
	End      *DeliveryEnd   `json:"end,omitempty"`
	Service  *ServiceNews   `json:"service,omitempty"`
	Relay    *Notice        `json:"relay,omitempty"` // a node's own message, which it could not deliver (format 20)
}

// ServiceNews is the next notice of a service (format 19).
type ServiceNews struct {
	Notice  Notice `json:"notice"`
	Quiet   bool   `json:"quiet,omitempty"`   // it is only recorded, as the state with which later ones are compared
	Removed bool   `json:"removed,omitempty"` // it is only sent
}

// DeliveryBegin lets Sender send the notices after Through. It is refused unless the delivery is still
// as the sender has seen it, so two nodes never send the same notice.
type DeliveryBegin struct {
	ID       string      `json:"id"`
	Through  uint64      `json:"through,omitempty"`
	Sender   Incarnation `json:"sender"`
	Replaces Incarnation `json:"replaces,omitzero"` // a sender that has not ended
}

// DeliveryEnd is the outcome of an attempt.
type DeliveryEnd struct {
	ID      string      `json:"id"`
	Sender  Incarnation `json:"sender,omitzero"`
	Through uint64      `json:"through,omitempty"` // 0: all has to be tried again
	Error   string      `json:"error,omitempty"`
	Dropped uint64      `json:"dropped,omitempty"`
}

// Delivery returns that of a destination. A new destination begins with the next notice.
func (o *Outbox) Delivery(id string) Delivery {
	if i := slices.IndexFunc(o.Deliveries, func(d Delivery) bool { return d.ID == id }); i >= 0 {
		return o.Deliveries[i]
	}
	return Delivery{ID: id, Through: o.Last}
}

// Waiting returns the notices that a destination has yet to get, oldest first.
func (o *Outbox) Waiting(d Destination) (out []*Notice) {
	through := o.Delivery(d.ID).Through
	for _, n := range o.Notices {
		if n.Number > through && d.gets(n) {
			out = append(out, n)
		}
	}
	return out
}

// gets reports whether a notice is meant for the destination.
func (d Destination) gets(n *Notice) bool {
	isAddressed := n.To == "" || n.To == d.ID
	return isAddressed && d.Alert.Selects(n)
}

// Alerting tells whether there are alerts, and all members know how to keep their messages.
func (s *State) Alerting() bool {
	return len(s.Config.Alerts) > 0 && s.FormatInUse() >= FormatAlerts && !s.Parked
}
