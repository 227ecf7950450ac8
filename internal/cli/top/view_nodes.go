package top

import (
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/view/status"
)

func (m *model) nodeList() list {
	l := list{head: [][]line{headings("NODE", "STATE", "FOR", "VOTE", "LINKS", "RUNS", "FENCING")}, empty: soft.say("This node has no state yet.")}
	if t := m.status.Tiebreaker; t != nil {
		l.intro = []line{plain.say("  Tie-breaker: ").and(tiebreakerStyle(t).say(t.Summary), soft.say(" ("+t.Detail()+")")), nil}
	}
	for _, n := range m.status.Nodes {
		label := status.NodeLabel(m.status, &n)
		age := ""
		if !n.Since.IsZero() {
			age = lasting(m.status.Time.Sub(n.Since))
		}
		l.rows = append(l.rows, row{n.Name, []line{
			plain.say(n.Name), nodeLook(label).say(label.String()), plain.say(age), plain.say(vote(n)),
			m.linkMarks(n), plain.sayf("%d", len(n.Running)), m.fencePath(n.Name),
		}, n.State + " " + listed(n.Running), func() []line { return m.nodeDetail(n) }})
	}
	return l
}

func tiebreakerStyle(t *client.Tiebreaker) look {
	if t.State == client.TiebreakerReady {
		return plain
	}
	return warn
}

// nodeState has no room for the note of the node's label, and marks a word that may be outdated instead.
func (m *model) nodeState(n client.Node) line {
	label := status.NodeLabel(m.status, &n)
	if n.Stale {
		label.Word += "?"
	}
	return nodeLook(label).say(label.Word)
}

// nodeLook leaves a healthy node without a colour, so that the marks of the services stand out.
func nodeLook(label client.Label) look {
	if label.Level == client.LabelOK {
		return plain
	}
	return levelLook(label.Level)
}

func vote(n client.Node) string {
	switch {
	case n.Leader:
		return "leader"
	case n.Witness:
		return "witness"
	case n.Voter:
		return "yes"
	}
	return "no"
}

// linkMarks shows on which links a node is heard from here. This node's own work where it hears any other.
func (m *model) linkMarks(n client.Node) (marks line) {
	for link, address := range n.Addresses {
		up := func(peer client.Node) bool {
			return slices.ContainsFunc(peer.Links, func(l client.Link) bool { return l.Link == link && l.Up })
		}
		switch {
		case address == "" || len(m.status.Nodes) == 1:
		case up(n) || n.Name == m.status.Node && slices.ContainsFunc(m.status.Nodes, up):
			marks = marks.and(soft.sayf("%d", link+1), good.say("● "))
		default:
			marks = marks.and(bad.sayf("%d■ ", link+1))
		}
	}
	return marks
}

func (m *model) fencePath(node string) line {
	for _, p := range m.report().Fencing {
		by := p.Devices
		if p.Watchdog {
			by = append(slices.Clip(by), "watchdog")
		}
		switch {
		case p.Node != node:
		case !p.Works:
			return warn.say("▲ " + p.Why)
		case p.Proven.IsZero():
			return plain.say(listed(by)).and(soft.say(", never tested"))
		default:
			return plain.say(listed(by)).and(soft.sayf(", tested %s ago", lasting(m.status.Time.Sub(p.Proven))))
		}
	}
	if services := m.status.Services; m.status.FencingOptional || services != nil && !slices.ContainsFunc(services, func(x client.ServiceStatus) bool { return !x.Stateless }) {
		return soft.say("not needed")
	}
	return soft.say("unknown")
}

func (m *model) nodeDetail(n client.Node) []line {
	label, since := status.NodeLabel(m.status, &n), ""
	if !n.Since.IsZero() {
		since = " since " + moment(n.Since, m.now)
	}
	if n.State == "online" && label.Word != n.State { // the time is not that of a standby
		since = ", online" + since
	}
	state := nodeLook(label).say(label.String())
	lines := []line{strong.say(n.Name+" ").and(state, soft.sayf("%s, version %s", since, n.Version))}
	if n.Reason != "" {
		lines = append(lines, plain.say(n.Reason))
	}
	lines = append(lines, plain.say("Addresses: "+listed(n.Addresses)), plain.say("Fencing: ").and(m.fencePath(n.Name)))
	var links, without []line
	for _, l := range n.Links {
		if l.Up {
			links = append(links, good.say("● ").and(plain.sayf("link %d is up, %.0f %% lost", l.Link+1, 100*l.Loss)))
		} else {
			links = append(links, bad.sayf("■ link %d is down", l.Link+1))
		}
	}
	for _, s := range m.report().Singles {
		if slices.Contains(s.Faults, report.Fault("node:"+n.Name)) {
			without = consequences(s)
		}
	}
	return slices.Concat(lines, section("As "+m.status.Node+" reaches it", links), section("If it fails"+m.datedForecast(), without),
		m.eventsOf(func(e *cluster.Event) bool { return e.Node == n.Name }))
}
