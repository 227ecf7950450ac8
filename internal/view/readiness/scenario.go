package readiness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/report"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/fencing"
	"linuxha/internal/core/suspicion"
)

// WhatIf returns what would follow if all of faults happened at once.
func (m *Model) WhatIf(faults ...report.Fault) report.Scenario {
	var clauses []string
	for _, x := range faults {
		clauses = append(clauses, x.Text())
	}
	s := report.Scenario{Faults: faults, Text: strings.Join(clauses, " and ")}
	f := gather(faults)
	alive := without(m.present, f.nodes...)
	switch survivors := m.majority(alive, f); {
	case survivors != nil:
		m.goOn(&s, f, survivors, "")
	case len(m.voters()) == 2 && m.State.Tiebreaker != nil:
		m.byTiebreaker(&s, f, alive)
	case len(m.voters()) == 2:
		m.pairParts(&s, f, alive)
	case len(m.voters()) == 1:
		m.standStill(&s, f, alive, m.agreed.NoQuorum, report.Stops, m.voters()[0]+" is the only voter")
	default:
		m.standStill(&s, f, alive, m.agreed.NoQuorum, report.Stops, "too few voters reach each other, so there is no quorum")
	}
	m.joinDatabases(&s)
	sum(&s)
	return s
}

// IfFenced returns what would follow if an administrator had a node fenced. It is no suspect then,
// and only one of two voters has to miss it first, since it cannot commit before it does.
func (m *Model) IfFenced(node string) report.Scenario {
	s := m.WhatIf(report.Fault(report.NodeFault + ":" + node))
	for i := range s.Effects {
		e := &s.Effects[i]
		if len(e.Stages) == 0 || e.Stages[0].Name != "detect" || m.State.Spares(node, m.agreed.BlockOf(m.agreed.ServiceOf(e.Service))) {
			continue
		}
		stages := slices.Clone(e.Stages)
		if stages[0].Takes = m.State.Config.Detection.Resolve().DeadTime; len(m.voters()) > 2 {
			stages = stages[1:]
		}
		setStages(e, stages)
	}
	return s
}

func sum(s *report.Scenario) {
	s.Effects = slices.SortedStableFunc(slices.Values(s.Effects), func(a, b report.Effect) int {
		return cmp.Or(b.Outcome.Rank()-a.Outcome.Rank(), cmp.Compare(b.Outage, a.Outage))
	})
	if s.Outcome = report.Stays; len(s.Effects) > 0 {
		s.Outcome = s.Effects[0].Outcome
	}
}

func (m *Model) voters() (names []string) {
	for i := range m.State.Members {
		if m.State.Members[i].Voter {
			names = append(names, m.State.Members[i].Name)
		}
	}
	return names
}

func (m *Model) votersAmong(nodes []string) []string {
	return slices.DeleteFunc(m.voters(), func(name string) bool { return !slices.Contains(nodes, name) })
}

// majority returns the nodes that a leader with quorum would hear, nil if there would be none.
// A leader hands over to a voter that hears more (SAFETY.md#one-log).
func (m *Model) majority(alive []string, f *failure) (best []string) {
	for _, leader := range m.votersAmong(alive) {
		heard := m.reach(leader, alive, f)
		if cluster.IsMajority(len(m.votersAmong(heard)), len(m.voters())) && (len(heard) > len(best) || len(heard) == len(best) && leader == m.Leader) {
			best = heard
		}
		if len(best) == len(alive) {
			break
		}
	}
	return best
}

// goOn is what the survivors do, who have quorum: by a majority, or because the winner of a pair is among them.
func (m *Model) goOn(s *report.Scenario, f *failure, survivors []string, winner string) {
	s.Quorate, s.Lost = true, without(m.present, survivors...)
	d := &damage{survivors: survivors}
	if len(s.Lost) > 0 {
		d.detect = m.State.Config.Detection.Resolve().DeadTime
		racer, take := winner, time.Duration(0)
		if winner != "" && m.State.Tiebreaker != nil { // it takes the record, and then fences as any leader does
			racer, take = "", m.takeDelay(winner, f)
		}
		d.revoked = m.revocations(s.Lost, take)
		m.fence(d, s.Lost, f.devices, racer != "")
		for _, node := range s.Lost {
			if !m.seenOff(node, f) {
				d.detect = max(d.detect, m.suspectWait(node, racer, f))
			}
		}
		if d.detect += take; racer != "" {
			d.fence.Takes += m.State.PriorityDelay(racer, without(m.voters(), racer)[0])
		}
		s.Then = "Then " + List(survivors) + " are left."
		if len(survivors) == 1 {
			s.Then = "Then only " + survivors[0] + " is left."
		}
	}
	m.unplug(d, f)
	if s.Then == "" && slices.ContainsFunc(d.dead, func(x death) bool { return x.unnoticed == "" }) && f.cables[0].node != "" {
		s.Then = NeedsCarrier
	}
	m.kill(d, f)
	d.parted = m.partedCopies(survivors, f)
	if len(d.lost)+len(d.dead) == 0 {
		return
	}
	key := fmt.Sprint(*d)
	if _, known := m.known[key]; !known {
		m.known[key] = m.recover(d).effects()
	}
	s.Effects = m.known[key]
}

