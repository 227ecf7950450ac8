package cluster

import (
	"slices"
	"time"

	"linuxha/internal/replication"
)

// A halt is a time in which a database has a primary that takes no commits (FormatHalts), or a
// virtual IP is unserved (FormatUnserved). The chronicle keeps halts apart from the spans of the
// service, whose instances run all the while.

// reconnectTime is how long after a switchover a halt is still a part of it.
const reconnectTime = 3 * time.Second

// reportHalt stores what a primary says about its commits.
func (a *applier) reportHalt(c *ReplicationChange, d Database) *Rejection {
	if m := a.s.Member(d.Record.Primary.Node); !d.Record.IsOpen() || m == nil || m.Incarnation != c.From {
		return reject(RefusedConflict, "%s: the report does not come from its primary", c.Resource)
	}
	d.Halted, d.Refuses = shortened(*c.Halted), c.Refuses
	a.putDatabase(d, d.Record)
	return nil
}

// HaltsOf returns the halts of a service, or nil. The spans between them are SpanServing.
func (c *Chronicle) HaltsOf(v *Service) *Record { return recordIn(c.Halts, v.ID) }

// followHalts records the beginning and the end of halts.
func (c *chronicler) followHalts() {
	gone := func(r *Record) bool { return recordIn(c.Services, r.Name) == nil }
	if slices.ContainsFunc(c.Halts, gone) {
		c.Halts = slices.DeleteFunc(slices.Clone(c.Halts), gone)
	}
	for _, d := range c.s.Databases {
		v := c.s.Agreed().ServiceOf(d.Resource)
		if c.Service(v) == nil {
			continue
		}
		// A planned halt outlasts its reason while the replica reconnects, so only a fault ends it early.
		was := c.HaltsOf(v).Now()
		if now, fault := c.halt(v, d); now.Away() != was.Away() || fault && was.State == SpanPlanned {
			c.beginHalt(v.ID, now)
		}
	}
}

func (c *chronicler) beginHalt(service string, s Span) {
	c.Halts = slices.Clone(c.Halts)
	editRecord(&c.Halts, service).begin(s, c.spansEach())
}

// halt returns the span that a database is in now, and whether a known fault causes it.
func (c *chronicler) halt(v *Service, d Database) (now Span, fault bool) {
	if d.Record.Phase != replication.Serving {
		return Span{From: c.time, State: SpanServing}, false
	}
	if loss := c.lostConfirmation(d.Record.Set()); loss != nil {
		return *loss, true
	}
	if d.Halted == "" {
		return Span{From: c.time, State: SpanServing}, false
	}
	if d.Refuses {
		return Span{From: c.time, State: SpanUnplanned, Why: d.Halted}, true
	}
	spans := c.Service(v).Spans
	switched := len(spans) > 1 && spans[len(spans)-2].State == SpanPlanned && c.time.Sub(spans[len(spans)-1].From) < reconnectTime
	drained := slices.ContainsFunc(d.Record.Set().Nodes(), func(node string) bool { return c.s.Config.Standby(node) })
	if switched || drained || c.s.restartOf(v) != nil {
		return Span{From: c.time, State: SpanPlanned, Why: d.Halted}, false
	}
	return Span{From: c.time, State: SpanUnplanned, Why: d.Halted}, false
}

// lostConfirmation returns the halt since the loss of a member without which a set cannot confirm,
// or nil. One of two nodes cannot report that before it has fenced the other.
func (c *chronicler) lostConfirmation(set replication.Set) (halt *Span) {
	left := len(set.Members)
	for _, node := range set.Nodes() {
		if m := c.s.Member(node); m == nil || m.State != NodeLost && m.State != NodeFenced {
			continue
		}
		loss := Span{From: c.time, State: SpanUnplanned, Why: "commits waited for the replica on " + node + ", which was lost"}
		if r := c.Node(node); r != nil {
			for _, s := range r.Spans[max(0, len(r.Spans)-2):] { // lost, and then perhaps fenced
				if s.State == string(NodeLost) {
					loss.From, loss.Cause = s.From, s.Cause
				}
			}
		}
		if left--; halt == nil || loss.From.After(halt.From) {
			halt = &loss
		}
	}
	if left >= set.K {
		return nil
	}
	return halt
}
