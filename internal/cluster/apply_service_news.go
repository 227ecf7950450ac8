package cluster

import (
	"fmt"
	"slices"
	"strings"
)

// serviceNews replaces the last notice of a service. A leader repeats a change whose outcome it does not
// know, so one that does not follow the present notice is ignored.
func (a *applier) serviceNews(news *ServiceNews) {
	o, n := &a.s.Outbox, news.Notice
	last := LastServiceNotice(o, n.Object)
	isFirst := last == nil && n.Replaces == nil
	replacesLast := last != nil && n.Replaces != nil && n.Replaces.Time.Equal(last.Time)
	follows := isFirst || replacesLast
	if !follows || !SelectsServices(a.s) {
		return
	}
	current := &n
	if !news.Quiet {
		current = a.notify(n)
	}
	o.Services = slices.DeleteFunc(slices.Clone(o.Services), func(x *Notice) bool { return x == last })
	if !news.Removed {
		o.Services = append(o.Services, current)
	}
}

// LastServiceNotice returns what the recipients know of a service, or nil.
func LastServiceNotice(o *Outbox, name string) *Notice {
	if i := slices.IndexFunc(o.Services, func(n *Notice) bool { return n.Object == name }); i >= 0 {
		return o.Services[i]
	}
	return nil
}

// SelectsServices reports whether any alert is sent the states of services.
func SelectsServices(s *State) bool { return s.Alerting() && selectsServices(&s.Config) }

func selectsServices(c *Config) bool {
	return slices.ContainsFunc(c.Alerts, func(a Alert) bool { return slices.Contains(a.Select, TopicServices) })
}

// recordMove adds an event if the clients of a service now arrive at other nodes than before. The
// instances of a plain clone come and go without moving it.
func (t *tracker) recordMove(v *Service, before ServiceFacts, on []string) {
	named := NamedServiceOf(t.s, v.ID)
	if t.s.FormatInUse() < FormatServiceNews || named == nil || named.Front() != v || v.IsPlainClone() {
		return
	}
	former := slices.Concat(before.On, before.LastOn)
	left := slices.DeleteFunc(former, func(node string) bool { return slices.Contains(on, node) })
	if len(left) == 0 {
		return
	}
	from, to := strings.Join(left, ", "), strings.Join(on, ", ")
	t.event(Event{
		Kind: "service", Node: on[0], Resource: v.ID, Text: fmt.Sprintf("%s has moved from %s to %s", named.Name, from, to),
		Details: map[string]string{"service": named.Name, "from": from, "to": to},
	})
}
