package history

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
)

// update records where a service serves now. outage is its cause if it has ceased to serve.
func (c *recorder) update(v *cluster.Service, outage *cluster.Span) {
	switch was, is := c.Service(v).Now(), c.s.Facts.Service(v); {
	case is.Serving() && !(slices.Equal(is.On, was.On) && slices.Equal(is.Replicas, was.Copies)):
		c.begin(v.ID, cluster.Span{From: c.time, State: cluster.SpanServing, On: is.On, Copies: is.Replicas})
	case is.Down() && outage != nil && was.State == cluster.SpanServing:
		s := c.unlessStopped(v, *outage)
		s.From = c.time
		c.begin(v.ID, s)
	}
}

// instanceEnded is update after an instance on a node has ended, as and when gone says.
func (c *recorder) instanceEnded(v *cluster.Service, node string, gone *cluster.Span) {
	c.update(v, gone)
	r := c.Service(v)
	if r == nil || gone == nil || cluster.IsFromLostClock(gone.From, r.Since) {
		return
	}
	if (record{r}).ended(len(r.Spans)-1, node, gone.From) {
		c.editService(v.ID).retract(len(r.Spans)-1, node, c.unlessStopped(v, *gone))
	}
}

const toldToStop = "it was told to stop"

// unlessStopped corrects the cause of an outage if the service is to be stopped anyway. No recovery
// would end an unplanned one.
func (c *recorder) unlessStopped(v *cluster.Service, s cluster.Span) cluster.Span {
	if s.State == cluster.SpanUnplanned && v.Stopped {
		return cluster.Span{From: s.From, State: cluster.SpanPlanned, Why: toldToStop}
	}
	return s
}

func (c *recorder) begin(service string, s cluster.Span) {
	s.Why = cluster.Shortened(s.Why)
	c.editService(service).begin(s, c.spansEach())
}

func (c *recorder) spansEach() int {
	return min(mostSpans, max(fewestSpans, spansInAll/max(1, len(c.s.Agreed().Services()))))
}

// result records what an operation has done to its service.
func (c *recorder) result(h *cluster.HistoryChange) {
	e, node, id := &h.Entry, h.Incarnation.Node, cluster.ConfiguredID(h.Resource)
	v := c.s.Agreed().ServiceOf(id)
	if v == nil || h.Cancelled || e.Status == cluster.StatusCancelled {
		return
	}
	if took := c.s.Facts.Service(v).Took; took != nil && e.Operation != "monitor" {
		c.editService(v.ID).Took = took
	}
	if v.VRRP && !slices.Contains(c.Service(v).Now().On, node) { // a backup's speaker neither begins nor prolongs an outage
		if e.Operation == "stop" && !e.Failed() {
			c.speakerStopped(v, node, e)
		}
		return
	}
	switch c.before.EffectOf(h) {
	case cluster.EffectFailed:
		c.Upset = c.failure(id, node, e) // its aftermath begins only now
		failure := *c.Upset
		failure.From = failure.From.Add(-h.Waited)
		if c.Service(v).Now().State == cluster.SpanPlanned && !v.Stopped { // it would be back by now
			c.begin(v.ID, failure)
		}
		c.instanceEnded(v, node, &failure)
	case cluster.EffectStopped:
		gone := c.stopped(v, node, e)
		if lost := c.lostWithTarget(c.before.Member(node), h.Resource); lost != nil {
			gone = lost
		} else if !e.Unordered() {
			gone.From = gone.From.Add(-h.Waited)
		}
		c.instanceEnded(v, node, gone)
		if loss := c.unfencedLoss(v); loss != nil {
			c.begin(v.ID, *loss)
		}
	case cluster.EffectFoundStopped:
		c.update(v, &cluster.Span{From: c.time, State: cluster.SpanUnplanned, Why: fmt.Sprintf("%s was found stopped on %s", id, node)})
	case cluster.EffectActive:
		if e.Operation == "monitor" && c.s.Exclusive(h.Resource) && c.s.GrantFor(h.Resource, node) == nil { // its recovery stops both
			c.Upset = &cluster.Span{From: c.time, State: cluster.SpanUnplanned, Why: fmt.Sprintf("%s was also active on %s", id, node)}
		}
		c.update(v, nil)
	}
}

// reported records what has changed on a node while the cluster did not hear of it.
func (c *recorder) reported(m *cluster.Member) {
	if m == nil { // the same entry has removed it
		return
	}
	for _, v := range c.s.Agreed().Services() {
		var outage *cluster.Span
		if slices.Contains(c.Service(v).Now().On, m.Name) {
			outage = c.foundDown(v, m)
		}
		c.instanceEnded(v, m.Name, outage)
	}
}

// configured brings the records in line with a new configuration.
func (c *recorder) configured() {
	agreed, limit := c.s.Agreed(), c.spansEach()
	for _, r := range c.Services {
		switch v, now := agreed.ServiceOf(r.Name), r.Now(); {
		case (v == nil || v.ID != r.Name) && now.State != cluster.SpanRemoved:
			c.begin(r.Name, cluster.Span{From: c.time, State: cluster.SpanRemoved})
			c.editService(r.Name).Took = nil
		case now.State == cluster.SpanUnplanned && v.Stopped:
			c.begin(r.Name, cluster.Span{From: c.time, State: cluster.SpanPlanned, Why: toldToStop})
		case len(r.Spans) > limit:
			c.editService(r.Name).trim(limit)
		}
	}
	c.Services = pruneRemoved(c.Services)
	c.dropStatements(func(x cluster.Statement) bool { return !c.isConfigured(x) })
	for _, v := range agreed.Services() {
		if c.Service(v).Now().State != cluster.SpanServing {
			c.update(v, nil)
		}
	}
}
