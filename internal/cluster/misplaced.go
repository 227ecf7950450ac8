package cluster

import "slices"

// Misplaced is a virtual IP on a node where the clone behind it does not work.
type Misplaced struct{ Address, Node, Clone string }

// findDirectAddresses returns the virtual IPs that can be misplaced. A balanced address forwards to
// other nodes, and the holder of a VRRP address is not chosen by the cluster.
func (a *Agreed) findDirectAddresses(c *Config) []VirtualIP {
	return slices.DeleteFunc(c.VirtualIPs(), func(ip VirtualIP) bool {
		own := a.ServiceOf(ip.ID)
		return ip.VRRP || ip.Balance != "" || own == nil || own.Stopped || !slices.Contains(own.Parts, ip.ID) || !a.ServiceOf(ip.Serves).IsPlainClone()
	})
}

// MisplacedAddresses returns the virtual IPs whose node has no working instance of their clone.
// nodesOf returns the nodes on which a service works.
func (s *State) MisplacedAddresses(nodesOf func(*Service) []string) (out []Misplaced) {
	if s.Stop != nil {
		return nil
	}
	a := s.Agreed()
	for _, ip := range a.directAddresses {
		own, served := a.ServiceOf(ip.ID), a.ServiceOf(ip.Serves)
		if on := nodesOf(own); len(on) == 1 && s.Member(on[0]) != nil && !slices.Contains(nodesOf(served), on[0]) {
			out = append(out, Misplaced{ip.ID, on[0], served.ID})
		}
	}
	return out
}

// followMisplaced records the time in which an address is misplaced as a halt. Its own spans go on
// saying where it runs, because placement and fencing read them.
func (c *chronicler) followMisplaced() {
	halted := map[string]bool{}
	for _, x := range c.s.MisplacedAddresses(func(v *Service) []string { return c.Service(v).Now().On }) {
		v, served := c.s.Agreed().ServiceOf(x.Address), c.s.Agreed().ServiceOf(x.Clone)
		now, fault := c.misplacement(v, served, c.s.Member(x.Node))
		switch was := c.HaltsOf(v).Now(); {
		case !was.Away() && len(c.Service(served).Now().On) > 0: // otherwise it is the clone's own outage
			if slices.Contains(c.before.Chronicle.Service(served).Now().On, x.Node) { // the end of an instance is backdated
				now.From = later(c.Service(v).Now().From, c.Service(served).Now().From)
			}
			c.beginHalt(v.ID, now)
		case was.State == SpanPlanned && fault:
			c.beginHalt(v.ID, now)
		}
		halted[v.ID] = true
	}
	for _, r := range c.Halts {
		v := c.s.Agreed().ServiceOf(r.Name)
		if !r.Now().Away() || halted[r.Name] || v != nil && slices.ContainsFunc(v.Parts, c.s.Agreed().IsReplicated) {
			continue
		}
		end := Span{From: c.time, State: SpanServing}
		if own := c.Service(v).Now(); own.Away() { // it is backdated, and the two must not overlap
			end.From = own.From
		}
		c.beginHalt(r.Name, end)
	}
}

// misplacement returns the halt of an address on m, and whether the instance there has failed.
func (c *chronicler) misplacement(v, served *Service, m *Member) (now Span, fault bool) {
	now = Span{From: c.time, State: SpanUnplanned, Why: shortened(served.ID + " was not ready on " + m.Name)}
	var stop *HistoryEntry
	for _, id := range served.Parts {
		h := m.HistoryOf(id)
		switch {
		case h == nil || h.Newest() == nil:
		case h.Newest().Failed() || c.s.Finding(m, id).State == CheckFailed:
			return now, true
		case h.Newest().Operation == "stop":
			stop = h.Newest()
		}
	}
	spans := c.Service(v).Spans
	switch n := len(spans); {
	case n > 1 && spans[n-2].Away() && spans[n-1].From.Equal(c.time): // the outage of its move goes on
		now.State, now.Cause, now.Why = spans[n-2].State, spans[n-2].Cause, shortened(spans[n-2].Why+", and "+now.Why)
	case stop != nil:
		now.State = c.stopped(served, m.Name, stop).State
	}
	return now, false
}
