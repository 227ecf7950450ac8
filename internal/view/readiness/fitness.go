package readiness

import (
	"cmp"
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/policy/fitness"
)

// findUnfit records the nodes that the cluster would use for a service only as a last resort. The
// scheduler decides whether it does, and markUnfit then adds the reason to the effect.
func (m *Model) findUnfit() {
	m.unfit = map[Place]string{}
	note := func(service, node, why string) {
		at := Place{service, node}
		m.unfit[at] = cmp.Or(m.unfit[at], why)
	}
	for _, x := range append(m.fitness.UnfitSpares(), m.behindDeadLinks()...) {
		// The nodes' own answers about prerequisites are newer than the state.
		if x.Obstacle() != fitness.Unprepared && !m.Redefined[x.Resource] {
			note(m.agreed.ServiceOf(x.Resource).ID, x.Node, x.Text)
		}
	}
	for _, v := range m.agreed.Services() {
		for _, node := range m.unhealthySpares(v) {
			note(v.ID, node, m.activeFaults(v, node)[0].Text)
		}
		for _, node := range m.present {
			if why := m.fitness.UnfitReplica(v, node); why != "" {
				note(v.ID, node, why)
			}
		}
	}
	for _, id := range m.agreed.Replicated() {
		for _, node := range m.present {
			if !m.State.IsPrimary(id, node) {
				note(m.agreed.ServiceOf(id).ID, node, m.State.OwnCopyFault(m.State.Member(node), id))
			}
		}
	}
}

// unhealthySpares returns the nodes whose instance of a stateless service is unfit, if another one is fit.
func (m *Model) unhealthySpares(v *cluster.Service) []string {
	if !v.Stateless || v.VRRP {
		return nil
	}
	failing := slices.DeleteFunc(slices.Clone(m.present), func(node string) bool { return m.activeFaults(v, node) == nil })
	if len(without(m.instances(v, m.up), failing...)) == 0 {
		return nil
	}
	return failing
}

// whyUnfit returns what is wrong with a node for a service, or for one that its clients reach only
// through that node. It returns "" for a fit node.
func (m *Model) whyUnfit(v *cluster.Service, node string) string {
	why := m.unfit[Place{v.ID, node}]
	if _, balanced := m.State.Behind(v.ID); balanced {
		return why
	}
	for _, served := range m.needs(v) {
		why = cmp.Or(why, m.unfit[Place{served.ID, node}])
	}
	return why
}

// markUnfit completes an effect that leaves its service only on unfit nodes.
func (m *Model) markUnfit(e *report.Effect) {
	v := m.agreed.ServiceOf(e.Service)
	isFit := func(node string) bool { return m.whyUnfit(v, node) == "" }
	if e.Outcome.Lasting() || len(e.To) == 0 || slices.ContainsFunc(e.To, isFit) {
		return
	}
	node := e.To[0]
	e.Unfit, e.Why = true, node+" is unfit: "+m.whyUnfit(v, node)
	e.InPart = m.fitness.FailsOnlySomeSites(node, m.activeFaults(v, node))
	if e.InPart {
		e.Why += "; its other sites are served"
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

func (m *Model) isLarge() bool { return len(m.agreed.Services())*len(m.present) > mostSpares }

// candidates returns the nodes that run a service, or may take it over.
func (m *Model) candidates(v *cluster.Service) []string {
	return slices.DeleteFunc(slices.Clone(m.present), func(node string) bool {
		return m.State.IsWitness(m.State.Member(node)) || m.State.Vacates(node, v.Parts[0])
	})
}

// spares returns what has passed and failed on the nodes that may take over a service.
// report.AddUnverified adds the rest.
func (m *Model) spares(s *report.Service) (all []report.NodeFitness) {
	v, evidence := m.agreed.ServiceOf(s.ID), m.fitness.Of
	if m.isLarge() {
		evidence = m.fitness.Faults
	}
	for _, node := range without(m.candidates(v), s.On...) {
		f := m.withAnswers(evidence(v, node), v, node)
		if m.isLarge() && !f.Unfit() {
			continue
		}
		x := report.NodeFitness{Node: node, Verdict: string(f.Verdict())}
		for _, e := range f {
			x.Requests = append(x.Requests, e.Requests...)
			x.FrontPages = append(x.FrontPages, e.FrontPages...)
			switch source := string(e.Source); {
			case e.Verdict == fitness.Unfit:
				x.Faults = append(x.Faults, e.Text)
			case e.Verdict == fitness.Fit && !slices.Contains(x.Verified, source) && !f.Refutes(e):
				x.Claimed = cmp.Or(x.Claimed, e.Proven)
				x.Verified = append(x.Verified, source)
			}
		}
		m.addLostSlots(&x, v)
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
		if why := cmp.Or(m.Unable[Place{id, node}], m.unfit[Place{v.ID, node}]); why != "" && !f.Unfit() {
			f = append(f, fitness.MissingPrerequisite(id, why))
		}
	}
	return f
}
