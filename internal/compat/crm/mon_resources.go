package crm

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/scheduler"
)

type surveyed = scheduler.SurveyedResource

// active tells whether everything in r is active, or with any at least something.
func active(r *surveyed, any bool) bool {
	switch {
	case r.Kind == cluster.Primitive:
		return r.Active
	case r.Kind == cluster.Bundle:
		for _, parts := range r.Replicas {
			for _, p := range parts {
				if active(p, any) == any {
					return any
				}
			}
		}
		return !any
	case any:
		return slices.ContainsFunc(r.Parts, func(p *surveyed) bool { return active(p, true) })
	}
	return !slices.ContainsFunc(r.Parts, func(p *surveyed) bool { return !active(p, false) })
}

func (m *monitor) resourcesText(o *outline) {
	switch {
	case m.byNode && !m.inactive:
		return // they are with their nodes
	case m.byNode:
		o.section("Inactive Resources")
	case m.inactive:
		o.section("Full List of Resources")
	default:
		o.section("Active Resources")
	}
	before := o.b.Len()
	for _, r := range m.survey.Resources {
		all, some := active(r, false), active(r, true)
		if r.Implied || r.Removed && !all || m.byNode && all || !m.byNode && !some && !m.inactive || !m.wantsResource(r) {
			continue
		}
		m.resourceText(o, 1, r)
	}
	if o.b.Len() == before {
		o.item(1, "No %sresources", map[bool]string{true: "inactive ", false: map[bool]string{true: "", false: "active "}[m.inactive]}[m.byNode])
	}
}

func (m *monitor) resourceText(o *outline, depth int, r *surveyed) {
	switch r.Kind {
	case cluster.Primitive:
		o.item(depth, "%s", m.primitiveText(r, r.Name, currentNode(r)))
	case cluster.Group:
		m.groupText(o, depth, r)
	case cluster.Clone:
		m.cloneText(o, depth, r)
	case cluster.Bundle:
		m.bundleText(o, depth, r)
	}
}

func currentNode(r *surveyed) *scheduler.SurveyedNode {
	switch {
	case len(r.Nodes) > 0:
		return r.Nodes[0]
	case r.Pending != "" && r.Pending != "monitor":
		return r.PendingOn
	}
	return nil
}

// primitiveText says what a primitive instance is and does.
func (m *monitor) primitiveText(r *surveyed, name string, node *scheduler.SurveyedNode) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\t(%s):\t", name, r.Agent)
	if r.Removed {
		b.WriteString(" ORPHANED")
	}
	if role := m.role(r); r.Failed {
		b.WriteString(" FAILED")
		if role == "Promoted" {
			b.WriteString(" " + role)
		}
	} else {
		b.WriteString(" " + m.state(r))
	}
	if len(r.Nodes) > 1 || m.plain {
		node = nil
	}
	if node != nil {
		b.WriteString(" " + node.Name)
	}
	if m.role(r) == "Stopped" {
		if code := m.failedProbe(r, node); code != 0 {
			fmt.Fprintf(&b, " (%s) ", resultText(code))
		}
	}
	var flags []string
	add := func(is bool, text string) {
		if is {
			flags = append(flags, text)
		}
	}
	add(node != nil && !node.Online && node.Unclean, "UNCLEAN")
	add(node != nil && node.Name == r.LockedTo, "LOCKED")
	add(r.Pending == "monitor", "Monitoring")
	switch {
	case strings.EqualFold(r.Target, "stopped"):
		add(true, "disabled")
	case disabled(r, m.promotable[r]):
		add(true, "target-role:"+r.Target)
	}
	add(r.Blocked, "blocked")
	add(!r.Blocked && !r.Managed, "unmanaged")
	add(r.FailureIgnored, "failure ignored")
	if len(flags) > 0 {
		fmt.Fprintf(&b, " (%s)", strings.Join(flags, ", "))
	}
	if len(r.Nodes) > 1 && !m.plain {
		if r.Config != nil && r.Config.Description != "" {
			b.WriteString(" " + r.Config.Description)
		}
		b.WriteString(" [ " + nodeNames(r.Nodes) + " ]")
	}
	return b.String()
}

// bare is primitiveText without the nodes.
func (m *monitor) bare(r *surveyed) string {
	plain := *m
	plain.plain = true
	return plain.primitiveText(r, r.Name, nil)
}

func nodeNames(nodes []*scheduler.SurveyedNode) string {
	names := make([]string, len(nodes))
	for i, n := range nodes {
		names[i] = n.Name
	}
	return strings.Join(names, " ")
}

// failedProbe returns the result that says why a resource cannot be on a node (nil: on
// any), 0 if there is none.
func (m *monitor) failedProbe(r *surveyed, node *scheduler.SurveyedNode) int {
	for i := range m.status.Nodes {
		s := &m.status.Nodes[i]
		if node != nil && node.ID != s.ID {
			continue
		}
		for j := range s.History {
			for k := range s.History[j].Operations {
				op := &s.History[j].Operations[k]
				if cluster.ConfiguredID(s.History[j].ID) == cluster.ConfiguredID(r.Name) && masked(op) && op.Failed() {
					return op.RC
				}
			}
		}
	}
	return 0
}

