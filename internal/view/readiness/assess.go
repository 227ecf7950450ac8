package readiness

import (
	"fmt"
	"maps"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
)

const (
	// effort bounds the runs of the scheduler for the single failures, and twice that those for
	// the pairs. A run counts by the size of the cluster; all take a few seconds of one processor.
	effort = 2_000_000
	// mostPaired is up to how many primitives their deaths are paired with other failures.
	mostPaired = 30
)

// Assess works out every single failure, and with pairs every two at once. The services are
// those of the cluster as they do now.
func (m *Model) Assess(services []report.Service, pairs bool) *report.Report {
	r := &report.Report{Time: m.Now.UTC(), Index: m.State.Index, Services: services, Singles: []report.Scenario{}, Fencing: []report.FencePath{}, Links: m.links}
	faults := Faults(m.State)
	allowed := effort / ((len(faults) + 20) * (len(m.State.Members) + 8))
	limit := m.runs + allowed
	restarts := m.plainRestarts(limit)
	for _, f := range faults {
		switch s, done := restarts[f]; {
		case done:
			r.Singles = append(r.Singles, s)
		case m.runs < limit || f.Kind() != report.ProcessFault:
			r.Singles = append(r.Singles, m.WhatIf(f))
		default:
			r.Skipped++
		}
	}
	if pairs {
		m.pairs(r, len(faults), m.runs+2*allowed)
	}
	revokes := len(m.voters()) > 2 || m.State.Tiebreaker != nil // a node that is off has lost its vote
	r.FencingOptional, r.Delays = m.agreed.OnlyStateless() || revokes && m.State.FencingOptional(), m.delays()
	for _, n := range m.State.Members {
		gateless := slices.ContainsFunc(n.Gates, func(g cluster.Gate) bool { return g.Problem != "" })
		needless := r.FencingOptional && !gateless && len(m.ways[n.Name]) == 0 && !CountsOnWatchdog(m.State, &n)
		if !m.State.IsWitness(&n) && !n.Off() && !needless {
			r.Fencing = append(r.Fencing, m.fenceNow(&n))
		}
	}
	r.Stateless, r.Volumes = m.agreed.OnlyStateless(), volumeNotes(m.State, m.Now)
	m.judge(r)
	m.explainAway(r.Services)
	r.Quorum, r.Spare = m.quorum(r), m.spare(r)
	return r
}

// pairs adds two failures at once, those of two nodes first, until the scheduler has run limit times.
func (m *Model) pairs(r *report.Report, faults, limit int) {
	singles := r.Singles
	if i := slices.IndexFunc(singles, func(s report.Scenario) bool { return s.Faults[0].Kind() == report.ProcessFault }); i >= 0 && len(singles)-i > mostPaired {
		singles = singles[:i]
	}
	r.SkippedPairs = faults * (faults - 1) / 2
	for i, b := range singles {
		for _, a := range singles[:i] {
			if m.runs >= limit {
				return
			}
			r.SkippedPairs--
			both := m.WhatIf(a.Faults[0], b.Faults[0])
			if b.Faults[0].Kind() == report.NodeFault || worseThanEach(&both, &a, &b) {
				r.Pairs = append(r.Pairs, both)
			}
		}
	}
}

// worseThanEach tells whether both failures together lose a node, or do something to a service, that neither does alone.
func worseThanEach(both, a, b *report.Scenario) bool {
	alone := map[string]int{}
	for _, e := range slices.Concat(a.Effects, b.Effects) {
		alone[e.Service] = max(alone[e.Service], e.Outcome.Rank())
	}
	return len(without(without(both.Lost, a.Lost...), b.Lost...)) > 0 ||
		slices.ContainsFunc(both.Effects, func(e report.Effect) bool {
			isNewlyUnfit := e.Unfit && !report.Fails(a.On(e.Service)) && !report.Fails(b.On(e.Service))
			return isNewlyUnfit || e.Outcome.Rank() > alone[e.Service] && alone[e.Service] < report.Waits.Rank()
		})
}

