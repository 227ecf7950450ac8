package api

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/settings"
)

// resources tells of each configured resource where it is, and how it does; and which
// ones are idle: they should run, and are stopped. It warns of those that lack a primary.
func resources(s *cluster.State, nodes []Node, now time.Time) (out []Resource, idle []string, unpromoted []Warning) {
	options := s.Config.At(now)
	d := deriver{state: s, options: options, maintenance: options.Cluster().Maintenance, nodes: map[string]*Node{}, starting: map[string][]string{}}
	for i := range nodes {
		n := &nodes[i]
		d.nodes[n.Name] = n
		for _, instance := range n.Starting {
			id := cluster.ConfiguredID(instance)
			d.starting[id] = append(d.starting[id], n.Name)
		}
	}
	d.readHistories()
	for i := range s.Config.Resources {
		out = append(out, d.resource([]*cluster.Resource{&s.Config.Resources[i]}))
	}
	if options.Cluster().StopAll {
		return out, nil, nil
	}
	return out, d.idle, d.unpromoted
}

type deriver struct {
	state       *cluster.State
	options     *cluster.Evaluation
	maintenance bool // of the whole cluster
	nodes       map[string]*Node
	starting    map[string][]string   // nodes, by resource
	on          map[string][]Instance // by resource
	failed      map[string]bool       // resources with a failed operation anywhere
	idle        []string
	unpromoted  []Warning
}

// readHistories goes through them once, however many resources there are.
func (d *deriver) readHistories() {
	d.on, d.failed = map[string][]Instance{}, map[string]bool{}
	for i := range d.state.Members {
		m := &d.state.Members[i]
		for j := range m.History {
			h := &m.History[j]
			id := cluster.ConfiguredID(h.ID)
			if n := d.nodes[m.Name]; h.Active() {
				d.on[id] = append(d.on[id], Instance{Node: m.Name, Role: historyRole(h), Unknown: n.State == "unclean" || n.Detached, Failed: failedNow(h)})
			}
			for k := range h.Operations {
				d.failed[id] = d.failed[id] || h.Operations[k].Failed()
			}
		}
	}
}

// resource describes the last resource of a path, which begins at the top.
func (d *deriver) resource(path []*cluster.Resource) Resource {
	r, says := path[len(path)-1], d.options.Resource(path)
	maintenance := says.Maintenance || d.maintenance
	out := Resource{
		ID: r.ID, Kind: string(r.Kind), Agent: r.Agent.String(), Managed: says.Managed && !maintenance, Maintenance: maintenance,
		Target: cluster.Value(r.Meta, settings.TargetRole.Name), // as it is written there: a restart writes it again
	}
	for i := range r.Children {
		out.Members = append(out.Members, d.resource(append(slices.Clip(path), &r.Children[i])))
	}
	if r.Kind != cluster.Primitive {
		out.State = together(out.Members)
		out.Maintenance = out.Maintenance || len(out.Members) > 0 && !slices.ContainsFunc(out.Members, func(m Resource) bool { return !m.Maintenance })
		return out
	}
	out.On = d.on[r.ID]
	out.Starting = d.starting[r.ID]
	out.Maintenance = out.Maintenance || len(out.On) > 0 && !slices.ContainsFunc(out.On, func(i Instance) bool { return !d.nodes[i.Node].Maintenance && !d.nodes[i.Node].Detached })
	out.State = d.stateOf(r.ID, &out)
	d.checkPromotion(path, &out, says.Target)
	if out.State == "stopped" && says.Target != settings.RoleStopped && out.Managed && !r.Agent.IsFence() && !ticketed(d.state, path) {
		d.idle = append(d.idle, r.ID)
	}
	return out
}

// stateOf sums up where a primitive is, and how it does there.
func (d *deriver) stateOf(id string, r *Resource) string {
	if c := d.state.Culprit(id); c != nil && c.Blocked != "" {
		return "blocked"
	}
	state := ""
	for _, i := range r.On {
		one := i.Role
		switch {
		case i.Unknown:
			one = "unknown"
		case i.Failed == "stop":
			return "blocked"
		case i.Failed != "":
			one = "failed"
		}
		troubled := func(s string) bool { return s == "unknown" || s == "failed" }
		switch {
		case state == "", one == "promoted" && !troubled(state):
			state = one
		case state != one && (troubled(state) || troubled(one)):
			state = "partial"
		}
	}
	switch {
	case state != "":
		return state
	case len(r.Starting) > 0:
		return "starting"
	case !strings.EqualFold(r.Target, "Stopped") && d.failed[id]:
		return "failed"
	}
	return "stopped"
}

// failedNow returns the newest operation of an active resource if it has failed, else "".
func failedNow(h *cluster.ResourceHistory) string {
	if e := h.Newest(); e != nil && e.Failed() {
		return e.Operation
	}
	return ""
}

// degraded warns of what runs, but not as it should, by the word of its agent.
func degraded(s *cluster.State) (out []Warning) {
	for i := range s.Members {
		m := &s.Members[i]
		for j := range m.History {
			if e := m.History[j].Newest(); e != nil && e.Degraded() {
				out = append(out, Warning{Code: "degraded", Severity: "warning", Text: fmt.Sprintf("%s on %s runs, but not as it should: %s", m.History[j].ID, m.Name, e.Outcome())})
			}
		}
	}
	return out
}

// historyRole reads the role of an active resource from its history: that of
// the last operation that changed it.
func historyRole(h *cluster.ResourceHistory) string {
	role, last := "started", -1
	for _, e := range h.Operations {
		if e.CallID < last || e.RC != cluster.CodeOK && e.RC != cluster.CodePromoted {
			continue
		}
		switch e.Operation {
		case "start", "migrate_from":
			role, last = "started", e.CallID
		case "promote":
			role, last = "promoted", e.CallID
		case "demote":
			role, last = "unpromoted", e.CallID
		case "monitor":
			if e.RC == cluster.CodePromoted {
				role, last = "promoted", e.CallID
			}
		}
	}
	return role
}

// together is the state of a collective: its members' if they agree.
func together(members []Resource) string {
	state := ""
	for _, m := range members {
		switch {
		case state == "":
			state = m.State
		case state != m.State:
			return "partial"
		}
	}
	if state == "" {
		return "stopped"
	}
	return state
}
