package history

import (
	"fmt"

	"linuxha/internal/cluster"
)

// finding records what a changed finding does to its service.
func (c *recorder) finding(x *cluster.AttributeChange) {
	id, is := cluster.OfChecks(c.s, x)
	m := c.s.Member(x.Node)
	if !is || m == nil {
		return
	}
	var outage *cluster.Span
	if cluster.InstanceOn(c.s, m, id).DownByChecks() {
		outage = c.unhealthy(id, m)
	}
	c.update(c.s.Agreed().ServiceOf(id), outage)
}

func (c *recorder) unhealthy(id string, m *cluster.Member) *cluster.Span {
	return &cluster.Span{From: c.time, State: cluster.SpanUnplanned, Why: c.s.Finding(m, id).Describe(id, m.Name)}
}

// followChecks makes the planned outage of a stateless service, or of its VRRP address, unplanned
// if an instance that should serve instead fails its check.
func (c *recorder) followChecks() {
	for _, v := range c.s.Agreed().Services() {
		if !v.Stateless && !v.VRRP || v.Stopped || c.Service(v).Now().State != cluster.SpanPlanned {
			continue
		}
		checked := v
		if v.VRRP {
			checked, _ = c.s.Behind(v.ID)
		}
		if failure := c.failedCheck(checked); failure != nil {
			c.begin(v.ID, *failure)
		}
	}
}

// failedCheck returns the first failure of a check of v, on a node that should run it.
func (c *recorder) failedCheck(v *cluster.Service) *cluster.Span {
	for i := 0; v != nil && i < len(c.s.Members); i++ {
		m := &c.s.Members[i]
		for _, id := range v.Parts {
			if cluster.InstanceOn(c.s, m, id).DownByChecks() && m.State == cluster.NodeOnline && !c.s.Vacates(m.Name, id) {
				return c.unhealthy(id, m)
			}
		}
	}
	return nil
}

// condition records the beginning and the end of a freeze as those of an outage.
func (c *recorder) condition(x *cluster.AttributeChange) {
	id, is := x.OfCondition()
	m := c.s.Member(x.Node)
	if !is || m == nil {
		return
	}
	v, since := c.s.Agreed().ServiceOf(id), m.Condition(id).FrozenSince.UTC()
	if since.IsZero() {
		c.update(v, nil)
		return
	}
	outage := &cluster.Span{From: c.time, State: cluster.SpanUnplanned, Why: fmt.Sprintf("%s was paused on %s for a handover that became overdue", id, m.Name)}
	if since.Before(c.time) { // by the clock of that node
		outage.From = since
	}
	for _, node := range c.Service(v).Now().On { // the source, until its stop
		c.instanceEnded(v, node, outage)
	}
}
