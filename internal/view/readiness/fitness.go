package readiness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/policy/fitness"
)

// settleWithoutUnfitSpares is settle, and adds the unfit spares to Unable. Unless a standby forces the
// service there, it does so afterwards: a move that the cluster makes anyway is still shown.
func (m *Model) settleWithoutUnfitSpares() {
	lacks := m.Unable
	m.Unable = map[Place]string{}
	maps.Copy(m.Unable, lacks)
	var later []fitness.Spare
	for _, x := range append(m.fitness.UnfitSpares(), m.behindDeadLinks()...) {
		switch at := (Place{x.Resource, x.Node}); {
		case x.Obstacle() == fitness.Unprepared: // the nodes' own answers are newer
		case m.Redefined[x.Resource] || m.Unable[at] != "":
		case slices.ContainsFunc(m.State.ActiveOn(m.State.Config.FindResource(x.Resource)), m.State.Standby):
			m.Unable[at] = x.Text
		default:
			later = append(later, x)
		}
	}
	m.settle()
	m.distrustCopies()
	for _, x := range later {
		if at := (Place{x.Resource, x.Node}); m.up[at] == cluster.Absent && m.Unable[at] == "" {
			m.Unable[at] = x.Text
			m.config.Locations = append(m.config.Locations, ban(unable, at))
		}
	}
}

// distrustCopies keeps a forecast from promoting a replica whose score is only that of a last resort.
func (m *Model) distrustCopies() {
	for _, v := range m.agreed.Services() {
		for i := 0; v.Promotable && i < len(m.State.Members); i++ {
			n := &m.State.Members[i]
			for _, id := range v.Parts {
				at := Place{id, n.Name}
				if why := m.fitness.UnusableCopy(n, id); why != "" && m.up[at] == cluster.Present {
					m.Unable[at] = "its copy " + why
					never := ban(unable, Place{v.ID, n.Name})
					never.Role = settings.RolePromoted.String()
					m.config.Locations = append(m.config.Locations, never)
				}
			}
		}
	}
}

// behindDeadLinks returns the spares of the virtual IPs whose network is a link that is down between
// all nodes, unless the holder is known to be at fault. With three nodes, brokenCables tells which is.
func (m *Model) behindDeadLinks() (spares []fitness.Spare) {
	// Silence on all links is a daemon that restarts, and a link of a single node is being added.
	if !slices.ContainsFunc(m.links, func(n report.Network) bool { return len(n.Up) > 0 }) {
		return nil
	}
	for _, a := range m.addresses {
		v := m.agreed.ServiceOf(a.resource)
		if v == nil || v.VRRP || a.link > len(m.links) || len(m.links[a.link-1].Up) > 0 || len(m.links[a.link-1].Down) < 2 {
			continue
		}
		holders := slices.DeleteFunc(slices.Clone(m.present), func(node string) bool { return m.up[Place{a.resource, node}] == cluster.Absent })
		if len(holders) != 1 || m.fitness.Faults(v, holders[0]).Disconnected() {
			continue
		}
		why := fmt.Sprintf("link %d is down between the nodes, so clients may not reach it there", a.link)
		for _, node := range without(m.present, holders...) {
			spares = append(spares, fitness.Spare{Node: node, Evidence: fitness.DeadLink(a.resource, why)})
		}
	}
	return spares
}

// unhealthy names a fault that keeps a service from working on one of some nodes, or one of those
// that its address needs.
func (m *Model) unhealthy(v *cluster.Service, nodes ...string) string {
	for _, node := range nodes {
		if faults := m.activeFaults(v, node); faults != nil {
			return node + " is unfit: " + faults[0].Text
		}
	}
	return ""
}

func (m *Model) activeFaults(v *cluster.Service, node string) (faults fitness.Fitness) {
	services := []*cluster.Service{v}
	if v.VRRP {
		services = append(m.needs(v), v)
	}
	for _, v := range services {
		for _, e := range m.fitness.Faults(v, node).Unmodelled() {
			if !e.Latent && !m.Redefined[e.Resource] {
				faults = append(faults, e)
			}
		}
	}
	return faults
}

// mostSpares is for how many services and nodes a report has the fitness. Beyond that, it has only
// the unfit ones.
const mostSpares = 2000

// spares returns the fitness of the nodes that may take over a service.
func (m *Model) spares(s *report.Service) (all []report.NodeFitness) {
	v, evidence := m.agreed.ServiceOf(s.ID), m.fitness.Of
	large := len(m.agreed.Services())*len(m.present) > mostSpares
	if large {
		evidence = m.fitness.Faults
	}
	for _, node := range without(m.present, s.On...) {
		f := m.withAnswers(evidence(v, node), v, node)
		if large && !f.Unfit() || m.State.IsWitness(m.State.Member(node)) || m.State.Vacates(node, v.Parts[0]) {
			continue
		}
		x := report.NodeFitness{Node: node, Verdict: string(f.Verdict())}
		for _, e := range f {
			switch source := string(e.Source); {
			case e.Verdict == fitness.Unfit:
				x.Faults = append(x.Faults, e.Text)
			case e.Verdict == fitness.Unverified:
				x.Unverified = append(x.Unverified, e.Text)
			case !slices.Contains(x.Verified, source) && !f.Refutes(e):
				x.Claimed = cmp.Or(x.Claimed, e.Proven)
				x.Verified = append(x.Verified, source)
			}
		}
		m.addCopyFacts(&x, v)
		all = append(all, x)
	}
	return all
}

// withAnswers adds the obstacles that the forecast has found by asking the nodes.
func (m *Model) withAnswers(f fitness.Fitness, v *cluster.Service, node string) fitness.Fitness {
	f = slices.DeleteFunc(f, func(e fitness.Evidence) bool {
		return e.Obstacle() == fitness.Unprepared && m.Unable[Place{e.Resource, node}] == ""
	})
	for _, id := range v.Parts {
		if why := m.Unable[Place{id, node}]; why != "" && !f.Unfit() {
			f = append(f, fitness.MissingPrerequisite(id, why))
		}
	}
	return f
}