// masked tells whether a probe only says that its resource cannot be there at all.
func masked(op *cluster.HistoryEntry) bool {
	return op.Operation == "monitor" && op.IntervalMS == 0 && (op.RC == cluster.CodeArgs || op.RC == cluster.CodeNotInstalled || op.Status == cluster.StatusNotInstalled)
}

// notes are put in brackets behind the name of a collective.
func (m *monitor) notes(r *surveyed, first ...string) string {
	notes := slices.DeleteFunc(first, func(s string) bool { return s == "" })
	if !r.Managed {
		notes = append(notes, "unmanaged")
	}
	if disabled(r, r.Promotable || m.promotable[r]) {
		notes = append(notes, "disabled")
	}
	if len(notes) == 0 {
		return ""
	}
	return " (" + strings.Join(notes, ", ") + ")"
}

func (m *monitor) groupText(o *outline, depth int, r *surveyed) {
	idle, shown := 0, []*surveyed{}
	for _, p := range r.Parts {
		if !active(p, true) {
			idle++
			if !m.inactive {
				continue
			}
		}
		shown = append(shown, p)
	}
	if len(shown) == 0 {
		return
	}
	note := ""
	if idle > 0 && !m.inactive {
		note = plural(idle, "member") + " inactive"
	}
	o.item(depth, "Resource Group: %s%s:", r.ID, m.notes(r, note))
	for _, p := range shown {
		m.resourceText(o, depth+1, p)
	}
}

// cloneText lists the nodes of instances that do nothing special, and tells of each other one.
func (m *monitor) cloneText(o *outline, depth int, r *surveyed) {
	o.item(depth, "Clone Set: %s [%s]%s:", r.ID, r.Config.Children[0].ID,
		m.notes(r, map[bool]string{true: "promotable"}[r.Promotable], map[bool]string{true: "unique"}[r.Unique]))
	lists := map[string][]string{}
	used := map[string]bool{}
	for _, p := range r.Parts {
		var places []*scheduler.SurveyedNode
		special, role, busy := false, "", false
		primitives([]*surveyed{p}, func(x *surveyed) {
			special = special || x.Removed || !x.Managed || x.Failed
			busy = busy || x.Pending != ""
			if role == "" || m.role(x) == "Promoted" {
				role = m.role(x)
			}
			for _, n := range x.Nodes {
				used[n.Name] = true
				if !slices.Contains(places, n) {
					places = append(places, n)
				}
			}
		})
		some := active(p, true)
		switch {
		case r.Unique && (some || !r.Removed), busy,
			some && (special || !active(p, false) || len(places) != 1 || !places[0].Online && places[0].Unclean):
			m.resourceText(o, depth+1, p)
		case some && role == "Promoted":
			lists["Promoted"] = append(lists["Promoted"], places[0].Name)
		case some && r.Promotable:
			lists["Unpromoted"] = append(lists["Unpromoted"], places[0].Name)
		case some:
			lists["Started"] = append(lists["Started"], places[0].Name)
		}
	}
	running := 0
	for _, name := range []string{"Promoted", "Unpromoted", "Started"} {
		if len(lists[name]) > 0 {
			slices.Sort(lists[name])
			o.item(depth+1, "%s: [ %s ]", name, strings.Join(lists[name], " "))
			running += len(lists[name])
		}
	}
	if !m.inactive || r.Unique || r.Instances <= running {
		return
	}
	stopped := map[string][]string{}
	for i := range m.survey.Nodes {
		n := &m.survey.Nodes[i]
		if used[n.Name] || n.Kind == cluster.NodeBundle {
			continue
		}
		state := "Stopped"
		if code := m.failedProbe(&surveyed{Name: r.Config.Children[0].ID}, n); code != 0 {
			state += " (" + resultText(code) + ")"
		} else if strings.EqualFold(r.Target, "stopped") {
			state += " (disabled)"
		}
		stopped[state] = append(stopped[state], n.Name)
	}
	var states []string
	for state := range stopped {
		states = append(states, state)
	}
	slices.Sort(states)
	for _, state := range states {
		o.item(depth+1, "%s: [ %s ]", state, strings.Join(stopped[state], " "))
	}
}

func (m *monitor) bundleText(o *outline, depth int, r *surveyed) {
	set, notes := "", ""
	if len(r.Replicas) > 1 {
		set = " set"
	}
	if r.Unique {
		notes += " (unique)"
	}
	if !r.Managed {
		notes += " (unmanaged)"
	}
	o.item(depth, "Container bundle%s: %s [%s]%s:", set, r.ID, r.Config.Bundle.Image, notes)
	for _, parts := range r.Replicas {
		var container, shown, connection *surveyed
		for _, p := range parts {
			switch {
			case p.ID == r.ID+"-"+r.Config.Bundle.Engine+"-"+lastPart(p.ID):
				container = p
			case p.Agent.Type == "remote":
				connection = p
			case inside(r, p):
				shown = p
			}
		}
		if container == nil {
			continue
		}
		name := container.Name
		if connection != nil {
			name = connection.Name
		}
		if shown == nil {
			shown = container
		}
		if container.Address != "" {
			name += " (" + container.Address + ")"
		}
		o.item(depth+1, "%s", m.primitiveText(shown, name, currentNode(container)))
	}
}

func lastPart(id string) string { return id[strings.LastIndexByte(id, '-')+1:] }