// seenOff tells whether the forecast counts on a fence device to report that a lost node has no
// power, which ends the wait for it. A host that hangs keeps its power. That adds a few seconds at
// most with the automatic wait, but fencing_wait has no bound, so then the hang is what is forecast.
func (m *Model) seenOff(node string, f *failure) bool {
	routes := fencing.EndingBoot(m.routes(node))
	mute := func(step fencing.Step) bool { return !step.Status || slices.Contains(f.devices, step.Call.Device) }
	return slices.Contains(f.nodes, node) && m.agreed.FenceWait <= 0 && len(routes) > 0 && !slices.ContainsFunc(routes[0].Steps, mute)
}

// suspectWait is how long a node that may still have power is waited for before it is fenced: by the
// winner if there are two voters, else by the leader.
func (m *Model) suspectWait(node, winner string, f *failure) time.Duration {
	ways := m.ways[node]
	if len(ways) == 0 {
		return 0
	}
	policy, e := suspicion.PolicyOf(m.State), suspicion.Evidence{Stake: suspicion.StakeOf(m.State, node), Device: ways[0].takes}
	if winner == "" {
		e.Stake = suspicion.FencingStake(m.State, node)
		e.Awaited = true // the time matters only to services that wait
		return policy.Wait(e)
	}
	return policy.Turn(suspicion.Race{Self: m.contender(winner, node), Peer: m.contender(node, winner), Evidence: e, Isolated: m.isolated(winner, f)})
}

func (m *Model) contender(node, target string) suspicion.Contender {
	return suspicion.ContenderOf(m.State, node, suspicion.StakeOf(m.State, node), target)
}

// isolated tells whether a node loses the clients' network: all links that carry a virtual IP,
// or without one all links.
func (m *Model) isolated(node string, f *failure) bool {
	for link := 1; link <= len(m.State.Member(node).Links); link++ {
		carries := len(m.addresses) == 0 || slices.ContainsFunc(m.addresses, func(a address) bool { return a.link == link })
		if carries && !f.unplugs(node, link) {
			return false
		}
	}
	return true
}

// pairParts is what two voters do that do not hear each other: fencing is the vote, and the
// fitter one goes first (SAFETY.md#fencing-race).
func (m *Model) pairParts(s *report.Scenario, f *failure, alive []string) {
	winner, why := "", ""
	for _, node := range m.votersAmong(alive) {
		other := without(m.voters(), node)[0]
		own, others := m.contender(node, other), m.contender(other, node)
		isolated, otherIsolated := m.isolated(node, f) && !own.Irreplaceable(others), m.isolated(other, f) && !others.Irreplaceable(own)
		switch p := m.fencePath(other, []string{node}, f.devices, true); {
		case !p.Works:
			why = fmt.Sprintf("%s cannot continue alone, because it cannot fence %s: %s", node, other, p.Why)
		case winner == "", otherIsolated && !isolated, otherIsolated == isolated && own.Outranks(others):
			winner = node
		}
	}
	if winner == "" {
		m.standStill(s, f, alive, settings.QuorumIgnore, report.Waits, why)
		return
	}
	m.goOn(s, f, m.reach(winner, alive, f), winner)
}

