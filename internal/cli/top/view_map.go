package top

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/view/status"
)

// resourceList is the map: a row for each service and each of its parts, and a column for each node if they fit.
func (m *model) resourceList() list {
	l := list{empty: soft.say("There are no resources yet: 'ha apply FILE' configures them.")}
	nodes := m.mapColumns()
	if l.head = [][]line{headings("SERVICE", "STATE   ")}; nodes == nil {
		l.head[0] = append(l.head[0], headings("ON", "NEXT")...)
	} else {
		l.head = append(l.head, []line{nil, nil}, []line{nil, soft.say("links")})
		for _, n := range nodes {
			for i, cell := range []line{strong.sayf("%-*s", markWidth, n.Name), m.nodeState(n), m.linkMarks(n)} {
				l.head[i] = append(l.head[i], cell)
			}
		}
	}
	l.head[0] = append(l.head[0], strong.say("IF A NODE FAILS"))
	if nodes != nil && m.status.Quorate && m.ready.err == nil && !m.foreseen() {
		l.head[1] = append(l.head[1], soft.say("(updating)"))
	}
	forecast := m.mapForecast()
	services, others := m.services()
	for _, s := range services {
		l.rows = append(l.rows, m.serviceRows(s, nodes, forecast)...)
	}
	for _, r := range others {
		l.rows = append(l.rows, m.resourceRows(r, r.ID, nodes, forecast, 0)...)
	}
	return l
}

// mapForecast is what the map shows of the forecast, by the names of the services.
type mapForecast struct {
	next  map[string]string // the node that would take over
	risks map[string]line
}

func (m *model) mapForecast() mapForecast {
	f := mapForecast{next: map[string]string{}, risks: map[string]line{}}
	for name, risk := range m.nodeRisks() {
		if f.risks[name] = outage(risk); !m.foreseen() {
			f.risks[name] = soft.sayf("(%s)", outage(risk))
		}
	}
	if m.foreseen() {
		for _, s := range m.report().Services {
			f.next[s.ID] = s.Next
		}
	}
	return f
}

// resourceRows returns the rows of a resource and of its members. nodes is nil if they have no columns.
func (m *model) resourceRows(r *client.Resource, service string, nodes []client.Node, forecast mapForecast, depth int) []row {
	cells := []line{blanks(2 * depth).and(plain.say(r.ID)), m.resourceState(r)}
	cells = append(cells, m.placeCells(r, nodes, forecast.next[r.ID])...)
	cells = append(cells, forecast.risks[r.ID])
	detail := func() []line { return m.resourceDetail(r, service) }
	rows := []row{{r.ID, cells, service + " " + r.Agent + " " + listed(m.hosts(r)), detail}}
	rows = append(rows, m.backendRows(r, service, nodes, depth+1)...)
	for i := range r.Members {
		rows = append(rows, m.resourceRows(&r.Members[i], service, nodes, forecast, depth+1)...)
	}
	return rows
}

func (m *model) backendRows(r *client.Resource, service string, nodes []client.Node, depth int) []row {
	if r.Backends == nil {
		return nil
	}
	detail := func() []line { return m.resourceDetail(r, service) }
	return []row{{r.ID + " backends", backendCells(r, nodes, depth), service, detail}}
}

// placeCells show where a resource runs, and where it would go next.
func (m *model) placeCells(r *client.Resource, nodes []client.Node, next string) (cells []line) {
	if nodes == nil {
		where := listed(m.hosts(r))
		if r.Migration != nil {
			where = fmt.Sprintf("%s → %s %d %%", r.Migration.Source, r.Migration.Target, r.Migration.Percent())
		}
		if volume := status.Volume(m.status, r.ID); volume != nil {
			where = status.VolumeText(*volume)
		}
		return []line{plain.say(where), soft.say(next)}
	}
	on := m.relevantInstances(r)
	for _, n := range nodes {
		mark := addressMark(r, n.Name)
		if r.Migration != nil && r.Migration.Target == n.Name {
			mark = warn.sayf("… %d %%", r.Migration.Percent())
		}
		if mark == nil {
			mark = copyMark(status.Volume(m.status, r.ID), n.Name)
		}
		if mark == nil {
			mark = placeMark(on, n.Name, next, m.promotedWord(r))
		}
		cells = append(cells, mark)
	}
	return cells
}

