package top

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
)

// resourceList is the map: a row for each resource, and a column for each node if they fit.
func (m *model) resourceList() list {
	l := list{empty: soft.say("There are no resources yet: 'ha apply FILE' configures them.")}
	nodes := m.mapColumns()
	if l.head = [][]line{headings("RESOURCE", "STATE   ")}; nodes == nil {
		l.head[0] = append(l.head[0], headings("ON", "NEXT")...)
	} else {
		l.head = append(l.head, []line{nil, nil}, []line{nil, soft.say("links")})
		for _, n := range nodes {
			for i, cell := range []line{strong.sayf("%-*s", markWidth, n.Name), nodeState(n), m.linkMarks(n)} {
				l.head[i] = append(l.head[i], cell)
			}
		}
	}
	l.head[0] = append(l.head[0], strong.say("IF A NODE FAILS"))
	if nodes != nil && m.status.Quorate && m.ready.err == nil && !m.foreseen() {
		l.head[1] = append(l.head[1], soft.say("(updating)"))
	}
	risks, nexts := m.nodeRisks(), map[string]string{}
	if m.foreseen() {
		for _, s := range m.report().Services {
			nexts[s.ID] = s.Next
		}
	}
	var add func(r, service *client.Resource, depth int)
	add = func(r, service *client.Resource, depth int) {
		on, risk, next := instances(r), risks[r.ID], nexts[r.ID]
		cells := []line{blanks(2 * depth).and(plain.say(r.ID)), m.resourceState(r)}
		if nodes == nil {
			where := listed(hosts(on))
			if r.Migration != nil {
				where = fmt.Sprintf("%s → %s %d %%", r.Migration.Source, r.Migration.Target, r.Migration.Percent())
			}
			cells = append(cells, plain.say(where), soft.say(next))
		}
		for _, n := range nodes {
			mark := addressMark(r, n.Name)
			if r.Migration != nil && r.Migration.Target == n.Name {
				mark = warn.sayf("… %d %%", r.Migration.Percent())
			}
			if mark == nil {
				mark = placeMark(on, n.Name, next)
			}
			cells = append(cells, mark)
		}
		if risk.Outcome != "" && m.foreseen() {
			cells = append(cells, outage(risk))
		} else if risk.Outcome != "" {
			cells = append(cells, soft.sayf("(%s)", outage(risk)))
		}
		l.rows = append(l.rows, row{r.ID, cells, service.ID + " " + r.Agent + " " + listed(hosts(on)), func() []line { return m.why(r, service.ID) }})
		if r.Backends != nil {
			l.rows = append(l.rows, row{r.ID + " backends", backendCells(r, nodes, depth+1), service.ID, func() []line { return m.why(r, service.ID) }})
		}
		for i := range r.Members {
			add(&r.Members[i], service, depth+1)
		}
	}
	all := slices.Clone(m.status.Resources)
	slices.SortStableFunc(all, func(a, b client.Resource) int { return m.rank(&a) - m.rank(&b) })
	for i := range all {
		add(&all[i], &all[i], 0)
	}
	return l
}

// nodeRisks has for each service the worst that the failure of one node does to it.
func (m *model) nodeRisks() map[string]report.Effect {
	risks := map[string]report.Effect{}
	for _, s := range m.report().Singles {
		if !slices.ContainsFunc(s.Faults, func(f report.Fault) bool { return strings.HasPrefix(string(f), "node:") }) {
			continue
		}
		for _, e := range s.Effects {
			if old := risks[e.Service]; !report.Fails(&old) && (report.Fails(&e) || e.Outage >= old.Outage) {
				risks[e.Service] = e
			}
		}
	}
	return risks
}

// rank puts fence devices last, and trouble first in a list so long that it could hide there.
func (m *model) rank(r *client.Resource) int {
	switch {
	case len(m.status.Resources) > 5 && m.troubled(r):
		return 0
	case strings.HasPrefix(r.Agent, "stonith:"):
		return 2
	}
	return 1
}

// troubled reports whether a critical problem names a resource or one of its members.
func (m *model) troubled(r *client.Resource) bool {
	return slices.ContainsFunc(m.problems(), func(p client.Warning) bool { return p.Object == r.ID && p.Severity == client.SeverityError }) ||
		slices.ContainsFunc(r.Members, func(member client.Resource) bool { return m.troubled(&member) })
}

// markWidth is that of the usual marks, which every node's column has room for, so that a move shifts none.
const markWidth = 10

// mapColumns returns the nodes, or nil if they leave the other columns too little room.
func (m *model) mapColumns() []client.Node {
	room := m.columns - m.sideWidth() - 40
	for _, n := range m.status.Nodes {
		room -= max(len(n.Name), markWidth) + 2
	}
	if room < 0 {
		return nil
	}
	return m.status.Nodes
}

func (m *model) resourceState(r *client.Resource) line {
	switch {
	case r.Maintenance:
		return warn.say("maintenance")
	case m.troubled(r):
		return bad.say(r.State)
	case !r.Managed:
		return warn.say("unmanaged")
	case r.Migration != nil:
		return warn.say("migrating")
	}
	return plain.say(r.State)
}