// standStill is what becomes of services when nobody decides any more: nothing starts, and the
// policy says what goes on where it is (SAFETY.md#lease).
func (m *Model) standStill(s *report.Scenario, f *failure, alive []string, policy settings.QuorumPolicy, outcome report.Outcome, why string) {
	s.Lost, s.Then = without(m.present, alive...), "Then nothing starts until there is quorum again."
	if m.agreed.HasStateless() {
		s.Then = "Then only stateless services start until there is quorum again."
	}
	if len(alive) == 0 {
		outcome, why, s.Then = report.Stops, "no other node is left", "Then no node is left."
	}
	d := &damage{survivors: alive}
	m.unplug(d, f)
	m.kill(d, f)
	left := map[Place]cluster.Presence{}
	for at, presence := range m.up {
		switch {
		case slices.Contains(f.nodes, at.Node):
		case m.agreed.Stateless(at.Resource):
			left[at] = presence
		case outcome == report.Stops && m.State.Member(at.Node).Gate(at.Resource) != nil: // it closes with the lease
		case policy == settings.QuorumStop, policy == settings.QuorumFence:
		case policy == settings.QuorumDemote:
			left[at] = min(presence, cluster.Present)
		default:
			left[at] = presence
		}
	}
	for _, x := range d.dead {
		if restarts := m.agreed.Stateless(x.Resource) && x.unnoticed == "" && slices.Contains(f.processes, x.Resource); !restarts {
			delete(left, x.Place)
		}
	}
	for _, v := range m.agreed.Services() {
		on, copies := m.where(v, m.up)
		frozen := m.whyFrozen(v, alive, f)
		switch to, copiesLeft := m.where(v, left); {
		case len(on) > 0 && len(to) == 0 && v.Stateless && len(alive) > 0:
			s.Effects = append(s.Effects, m.unplaced(v, d))
		case len(to) > 0 && frozen != "":
			s.Effects = append(s.Effects, report.Effect{Service: v.ID, Outcome: report.Waits, Why: frozen + ": " + why, Mend: m.mendStandstill(report.Waits)})
		case len(on) > 0 && len(to) == 0:
			s.Effects = append(s.Effects, report.Effect{Service: v.ID, Outcome: outcome, Why: why, Mend: m.mendStandstill(outcome)})
		case v.VRRP && len(on) > 0 && !slices.Equal(on, to):
			s.Effects = append(s.Effects, m.takeover(v, to))
		case len(on) > 0 && len(to)+len(copiesLeft) < len(on)+len(copies):
			s.Effects = append(s.Effects, report.Effect{Service: v.ID, Outcome: report.Fewer, To: to})
		}
	}
	for i := range s.Effects {
		m.markUnfit(&s.Effects[i])
	}
}

// kill adds the processes that die: of a clone the instance behind a VRRP address, or else the first that serves.
func (m *Model) kill(d *damage, f *failure) {
	for _, id := range f.processes {
		best := Place{}
		for _, node := range m.present {
			if at := (Place{id, node}); m.up[at] > m.up[best] || m.up[at] != cluster.Absent && m.fronts(at) {
				best = Place{id, node}
			}
		}
		if slices.Contains(d.survivors, best.Node) {
			d.dead = append(d.dead, m.death(best, id))
		}
	}
}

// death is the end of a primitive, which the monitor of watcher has to notice. The kernel and
// systemd tell at once; any other monitor may just have run.
func (m *Model) death(at Place, watcher string) death {
	x, watch := death{Place: at}, cluster.Agent{}
	x.name, _, x.interval = m.monitor(at)
	if _, watch, x.detect = m.monitor(Place{watcher, at.Node}); builtin.CapabilitiesOf(watch).ReportsFailure || watch.Class == "systemd" {
		x.detect = 0
	}
	if x.interval == 0 {
		x.unnoticed = "no monitor checks " + at.Resource + " on " + at.Node
		if m.up[at] == cluster.Primary {
			x.unnoticed += `: a primary needs an op "monitor" of its own, with role = "promoted" and another interval`
		}
	}
	return x
}

// monitor returns the name of a running primitive in its node's history, its agent, and the
// interval of the recurring monitor that watches it, 0 if none does.
func (m *Model) monitor(at Place) (name string, agent cluster.Agent, interval time.Duration) {
	for _, n := range m.status.Nodes {
		for i := 0; n.Name == at.Node && i < len(n.History); i++ {
			h := &n.History[i]
			if !strings.HasPrefix(h.ID, at.Resource) || cluster.ConfiguredID(h.ID) != at.Resource || !h.Active() {
				continue
			}
			for _, e := range h.Operations {
				every := time.Duration(e.IntervalMS) * time.Millisecond
				ofRole := (e.Expected() == cluster.CodePromoted) == (m.up[at] == cluster.Primary)
				if every > 0 && ofRole && !e.Failed() && (interval == 0 || every < interval) {
					interval = every
				}
			}
			return h.ID, h.Agent, interval
		}
	}
	return "", agent, 0
}