// copyMark returns the mark of a node's copy of a volume, unless that copy is current and works. volume may be nil.
func copyMark(volume *client.Volume, node string) line {
	if volume == nil {
		return nil
	}
	for _, c := range volume.Copies {
		switch label := status.VolumeCopyLabel(volume, &c); {
		case c.Node != node || label.Level == client.LabelOK:
		case label.Level == client.LabelBusy:
			return warn.sayf("… %d %%", c.Percent)
		default:
			return labelMark(label).and(levelLook(label.Level).say(label.Word))
		}
	}
	return nil
}

// relevantInstances leaves out the stateless instances of a lost node, because the majority does not wait for them.
func (m *model) relevantInstances(r *client.Resource) []client.Instance {
	on := instances(r)
	isUnknown := func(i client.Instance) bool { return i.Unknown }
	if slices.ContainsFunc(on, isUnknown) && m.status.Quorate && !r.Maintenance && m.stateless(r) {
		return slices.DeleteFunc(on, isUnknown)
	}
	return on
}

func (m *model) promotedWord(r *client.Resource) string {
	if status.HasPrimary(m.status, r.ID) {
		return "primary"
	}
	return "promoted"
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

// longList is how many entries the map can have before trouble could hide among them.
const longList = 5

// rank puts fence devices last, and trouble first in a list so long that it could hide there.
func (m *model) rank(r *client.Resource) int {
	switch {
	case len(m.status.Resources) > longList && m.troubled(r):
		return 0
	case strings.HasPrefix(r.Agent, "stonith:"):
		return 2
	}
	return 1
}

// troubled reports whether a critical problem names a resource or one of its members.
func (m *model) troubled(r *client.Resource) bool {
	return slices.ContainsFunc(m.status.Problems, func(p client.Warning) bool { return p.Object == r.ID && p.Severity == client.SeverityError }) ||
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
	case status.HasPrimary(m.status, r.ID) && strings.HasSuffix(r.State, "promoted"): // the marks show the roles
		return plain.say("started")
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

func (m *model) hosts(r *client.Resource) (names []string) {
	for _, i := range m.relevantInstances(r) {
		if i.Role == "promoted" {
			i.Node += " (" + m.promotedWord(r) + ")"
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
func placeMark(on []client.Instance, node, next, promoted string) line {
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
		return good.say("● ").and(strong.say(promoted))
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

// resourceDetail says why a resource is where it is, and what failures would do to its service.
func (m *model) resourceDetail(r *client.Resource, service string) []line {
	title := strong.say(r.ID).and(soft.sayf(" (%s) ", cmp.Or(r.Agent, r.Kind)), m.resourceState(r))
	if on := m.hosts(r); on != nil {
		title = title.and(plain.say(" on " + listed(on)))
	}
	return slices.Concat([]line{title}, m.explanation(service, r), m.eventsOf(func(e *cluster.Event) bool { return holds(r, e.Resource) }))
}

// explanation has the sections about some resources of a service. The first one is explained.
func (m *model) explanation(service string, resources ...*client.Resource) []line {
	var checks, backends, failures, risks []line
	for _, r := range resources {
		checks = append(checks, failedChecks(r)...)
		backends = append(backends, m.backends(r)...)
		failures = append(failures, m.failures(r)...)
	}
	for _, s := range m.report().Singles {
		if e := s.On(service); e != nil {
			risks = append(risks, plain.sayf("If %s: ", s.Text).and(effect(*e)))
		}
	}
	return slices.Concat(section("Health checks", checks), section("Backends", backends), section("Failures", failures),
		m.whySection(resources[0].ID), section("Failure forecast"+m.datedForecast(), risks))
}

func (m *model) failures(r *client.Resource) (lines []line) {
	for _, f := range m.status.Failures {
		if holds(r, f.Resource) {
			lines = append(lines, warn.say("▲ ").and(plain.sayf("%s %s of %s on %s: %s", moment(f.Time, m.now), f.Operation, f.Resource, f.Node, f.Outcome)))
		}
	}
	if lines != nil {
		lines = append(lines, command("ha resource cleanup "+r.ID))
	}
	return lines
}

// whySection has the sentences of 'ha explain'. It notes the resource, so that the feed asks for them.
func (m *model) whySection(resource string) []line {
	m.shownWhy = resource
	var why answer[client.Explanation]
	if m.why.resource == resource {
		why = m.why.answer
	}
	if why.value == nil {
		return section("Why", []line{why.missing()})
	}
	var lines []line
	for _, sentence := range slices.Concat(why.value.Placement, why.value.OtherNodes) {
		lines = append(lines, plain.say(sentence))
	}
	return section("Why"+m.dated(why.index), lines)
}