// instances lists where a resource or a member of it is active or starts.
func instances(r *client.Resource) []client.Instance {
	all := slices.Clone(r.On)
	for i := range all {
		all[i].Unknown = all[i].Unknown || r.Maintenance
	}
	for _, node := range r.Starting {
		all = append(all, client.Instance{Node: node, Role: "starting"})
	}
	for i := range r.Members {
		all = append(all, instances(&r.Members[i])...)
	}
	return all
}

func hosts(on []client.Instance) (names []string) {
	for _, i := range on {
		if i.Role == "promoted" {
			i.Node += " (promoted)"
		}
		if i.ServesInPart {
			i.Node += " (in part)"
		} else if i.Failed == client.FailedCheck {
			i.Node += " (unhealthy)"
		}
		if i.Paused {
			i.Node += " (paused)"
		}
		if i.Unknown {
			i.Node += "?"
		}
		if !slices.Contains(names, i.Node) {
			names = append(names, i.Node)
		}
	}
	return names
}

// placeMark says the gravest thing that holds of the instances on a node.
func placeMark(on []client.Instance, node, next string) line {
	var roles []string
	for _, i := range on {
		switch {
		case i.Node != node:
		case i.Unknown:
			return warn.say("? maybe")
		case i.ServesInPart:
			return warn.say("● in part")
		case i.Failed == client.FailedCheck:
			return bad.say("■ unhealthy")
		case i.Failed != "":
			return bad.say("■ failed")
		case i.Paused:
			return warn.say("○ paused")
		case i.Stopping:
			return warn.say("… stops")
		default:
			roles = append(roles, i.Role)
		}
	}
	// The status calls a copy "started" until it has been demoted once.
	isCopy := slices.Contains(roles, "unpromoted") || len(roles) > 0 && slices.ContainsFunc(on, func(i client.Instance) bool { return i.Role == "promoted" })
	switch {
	case slices.Contains(roles, "starting"):
		return warn.say("… starts")
	case slices.Contains(roles, "promoted"):
		return good.say("● ").and(strong.say("promoted"))
	case isCopy && node == next:
		return plain.say("○ next")
	case isCopy:
		return plain.say("○ replica")
	case len(roles) > 0:
		return good.say("● ").and(plain.say("runs"))
	case node == next:
		return soft.say("→ next")
	}
	return nil
}

// holds tells whether an instance is of a resource or of one of its members.
func holds(r *client.Resource, instance string) bool {
	return r.ID == cluster.ConfiguredID(instance) || slices.ContainsFunc(r.Members, func(member client.Resource) bool { return holds(&member, instance) })
}

// why says why a resource is where it is, and what failures would do to its service.
func (m *model) why(r *client.Resource, service string) []line {
	title := strong.say(r.ID).and(soft.sayf(" (%s) ", cmp.Or(r.Agent, r.Kind)), m.resourceState(r))
	if on := hosts(instances(r)); on != nil {
		title = title.and(plain.say(" on " + listed(on)))
	}
	var failures, risks []line
	for _, f := range m.status.Failures {
		if holds(r, f.Resource) {
			failures = append(failures, warn.say("▲ ").and(plain.sayf("%s %s of %s on %s: %s", moment(f.Time, m.now), f.Operation, f.Resource, f.Node, f.Outcome)))
		}
	}
	if failures != nil {
		failures = append(failures, command("ha resource cleanup "+r.ID))
	}
	for _, s := range m.report().Singles {
		if e := s.On(service); e != nil {
			risks = append(risks, plain.sayf("If %s: ", s.Text).and(effect(*e)))
		}
	}
	return slices.Concat([]line{title}, section("Health checks", failedChecks(r)), section("Backends", m.backends(r)), section("Failures", failures), section("Why"+m.dated(m.plan.index), m.reasons(r)),
		section("Failure forecast"+m.datedForecast(), risks), m.eventsOf(func(e *cluster.Event) bool { return holds(r, e.Resource) }))
}

func (m *model) reasons(r *client.Resource) (lines []line) {
	switch {
	case !m.status.Quorate && m.stateless(r):
		return []line{plain.sayf("%s has no quorum. It runs stateless services by itself, and does not know the state of the other nodes.", m.status.Node)}
	case !m.status.Quorate:
		return []line{plain.sayf("%s has no quorum, so it starts nothing, and does not know the state of the other nodes.", m.status.Node)}
	case r.Takeover != "":
		return []line{plain.say("VRRP elects its holder by health and priority.")}
	case m.plan.value == nil || m.plan.value.Plan == nil:
		return []line{m.plan.missing()}
	}
	for _, reason := range m.plan.value.Plan.Reasons {
		if !holds(r, reason.Instance) {
			continue
		}
		lines = append(lines, plain.sayf("%s %s", reason.Instance, reason.Summary))
		if reason.Promotion != "" {
			lines = append(lines, plain.say("  "+reason.Promotion))
		}
		for _, f := range reason.Because {
			lines = append(lines, soft.sayf("  %-10s %9s  %s", cmp.Or(f.Node, "everywhere"), f.Score, f.Constraint))
		}
	}
	return lines
}
