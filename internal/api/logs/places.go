package logs

import (
	"cmp"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/event"
)

// place is one log.
type place struct {
	name string // of the resource, as operations use it
	node string
}

// primitive is a resource that has a log.
type primitive struct {
	id     string
	cloned bool
}

// primitivesOf returns the members of the requested resource that have a log, in starting order.
func primitivesOf(s *cluster.State, id string) ([]primitive, *client.Refusal) {
	top := s.Config.FindResource(id)
	if top == nil {
		return nil, event.Refuse(cluster.RefusedNotFound, "there is no resource %.60q", id)
	}
	var found []primitive
	var others []string
	var walk func(r *cluster.Resource)
	walk = func(r *cluster.Resource) {
		for i := range r.Children {
			walk(&r.Children[i])
		}
		if r.Kind != cluster.Primitive {
			return
		}
		agent, _ := s.Config.ParamsOf(r)
		keepsLog := agent.MayBeUnit() || builtin.CapabilitiesOf(agent).Logs
		if keepsLog || slices.ContainsFunc(s.Config.ChecksOf(r), settings.RunsCommand) {
			service := s.Agreed().ServiceOf(r.ID)
			found = append(found, primitive{r.ID, service != nil && service.Kind == cluster.Clone})
		} else {
			others = append(others, agent.String())
		}
	}
	if walk(top); found != nil {
		return found, nil
	}
	agent, _ := s.Config.ParamsOf(top)
	if n := cluster.NamedServiceOf(s, id); n != nil && n.Name != id && cluster.IsAddressAgent(agent) {
		if _, no := primitivesOf(s, n.Name); no == nil {
			return nil, event.Refuse(cluster.RefusedInvalid, "%s has no log of its own; for that of its service, run 'ha resource logs %s'", id, n.Name)
		}
	}
	var with []string
	for _, d := range builtin.All() {
		if d.Logs {
			with = append(with, d.Agent.String())
		}
	}
	slices.Sort(others)
	return nil, event.Refuse(cluster.RefusedInvalid, "%s has no log that the cluster can read: it uses %s, and only %s and systemd units have one\n"+
		"'ha events --resource %[1]s' shows its operations and failures; for more, see the service's own log on its node",
		id, strings.Join(slices.Compact(others), ", "), strings.Join(with, ", "))
}

// places returns the logs of a primitive: on the given node, or else where it runs, or else
// where it ran last.
func (p primitive) places(s *cluster.State, node string) []place {
	var active, ran []place
	var newest int64
	for i := range s.Members {
		m := &s.Members[i]
		for j := range m.History {
			h := &m.History[j]
			if cluster.ConfiguredID(h.ID) != p.id || node != "" && node != m.Name {
				continue
			}
			at := place{h.ID, m.Name}
			if runs(s, at) {
				active = append(active, at)
			} else if last := h.Newest(); last != nil && (last.Operation != "monitor" || last.IntervalMS > 0) { // more than a probe
				if !p.cloned && last.LastRCChange < newest {
					continue
				}
				if newest = last.LastRCChange; !p.cloned {
					ran = nil
				}
				ran = append(ran, at)
			}
		}
	}
	if active != nil {
		return active
	}
	// Histories have only whole seconds, and a fencing or a cleanup erases them. Events expire.
	if started := p.starts(s, node, 0); started != nil && (!p.cloned || ran == nil) {
		return started[len(started)-1:]
	}
	if ran == nil && node != "" {
		return []place{{p.id, node}}
	}
	return ran
}

// starts returns where the primitive was started, also in vain, by the events after a number.
func (p primitive) starts(s *cluster.State, node string, after uint64) (started []place) {
	first, _ := slices.BinarySearchFunc(s.Events, after+1, func(e cluster.Event, n uint64) int { return cmp.Compare(e.Number, n) })
	for _, e := range s.Events[first:] {
		if cluster.ConfiguredID(e.Resource) != p.id || e.Details[cluster.OfOperation] != "start" || node != "" && node != e.Node {
			continue
		}
		if s.Exclusive(e.Resource) {
			started = append(started, place{e.Resource, e.Node})
		} else {
			started = append(started, place{p.id, e.Node})
		}
	}
	return started
}

// runs reports whether a resource is starting or active on a node, or was when that was lost.
func runs(s *cluster.State, at place) bool {
	m := s.Member(at.node)
	if m == nil {
		return false
	}
	h := m.HistoryOf(at.name)
	return h != nil && h.Active() || s.GrantFor(at.name, at.node) != nil
}
