package cluster

import (
	"slices"
	"time"
)

// holderPrefix begins the transient attribute by which a node reports that it holds the VRRP
// address whose id follows. Only the availability history reads it.
const holderPrefix = PrivateAttribute + "#holds-"

// SetHeld returns the commands after which m has reported that it holds these addresses and no others.
func (m *Member) SetHeld(ids []string) []Command {
	values := map[string]string{}
	for _, id := range ids {
		values[id] = "true"
	}
	return m.setPrefixed(holderPrefix, values)
}

// Behind returns the service that a virtual IP serves, or nil, and whether the address is balanced.
// Otherwise clients reach only the instance on its holder.
func (s *State) Behind(address string) (served *Service, balanced bool) {
	r := s.Config.FindResource(address)
	return s.Agreed().ServiceOf(s.Config.Param(r, ServesParam)), s.Config.Param(r, BalanceParam) != ""
}

// answering returns the speakers that hold a VRRP address, and can serve its clients.
func (s *State) answering(v *Service, speakers []string) []string {
	speakers = slices.DeleteFunc(speakers, func(node string) bool { return s.Member(node).Attribute(holderPrefix+v.ID) == "" })
	if served, balanced := s.Behind(v.ID); served != nil {
		on, _ := s.Serving(served)
		speakers = slices.DeleteFunc(speakers, func(node string) bool { return len(on) == 0 || !balanced && !slices.Contains(on, node) })
	}
	return speakers
}

// followAddresses records the changes of the VRRP addresses that none of their operations has caused.
func (c *chronicler) followAddresses() {
	for _, v := range c.s.Agreed().services {
		if !v.VRRP {
			continue
		}
		var away *Span
		if on, _ := c.serving(v); len(on) == 0 && len(c.Service(v).Now().On) > 0 {
			away = c.unanswered(v, c.Service(v).Now().On[0])
		}
		c.look(v, away)
	}
}

// unanswered returns the outage of a VRRP address that a node has served until this entry.
func (c *chronicler) unanswered(v *Service, node string) *Span {
	m := c.s.Member(node)
	served, _ := c.s.Behind(v.ID)
	if c.Service(served).Now().Away() {
		return new(c.Service(served).Now())
	}
	switch {
	case m == nil || c.s.Vacates(node, v.ID) || c.s.Restarting(v.ID) || served != nil && slices.ContainsFunc(served.Parts, func(id string) bool { return c.s.StopIsPlanned(node, id) }):
		return &Span{State: SpanPlanned, Why: node + " handed it over"}
	case m.Attribute(holderPrefix+v.ID) != "":
		return &Span{State: SpanUnplanned, Why: "its service did not work on " + node}
	}
	return &Span{State: SpanUnplanned, Why: stoppedAnswering(node)}
}

func stoppedAnswering(node string) string { return node + " stopped answering for it" }

// speakerStopped gives its true cause to an outage that a stop has begun. A speaker reports that it
// has given up its address before its stop ends.
func (c *chronicler) speakerStopped(v *Service, node string, e *HistoryEntry) {
	const reportDelay = time.Second
	cause := c.stopped(v, node, e)
	if c.s.FormatInUse() < FormatSiteOutages || c.Service(v) == nil {
		return
	}
	if i := slices.IndexFunc(c.Service(v).Spans, func(s Span) bool {
		return s.Why == stoppedAnswering(node) && s.From.After(cause.From.Add(-reportDelay))
	}); i >= 0 {
		r := c.editService(v.ID)
		r.Spans = slices.Clone(r.Spans)
		r.Spans[i].State, r.Spans[i].Why = cause.State, shortened(cause.Why)
	}
}

// LastOperation returns when an operation of a primitive last began on any member, to the second.
func (s *State) LastOperation(id string) (last time.Time) {
	for i := range s.Members {
		if h := s.Members[i].HistoryOf(id); h != nil && h.Newest() != nil {
			last = later(last, time.Unix(h.Newest().LastRun, 0))
		}
	}
	return last
}
