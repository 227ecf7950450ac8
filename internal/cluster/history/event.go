package history

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// events returns those of this entry.
func (c *recorder) events() []cluster.Event {
	return c.s.Events[max(0, len(c.s.Events)-int(c.s.NextEvent-c.before.NextEvent)):]
}

// keepEvents keeps the requests and the stages of failovers for longer than the event log does. Of a
// fencing that fails repeatedly only the first failure is kept, or it would push all others out.
func (c *recorder) keepEvents() {
	var stages []cluster.Event
	for _, e := range c.events() {
		failedBefore := func(o cluster.Event) bool { return o.Cause == e.Cause && o.Stage == "fence" && o.Severity == "error" }
		if e.Stage != "" && !(e.Stage == "fence" && e.Severity != "info" && slices.ContainsFunc(c.Stages, failedBefore)) {
			e.Text = cluster.Shortened(e.Text)
			stages = append(stages, e)
		}
		if by := e.Details[cluster.OrderedBy]; by != "" {
			e.Text, e.Details = cluster.Shortened(e.Text), cluster.Ordered(cluster.Shortened(by))
			c.Orders = appendWithin(c.Orders, cluster.MostOrders, e)
		}
	}
	if stages != nil {
		c.Stages = appendWithin(c.Stages, mostStages, stages...)
	}
}

// took returns how long a stage of a node's loss took, by the last event of this entry on it.
func (c *recorder) took(node, stage string) time.Duration {
	for _, e := range slices.Backward(c.events()) {
		if e.Node == node && e.Stage == stage {
			return e.Took
		}
	}
	return 0
}

// gap records the gap that an event reports. Two reports may overlap.
func (c *recorder) gap(e *cluster.Event) {
	g, ok := e.Gap()
	if n := len(c.Gaps); n > 0 {
		g.From = cluster.Later(g.From, c.Gaps[n-1].To)
	}
	if ok && g.To.After(g.From) {
		c.Gaps = appendWithin(c.Gaps, cluster.MostGaps, g)
	}
}

// followQuorum makes the outages of services in transit unplanned from when quorum was lost. The log
// learns of that loss only at its end.
func (c *recorder) followQuorum() {
	for _, e := range c.events() {
		if e.Details[cluster.QuorumLost] == "" {
			continue
		}
		lost, err := time.Parse(time.RFC3339, e.Details[cluster.QuorumLost])
		if err != nil {
			continue
		}
		for _, v := range c.s.Agreed().Services() {
			if c.Service(v).Now().State == cluster.SpanPlanned && c.inTransit(v) {
				c.begin(v.ID, cluster.Span{From: lost, State: cluster.SpanUnplanned, Why: "the cluster had no quorum"})
			}
		}
	}
}
