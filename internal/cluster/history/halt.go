package history

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
)

// A halt is a time in which a database has a primary that takes no commits, or a
// virtual IP is unserved. The history keeps halts apart from the spans of the
// service, whose instances run all the while.

// reconnectTime is how long after a switchover a halt is still a part of it.
const reconnectTime = 3 * time.Second

// followHalts records the beginning and the end of halts.
func (c *recorder) followHalts() {
	gone := func(r *cluster.Record) bool { return c.Service(&cluster.Service{ID: r.Name}) == nil }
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
		now, fault := c.halt(v, d)
		if was.Away() && !now.Away() {
			c.editHalts(v.ID).doubt(c.uncertainEnd(d, was))
		}
		if now.Away() && !was.Away() {
			now = sincePromotion(now, c.Service(v).Spans)
		}
		if now.Away() != was.Away() || fault && was.State == cluster.SpanPlanned {
			c.beginHalt(v.ID, now)
		}
	}
}

// inspectionPause is the time between two of a primary's reports.
const inspectionPause = time.Second

// sincePromotion dates a halt from the end of the database's last outage, if that was a moment ago. A new
// primary that lacks a replica takes no commit before it reports that.
func sincePromotion(halt cluster.Span, spans []cluster.Span) cluster.Span {
	for i := len(spans) - 1; i > 0; i-- {
		unreported := halt.From.Sub(spans[i].From)
		if unreported <= 0 || unreported >= 2*inspectionPause {
			break
		}
		if spans[i-1].Away() && !spans[i].Away() {
			halt.From, halt.Uncertain = spans[i].From, unreported
			break
		}
	}
	return halt
}

// uncertainEnd returns by how much a halt that ends now may have been shorter.
func (c *recorder) uncertainEnd(d cluster.Database, halt cluster.Span) time.Duration {
	length := c.time.Sub(halt.From)
	isBack := func(node string) bool { return hasOnlyRestarted(c.before.Member(node), c.s.Member(node)) }
	switch {
	case c.before.Database(d.Resource).Halted != "":
		return min(length, inspectionPause)
	case halt.Cause != "" && slices.ContainsFunc(d.Record.Set().Nodes(), isBack):
		return length
	}
	return 0
}

// editHalts returns the halts of a service for changing.
func (c *recorder) editHalts(service string) record {
	c.Halts = slices.Clone(c.Halts)
	return editRecord(&c.Halts, service)
}

func (c *recorder) beginHalt(service string, s cluster.Span) {
	c.editHalts(service).begin(s, c.spansEach())
}

// halt returns the span that a database is in now, and whether a known fault causes it.
func (c *recorder) halt(v *cluster.Service, d cluster.Database) (now cluster.Span, fault bool) {
	if d.Record.Phase != replication.Serving {
		return cluster.Span{From: c.time, State: cluster.SpanServing}, false
	}
	if loss := c.lostConfirmation(d.Record.Set()); loss != nil {
		return *loss, true
	}
	if d.Halted == "" || c.awaitsFirstCommit(v, d) {
		return cluster.Span{From: c.time, State: cluster.SpanServing}, false
	}
	if d.Refuses {
		return cluster.Span{From: c.time, State: cluster.SpanUnplanned, Why: d.Halted}, true
	}
	drained := slices.ContainsFunc(d.Record.Set().Nodes(), func(node string) bool { return c.s.Standby(node) })
	isMoving := slices.ContainsFunc(c.s.Moves, func(m cluster.Move) bool { return c.s.IsMoving(m, v) })
	if isMoving || c.isInPlannedOutage(v) || drained || c.restartOf(v) != nil {
		return cluster.Span{From: c.time, State: cluster.SpanPlanned, Why: d.Halted}, false
	}
	return cluster.Span{From: c.time, State: cluster.SpanUnplanned, Why: d.Halted}, false
}

// awaitsFirstCommit reports whether a database waits for the first replica that it has ever had. Its
// clients have lost nothing yet, so that is no outage.
func (c *recorder) awaitsFirstCommit(v *cluster.Service, d cluster.Database) bool {
	hasHadReplica := false
	for node, known := range d.Record.Copies {
		hasHadReplica = hasHadReplica || node != d.Record.Primary.Node && !known.Flushed.IsZero()
	}
	isSameWait := c.before.Database(d.Resource).Halted != ""
	return c.HaltsOf(v) == nil && !d.Refuses && (!hasHadReplica || isSameWait)
}

// isInPlannedOutage reports whether a planned outage of a database is open, or has only just ended.
func (c *recorder) isInPlannedOutage(v *cluster.Service) bool {
	ended := c.time
	for _, s := range slices.Backward(c.Service(v).Spans) {
		if s.Away() {
			return s.State == cluster.SpanPlanned && c.time.Sub(ended) < reconnectTime
		}
		ended = s.From
	}
	return false
}

// lostConfirmation returns the halt since the loss of a member without which a set cannot confirm,
// or nil. One of two nodes cannot report that before it has fenced the other.
func (c *recorder) lostConfirmation(set replication.Set) (halt *cluster.Span) {
	left := len(set.Members)
	for _, node := range set.Nodes() {
		if m := c.s.Member(node); m == nil || m.State != cluster.NodeLost && m.State != cluster.NodeFenced {
			continue
		}
		loss := cluster.Span{From: c.time, State: cluster.SpanUnplanned, Why: "commits waited for the replica on " + node + ", which was lost"}
		if r := c.Node(node); r != nil {
			for _, s := range r.Spans[max(0, len(r.Spans)-2):] { // lost, and then perhaps fenced
				if s.State == string(cluster.NodeLost) {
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