// judge finds the worst single failure of each service.
func (m *Model) judge(r *report.Report) {
	byID := map[string]*report.Service{}
	for i := range r.Services {
		byID[r.Services[i].ID] = &r.Services[i]
	}
	for _, x := range r.Singles {
		kind, node, _ := x.Faults[0].Split()
		for i := range x.Effects {
			e := &x.Effects[i]
			s := byID[e.Service]
			if kind != report.NetworkFault && e.Worse(s.Worst) {
				s.Worst, s.WorstIf = e, x.Faults[0]
			}
			if next := without(e.To, s.On...); kind == report.NodeFault && slices.Contains(s.On, node) && len(next) > 0 {
				s.Next = next[0]
			}
		}
	}
	m.findCutOff(byID)
	shielded := map[report.Fault]bool{} // one offer for each node is enough, and each costs runs of the scheduler
	for i := range r.Services {
		s := &r.Services[i]
		s.Spares = m.spares(s)
		report.AddUnverified(s, m.unverified(s)...)
		s.Ready = s.State == report.Serving && !report.Fails(s.Worst)
		if s.Worst != nil && s.Worst.Mend == mendFencing && !shielded[s.WorstIf] {
			shielded[s.WorstIf] = true
			m.shield(s, r.Fencing)
		}
	}
}

func (m *Model) quorum(r *report.Report) report.Quorum {
	q := report.Quorum{Voters: len(m.voters()), Present: len(m.votersAmong(m.present))}
	q.MayFail = max(0, q.Present-cluster.Majority(q.Voters))
	switch {
	case q.Voters == 2 && !slices.ContainsFunc(r.Singles, func(s report.Scenario) bool { return s.Faults[0].Kind() == report.NodeFault && !s.Quorate }):
		q.MayFail, q.Text = 1, "one may fail: the other fences it and continues alone"
		if m.State.Tiebreaker != nil {
			q.Text = "either may fail: the other takes the tie-breaker and continues alone"
		}
		if cut := m.WhatIf(slices.DeleteFunc(Faults(m.State), func(f report.Fault) bool { return f.Kind() != report.NetworkFault })...); !cut.Quorate && cut.Outcome == report.Stops {
			q.Risk = "if all links fail, " + cut.Effects[0].Why
		}
	case q.MayFail == 0 && m.agreed.OnlyStateless():
		q.Text = "any failure ends it, but only changes need it: all services are stateless"
	case q.MayFail == 0:
		q.Text = "none may fail"
		if lost := cluster.LostVoters(m.State); lost != nil && len(m.present) == q.Present {
			q.Text += ", and a shutdown or reboot has the same effect until " + List(lost) + " is back or confirmed off"
		}
	case q.MayFail == 1:
		q.Text = "one may fail"
	default:
		q.Text = fmt.Sprintf("%d may fail at once", q.MayFail)
	}
	return q
}

// spare asks whether there is room without each node, whatever quorum and fencing say.
func (m *Model) spare(r *report.Report) report.Spare {
	var needed []string
	for _, x := range r.Singles {
		kind, node, _ := x.Faults[0].Split()
		if kind != report.NodeFault || report.FirstFailure(&x) == nil {
			continue
		}
		effects := m.recover(&damage{survivors: without(m.present, node), lost: []loss{{node: node}}}).effects()
		if slices.ContainsFunc(effects, func(e report.Effect) bool { return e.Outcome == report.Stops || e.Unfit }) {
			needed = append(needed, node)
		}
	}
	s := report.Spare{Fits: needed == nil, Text: "the services of any one node fit on the others"}
	if !s.Fits {
		s.Text = "some services on " + List(needed) + " fit on no other node"
	}
	for _, n := range m.survey.Nodes {
		for _, name := range slices.Sorted(maps.Keys(n.Capacity)) {
			s.Capacity = append(s.Capacity, report.Capacity{Node: n.Name, Name: name, Total: n.Capacity[name], Used: n.Used[name]})
		}
	}
	return s
}

// Serving returns where a service serves once the cluster has done what it is doing.
func (m *Model) Serving(v *cluster.Service) (on, copies []string) { return m.where(v, m.up) }
