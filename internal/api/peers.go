package api

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// detached warns of services that run without a daemon. That is an error once people expect
// the cluster to look after them again.
func detached(s *cluster.State, v *Status) (out []Warning) {
	for _, n := range v.Nodes {
		if !n.Detached || n.Name == v.Node {
			continue
		}
		w := Warning{
			Code: "detached", Object: n.Name, Severity: "warning",
			Text: fmt.Sprintf("ha was stopped on %s and has left %s running there: nothing watches that, or starts it elsewhere", n.Name, strings.Join(n.Running, ", ")),
			Hint: fmt.Sprintf("start it there: systemctl start ha; to go on without that host: ha fence %[1]s, or if it is off: ha fence confirm %[1]s", n.Name),
		}
		if len(s.LeftAlone(n.Name, v.Time).Instances) == 0 {
			w.Severity = "error"
		}
		out = append(out, w)
	}
	return out
}

// linksDown warns of links that do not work between this node and others that it still hears.
// Nothing moves for that, though clients may use the same cable.
func linksDown(v *Status) (out []Warning) {
	var silent [][]string // nodes, by link
	for _, n := range v.Nodes {
		for _, l := range n.Links {
			if n.State != "online" || !n.Reachable || l.Up || l.Link >= len(n.Addresses) {
				continue
			}
			for len(silent) <= l.Link {
				silent = append(silent, nil)
			}
			silent[l.Link] = append(silent[l.Link], fmt.Sprintf("%s (%s)", n.Name, n.Addresses[l.Link]))
		}
	}
	for link, nodes := range silent {
		if len(nodes) > 0 {
			out = append(out, Warning{
				Code: "link-down", Object: fmt.Sprint("link ", link+1), Severity: "warning",
				Text: fmt.Sprintf("link %d does not work between %s and %s: clients on that network may not reach services, and nothing moves for that", link+1, v.Node, strings.Join(nodes, ", ")),
				Hint: "look at cable, switch and firewall; 'ha node standby NODE' moves services away, and a clone of ocf:pacemaker:ping with a location rule does that by itself",
			})
		}
	}
	return out
}

// leftBehind corrects the warnings where quorum was forced without a node that knew more.
// That one is up, and never comes back by itself.
func leftBehind(l *event.Local, warnings []Warning) []Warning {
	if l.Forked != "" { // said by a warning of its own
		for i := range warnings {
			if warnings[i].Code == "no-quorum" {
				warnings[i].Hint = "it does not come back by itself while there are two histories"
			}
		}
		return warnings
	}
	for _, p := range l.Peers {
		if !p.Ahead || !l.Quorate {
			continue
		}
		warnings = slices.DeleteFunc(warnings, func(w Warning) bool { return w.Code == "node-off" && w.Object == p.Node })
		warnings = append(warnings, Warning{
			Code: "left-behind", Object: p.Node, Severity: "error",
			Text: p.Node + " is up and cannot join: quorum was forced without it, and it knows of changes that this cluster lacks",
			Hint: fmt.Sprintf("on %s: save what you need of 'ha config show', systemctl stop ha, empty %s and /etc/ha, then ha join with a new token (ha token here)", p.Node, stateDirectory),
		})
	}
	return warnings
}
