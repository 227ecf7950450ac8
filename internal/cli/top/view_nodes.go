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
		vote := "no"
		if n.Voter {
			vote = "yes"
		}
		age := ""
		if !n.Since.IsZero() {
			age = lasting(m.status.Time.Sub(n.Since))
		}
		l.rows = append(l.rows, row{n.Name, []line{
			plain.say(n.Name), nodeState(n), plain.say(age), plain.say(vote),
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

// nodeState is the one word that matters most.
func nodeState(n client.Node) line {
	switch {
	case n.Bypassed:
		return warn.say("lost")
	case n.State == "unclean":
		return bad.say("lost")
	case n.Detached:
		return warn.say("detached")
	case n.State != "online":
		return warn.say(n.State)
	case n.Leaving:
		return warn.say("leaving")
	case n.Maintenance:
		return warn.say("maintenance")
	case n.Standby:
		return warn.say("standby")
	case n.Witness:
		return plain.say("witness")
	case n.Leader:
		return plain.say("leader")
	}
	return plain.say(n.State)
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
	state := status.NodeWord(&n)
	if !n.Since.IsZero() {
		state += " since " + moment(n.Since, m.now)
	}
	lines := []line{strong.say(n.Name+" ").and(nodeState(n), soft.sayf("  %s, version %s", state, n.Version))}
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
