package history

import (
	"slices"

	"linuxha/internal/cluster"
)

// followUnserved records a halt while the service behind an address is down, or the address is
// misplaced. Its own spans go on saying where it runs.
func (c *recorder) followUnserved() {
	halted := map[string]bool{}
	for _, ip := range c.s.Agreed().PlacedAddresses() {
		v := c.s.Agreed().ServiceOf(ip.ID)
		if now := c.outageBehind(v, ip.Serves); now.Away() && !halted[v.ID] {
			halted[v.ID] = true
			if now.State != c.HaltsOf(v).Now().State {
				c.beginHalt(v.ID, now)
			}
		}
	}
	for _, x := range c.s.MisplacedAddresses(func(v *cluster.Service) []string { return c.Service(v).Now().On }) {
		v, served := c.s.Agreed().ServiceOf(x.Address), c.s.Agreed().ServiceOf(x.Clone)
		if halted[v.ID] {
			continue
		}
		now, fault := c.misplacement(v, served, c.s.Member(x.Node))
		switch was := c.HaltsOf(v).Now(); {
		case !was.Away() && len(c.Service(served).Now().On) > 0: // otherwise the clone is yet to start
			if slices.Contains(c.past.Service(served).Now().On, x.Node) { // the end of an instance is backdated
				now.From = cluster.Later(c.Service(v).Now().From, c.Service(served).Now().From)
			}
			c.beginHalt(v.ID, now)
		case was.State == cluster.SpanPlanned && fault:
			c.beginHalt(v.ID, now)
		}
		halted[v.ID] = true
	}
	for _, id := range c.s.Agreed().ClaimedAddresses() {
		v := c.s.Agreed().ServiceOf(id)
		// A start may end just before the report of its claim arrives, and that is no outage.
		if on := c.Service(v).Now().On; !v.VRRP && len(on) == 1 && c.s.Member(on[0]) != nil && c.s.Undelivered(id, on[0]) {
			open := c.HaltsOf(v).Now().Away()
			if r := c.s.Member(on[0]).Claim(id); !open && r.Holds && (r.Failure != "" || !c.before.Undelivered(id, on[0])) {
				c.beginHalt(v.ID, c.undelivered(on[0]))
			}
			halted[v.ID] = true
		}
	}
	for _, r := range c.Halts {
		v := c.s.Agreed().ServiceOf(r.Name)
		if !r.Now().Away() || halted[r.Name] || v != nil && slices.ContainsFunc(v.Parts, c.s.Agreed().IsReplicated) {
			continue
		}
		end := cluster.Span{From: c.time, State: cluster.SpanServing}
		if own := c.Service(v).Now(); own.Away() { // it is backdated, and the two must not overlap
			end.From = own.From
		}
		c.beginHalt(r.Name, end)
	}
}

func (c *recorder) undelivered(node string) cluster.Span {
	return cluster.Span{From: c.time, State: cluster.SpanUnplanned, Why: "the network did not deliver it to " + node}
}

// outageBehind returns the outage of the resource that the running address v serves, if it has one.
func (c *recorder) outageBehind(v *cluster.Service, resource string) cluster.Span {
	served := c.s.Agreed().ServiceOf(resource)
	own, outage := c.Service(v).Now(), c.Service(served).Now()
	if len(own.On) == 0 || outage.State == cluster.SpanServing {
		return cluster.Span{}
	}
	m, halted := c.s.Member(own.On[0]), c.HaltsOf(v).Now().Away()
	if m == nil {
		return cluster.Span{}
	}
	if served.Kind == cluster.Group && resource != served.ID { // a member can work without the rest of its group
		on, _ := c.s.Serving(&cluster.Service{ID: resource, Kind: cluster.Primitive, Parts: []string{resource}})
		if len(on) > 0 || !halted && slices.Contains(m.Unsure, resource) { // a cleanup is no outage
			return cluster.Span{}
		}
	}
	if !outage.Away() { // it has never served, and its first start is no outage unless it fails
		if now, fault := c.misplacement(v, served, m); fault {
			return now
		}
		return c.HaltsOf(v).Now() // an open halt lasts through the retries
	}
	if c.past.Service(served).Now().Away() { // it has not concerned the address so far
		outage.From = c.time
	}
	outage.From = cluster.Later(own.From, outage.From)
	return outage
}

// misplacement returns the halt of an address on m, and whether the instance there has failed.
func (c *recorder) misplacement(v, served *cluster.Service, m *cluster.Member) (now cluster.Span, fault bool) {
	now = cluster.Span{From: c.time, State: cluster.SpanUnplanned, Why: cluster.Shortened(served.ID + " was not ready on " + m.Name)}
	var stop *cluster.HistoryEntry
	for _, id := range served.Parts {
		h := m.HistoryOf(id)
		switch {
		case h == nil || h.Newest() == nil:
		case h.Newest().Failed() || c.s.Finding(m, id).State == cluster.CheckFailed:
			return now, true
		case h.Newest().Operation == "stop":
			stop = h.Newest()
		}
	}
	spans := c.Service(v).Spans
	switch n := len(spans); {
	case n > 1 && spans[n-2].Away() && spans[n-1].From.Equal(c.time): // the outage of its move goes on
		now.State, now.Cause, now.Why = spans[n-2].State, spans[n-2].Cause, cluster.Shortened(spans[n-2].Why+", and "+now.Why)
	case stop != nil:
		now.State = c.stopped(served, m.Name, stop).State
	}
	return now, false
}
