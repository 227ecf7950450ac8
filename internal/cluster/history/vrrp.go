package history

import (
	"cmp"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// followAddresses records the changes of the VRRP addresses that none of their operations has caused.
func (c *recorder) followAddresses() {
	for _, v := range c.s.Agreed().Services() {
		if !v.VRRP {
			continue
		}
		holders := c.Service(v).Now().On
		if !c.s.Facts.Service(v).Down() || len(holders) == 0 {
			c.update(v, nil)
			continue
		}
		outage := c.unanswered(v, holders[0])
		if unseen := c.timeInShutdown(holders[0]); unseen > 0 && !c.hasSpeaker(v) {
			outage.From, outage.Uncertain = c.time.Add(-unseen), unseen
			c.instanceEnded(v, holders[0], outage)
		} else {
			c.update(v, outage)
		}
	}
}

// hasSpeaker reports whether a node that stays can take a VRRP address over.
func (c *recorder) hasSpeaker(v *cluster.Service) bool {
	return slices.ContainsFunc(c.s.Members, func(m cluster.Member) bool { return m.State == cluster.NodeOnline && m.MayRun(v.ID) })
}

// timeInShutdown returns for how long a node that shuts down may have failed its clients without a check's
// knowledge. The host stops the back ends at the same time as the daemon.
func (c *recorder) timeInShutdown(node string) time.Duration {
	const longest = 2 * time.Second
	now := c.Node(node).Now()
	if now.State != string(cluster.NodeLeaving) {
		return 0
	}
	return min(c.time.Sub(now.From), longest)
}

// unanswered returns the outage of a VRRP address that a node has served until this entry.
func (c *recorder) unanswered(v *cluster.Service, node string) *cluster.Span {
	m := c.s.Member(node)
	served, _ := c.s.Behind(v.ID)
	if c.Service(served).Now().Away() {
		return new(c.Service(served).Now())
	}
	stops := func(id string) bool { return c.before.StopIsPlanned(node, id) || c.s.StopIsPlanned(node, id) }
	switch {
	case m == nil || c.s.Vacates(node, v.ID) || c.restartOf(v) != nil || served != nil && slices.ContainsFunc(served.Parts, stops):
		return &cluster.Span{State: cluster.SpanPlanned, Why: node + " handed it over"}
	case m.Claim(v.ID).Holds && c.s.Undelivered(v.ID, node):
		return new(c.undelivered(node))
	case m.HoldsAddress(v.ID):
		return &cluster.Span{State: cluster.SpanUnplanned, Why: "its service did not work on " + node}
	}
	return &cluster.Span{State: cluster.SpanUnplanned, Why: node + " stopped answering for it", Code: cluster.OutageUnanswered}
}

// speakerStopped gives its true cause to an outage that a stop has begun. A speaker reports that it
// has given up its address before its stop ends.
func (c *recorder) speakerStopped(v *cluster.Service, node string, e *cluster.HistoryEntry) {
	const reportDelay = time.Second
	cause, spans := c.stopped(v, node, e), cmp.Or(c.Service(v), &cluster.Record{}).Spans
	for i := 1; i < len(spans); i++ {
		if s := spans[i]; s.Code == cluster.OutageUnanswered && slices.Contains(spans[i-1].On, node) && s.From.After(cause.From.Add(-reportDelay)) {
			s.State, s.Why, s.Code = cause.State, cluster.Shortened(cause.Why), cause.Code
			c.editService(v.ID).Spans = slices.Replace(slices.Clone(spans), i, i+1, s)
			return
		}
	}
}
