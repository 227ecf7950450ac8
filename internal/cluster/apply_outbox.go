package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
)

func (a *applier) outbox(c *OutboxChange) *Rejection {
	o := &a.s.Outbox
	switch {
	case c.Trouble != nil:
		if !slices.ContainsFunc(o.Open, c.Trouble.Same) {
			if n := a.notify(*c.Trouble); n != nil {
				o.Open = append(slices.Clip(o.Open), n)
			}
		}
	case c.Resolved != nil:
		if i := slices.IndexFunc(o.Open, c.Resolved.Same); i >= 0 {
			a.notify(o.Open[i].Resolved(cmp.Or(c.Resolved.Time, a.time)))
			o.Open = slices.Delete(slices.Clone(o.Open), i, i+1)
		}
	case c.Service != nil:
		a.serviceNews(c.Service)
	case c.Relay != nil:
		a.notify(*c.Relay)
	case c.Begin != nil:
		d := a.delivery(c.Begin.ID)
		if d == nil || d.Through != c.Begin.Through || d.Sender != c.Begin.Replaces {
			return reject(RefusedConflict, "alert %s has been served meanwhile", c.Begin.ID)
		}
		d.Sender = c.Begin.Sender
	case c.End != nil:
		a.delivered(c.End)
	default:
		return reject(RefusedInvalid, "a change of the outbox changes nothing")
	}
	return nil
}

func (a *applier) delivered(end *DeliveryEnd) {
	d := a.delivery(end.ID)
	if d == nil { // the alert was removed meanwhile
		return
	}
	if d.Sender == end.Sender {
		d.Sender = Incarnation{}
	}
	if end.Through > d.Through {
		d.Through, d.Dropped = min(end.Through, a.s.Outbox.Last), d.Dropped+end.Dropped
	}
	if d.Error = end.Error; end.Error == "" && end.Dropped == 0 {
		d.Sent = a.time
	}
	a.trimOutbox()
}

// delivery returns that of a destination for changing, or nil.
func (a *applier) delivery(id string) *Delivery {
	if i := slices.IndexFunc(a.trimOutbox(), func(d Destination) bool { return d.ID == id }); i >= 0 {
		return &a.s.Outbox.Deliveries[i]
	}
	return nil
}

// trimOutbox gives each configured destination a delivery at the same index, which the caller may
// change. It drops the oldest notices as far as no destination waits for them, or they are too many.
func (a *applier) trimOutbox() []Destination {
	o := &a.s.Outbox
	if !a.s.Alerting() {
		*o = Outbox{Last: o.Last}
		return nil
	}
	if !selectsServices(&a.s.Config) {
		o.Services = nil
	}
	destinations := a.s.Config.Destinations()
	deliveries := make([]Delivery, len(destinations))
	for i, d := range destinations {
		deliveries[i] = o.Delivery(d.ID)
	}
	o.Deliveries = deliveries
	for ; len(o.Notices) > 0; o.Notices = o.Notices[1:] {
		for i, d := range destinations {
			if oldest := o.Notices[0]; oldest.Number <= deliveries[i].Through || !d.gets(oldest) {
				continue
			}
			if len(o.Notices) <= OutboxLimit {
				return destinations
			}
			deliveries[i].Dropped++
		}
	}
	o.Notices = nil
	return destinations
}

// notify puts a notice into the outbox. It returns nil if no alert selects it.
func (a *applier) notify(n Notice) *Notice {
	if !a.s.Alerting() || !slices.ContainsFunc(a.s.Config.Alerts, func(alert Alert) bool { return alert.Selects(&n) }) {
		return nil
	}
	a.trimOutbox() // new destinations begin before this notice
	o := &a.s.Outbox
	o.Last++
	n.Number, n.Time = o.Last, cmp.Or(n.Time, a.time)
	o.Notices = append(slices.Clip(o.Notices), &n)
	a.trimOutbox()
	return &n
}

