package top

import (
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/health"
)

// This file shows the services as the daemon names them. An older daemon names none, and the map
// then lists its resources.

// service is a named service with its top-level resources.
type service struct {
	*client.NamedService
	resources []*client.Resource
}

// services returns the named services, and the resources that belong to none, such as fence devices.
// In a list so long that trouble could hide there, trouble comes first.
func (m *model) services() (services []service, others []*client.Resource) {
	unlisted := map[string]*client.Resource{}
	for i := range m.status.Resources {
		unlisted[m.status.Resources[i].ID] = &m.status.Resources[i]
	}
	for i := range m.status.NamedServices {
		s := service{NamedService: &m.status.NamedServices[i]}
		for _, id := range s.Resources {
			if r := unlisted[id]; r != nil {
				s.resources = append(s.resources, r)
				delete(unlisted, id)
			}
		}
		services = append(services, s)
	}
	for i := range m.status.Resources {
		if r := &m.status.Resources[i]; unlisted[r.ID] != nil {
			others = append(others, r)
		}
	}
	if len(services) > longList {
		slices.SortStableFunc(services, moreUrgent)
	}
	slices.SortStableFunc(others, func(a, b *client.Resource) int { return m.rank(a) - m.rank(b) })
	return services, others
}

// primitives returns the parts of a service without the groups and clones around them.
func (s service) primitives() (all []*client.Resource) {
	var add func(r *client.Resource)
	add = func(r *client.Resource) {
		if len(r.Members) == 0 {
			all = append(all, r)
		}
		for i := range r.Members {
			add(&r.Members[i])
		}
	}
	for _, r := range s.resources {
		add(r)
	}
	return all
}

func (s service) holds(instance string) bool {
	return slices.ContainsFunc(s.resources, func(r *client.Resource) bool { return holds(r, instance) })
}

func moreUrgent(a, b service) int { return health.MoreUrgent(a.NamedService, b.NamedService) }

func levelLook(level client.LabelLevel) look {
	switch level {
	case client.LabelOK:
		return good
	case client.LabelBad:
		return bad
	}
	return warn
}

var labelSymbols = map[client.LabelLevel]string{
	client.LabelOK: "● ", client.LabelOff: "○ ", client.LabelBusy: "… ",
	client.LabelWarn: "▲ ", client.LabelBad: "■ ", client.LabelUnknown: "? ",
}

func labelMark(label client.Label) line { return levelLook(label.Level).say(labelSymbols[label.Level]) }

// headline says what clients get.
func (m *model) headline() line {
	label, text := health.HeadlineLabel(m.status), strong
	if label.Level == client.LabelBad {
		text = bad
	}
	return labelMark(label).and(text.say(m.status.Headline))
}

// serviceRows returns the row of a service, and those of its primitives. nodes is nil if they have no columns.
func (m *model) serviceRows(s service, nodes []client.Node, forecast mapForecast) []row {
	next, parts := forecast.next[s.Name], s.primitives()
	isSimple := len(parts) == 1 && parts[0] == s.resources[0]
	label := health.ServiceLabel(s.NamedService)
	cells := []line{strong.say(s.Name), levelLook(label.Level).say(label.Word)}
	switch {
	case isSimple: // a second row would add nothing
		cells = append(cells, m.placeCells(parts[0], nodes, next)...)
	case nodes == nil:
		cells = append(cells, plain.say(listed(s.On)), soft.say(next))
	default:
		for _, n := range nodes {
			cells = append(cells, servingMark(s.NamedService, n.Name, next))
		}
	}
	cells = append(cells, forecast.risks[s.Name])
	words := listed(s.Resources) + " " + listed(s.On) + " " + listed(s.Addresses)
	detail := func() []line { return m.serviceDetail(s) }
	if isSimple {
		return append([]row{{s.Name, cells, words + " " + parts[0].Agent, detail}}, m.backendRows(parts[0], s.Name, nodes, 1)...)
	}
	// A part may have the name of its service, so the keys of the two rows must differ.
	rows := []row{{"service " + s.Name, cells, words, detail}}
	for _, part := range parts {
		rows = append(rows, m.resourceRows(part, s.Name, nodes, mapForecast{}, 1)...)
	}
	return rows
}

func servingMark(s *client.NamedService, node, next string) line {
	switch {
	case slices.Contains(s.On, node):
		return good.say("● ").and(strong.say("serves"))
	case node == next:
		return soft.say("→ next")
	}
	return nil
}

// serviceDetail gives the state of a service, and then explains its parts.
func (m *model) serviceDetail(s service) []line {
	lines := stateLines(s.NamedService)
	if s.Addresses != nil {
		lines = append(lines, plain.say("Virtual IP: "+listed(s.Addresses)))
	}
	events := m.eventsOf(func(e *cluster.Event) bool { return s.holds(e.Resource) })
	return slices.Concat(lines, m.explanation(s.Name, s.resources...), events)
}

// stateLines give the state of a service with its reason and its remedy.
func stateLines(s *client.NamedService) []line {
	lines := []line{labelMark(health.ServiceLabel(s)).and(strong.say(s.Summary))}
	if s.Remedy != "" {
		lines = append(lines, nextStep(s))
	}
	if s.Fix != nil && !strings.Contains(s.Remedy, s.Fix.Command) {
		lines = append(lines, command(s.Fix.Command))
	}
	return lines
}

func nextStep(s *client.NamedService) line {
	return strong.say("  Next: ").and(plain.say(s.Remedy))
}

// headlineLines are the headline, and the next step for the first service that needs an administrator.
// That step is shown whole or not at all, because a command is unsafe without its end or its condition.
func (m *model) headlineLines() []line {
	if m.status.Headline == "" { // the daemon is older than 0.8
		return nil
	}
	lines := wrap(m.columns, m.headline())
	needy := slices.IndexFunc(m.status.NamedServices, func(s client.NamedService) bool { return s.NeedsAction && s.Remedy != "" })
	var step []line
	if needy >= 0 {
		step = wrap(m.columns, nextStep(&m.status.NamedServices[needy]))
	}
	if needy >= 0 && len(lines)+len(step) > bannerRows {
		step = []line{plain.say("  Key 6 shows the next step.")}
	}
	if len(lines) >= bannerRows {
		lines = m.shortened(lines, bannerRows-1)
	}
	return append(lines, step...)
}

// isDown reports whether a top-level resource belongs to a service that is down.
func (m *model) isDown(resource string) bool {
	return slices.ContainsFunc(m.status.NamedServices, func(s client.NamedService) bool {
		return health.MayBeDown(s.State) && slices.Contains(s.Resources, resource)
	})
}