// notifyOfNode tells that a node has become a member or is none any more, in Pacemaker's
// sense: a daemon that restarts does not end the membership.
func (a *applier) notifyOfNode(m *Member, was NodeState, e Event) {
	member := func(s NodeState) bool { return s == NodeJoining || s == NodeOnline || s == NodeLeaving }
	if member(was) == member(m.State) {
		return
	}
	word := "lost"
	if member(m.State) {
		word = "member"
	}
	a.notify(Notice{
		Kind: NoticeNode, Code: "node-" + word, Object: m.Name, Node: m.Name, Severity: cmp.Or(e.Severity, "info"), Summary: e.Text,
		Details: map[string]string{"desc": word, "nodeid": a.s.NodeID(m.Name)},
	})
}

// notifyOfFencing tells of a fencing that has ended. One that fails is tried again and again,
// and only the first failure is news.
func (a *applier) notifyOfFencing(f *Fencing, e Event) {
	again := f.Result == FencingFailed && !f.Void && slices.ContainsFunc(a.s.Fencings, func(o Fencing) bool {
		isOtherAttempt := o.ID != f.ID && o.Target == f.Target && o.Action == f.Action
		return isOtherAttempt && o.Result == f.Result && !o.Void
	})
	if again || f.Result == FencingAbandoned {
		return
	}
	severity, rc := "warning", "0"
	switch {
	case f.Result == FencingFailed:
		severity, rc = "error", "1"
	case !f.ends():
		severity = "info"
	case f.Result == FencingOK && f.Requested == "" && a.s.FormatInUse() >= FormatLossReports:
		severity = "error"
	}
	summary := fmt.Sprintf("%s (%s)", e.Text, f.Reason)
	a.notify(Notice{
		Kind: NoticeFencing, Code: "fencing", Object: f.Target.Node, Node: f.Target.Node, Severity: severity, Summary: summary,
		Details: map[string]string{"desc": summary, "task": string(f.Action), "rc": rc},
	})
}

const operationFailed = "operation-failed"

// notifyOfResult tells of the result of an operation, unless a probe has found what was expected.
func (a *applier) notifyOfResult(c *HistoryChange) {
	e := &c.Entry
	if !a.s.Alerting() || e.Status == StatusCancelled {
		return
	}
	if e.isProbe() && e.RC == e.Expected() && !e.Failed() {
		return
	}
	n := Notice{Kind: NoticeResource, Code: "operation", Object: c.Resource, Node: c.Incarnation.Node, Severity: "info"}
	verb, outcome := "", e.Outcome()
	if e.Failed() {
		n.Code, n.Severity, verb = operationFailed, "warning", " failed"
	} else if e.RC == CodeOK {
		outcome = "ok"
	}
	n.Summary = fmt.Sprintf("%s of %s%s on %s: %s", e.Operation, c.Resource, verb, n.Node, outcome)
	n.Details = map[string]string{
		"rsc": c.Resource, "task": e.Operation, "interval": strconv.FormatInt(e.IntervalMS, 10), "desc": outcome,
		"status": strconv.Itoa(e.Status), "rc": strconv.Itoa(e.RC), "target_rc": strconv.Itoa(e.Expected()), "exec_time": cmp.Or(e.ExecTime, "0"),
	}
	a.notify(n)
}

// notifyOfAttribute tells of a transient attribute that is about to get another value.
func (a *applier) notifyOfAttribute(m *Member, c *AttributeChange) {
	if !a.s.Alerting() || HeldAttribute(c.Name) || m.Attribute(c.Name) == c.Value {
		return
	}
	value := HideSecrets([]NVPair{{Name: c.Name, Value: c.Value}}, nil)[0].Value
	a.notify(Notice{
		Kind: NoticeAttribute, Code: "attribute", Object: m.Name, Node: m.Name, Severity: "info",
		Summary: fmt.Sprintf("attribute %s of %s is now %q", c.Name, m.Name, value),
		Details: map[string]string{"attribute_name": c.Name, "attribute_value": value, "nodeid": a.s.NodeID(m.Name)},
	})
}
