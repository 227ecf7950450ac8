package readiness

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/fencing"
)

// moving returns the model after a move.
func (m *Model) moving(move cluster.Move) *Model {
	others := slices.DeleteFunc(slices.Clone(m.State.Moves), func(x cluster.Move) bool { return x.Resource == move.Resource })
	return m.withMoves(append(others, move))
}

// canFence reports whether a fence device works for a node.
func (m *Model) canFence(node string) bool {
	return m.fencePath(node, without(m.present, node), nil, false).way != nil
}

// OnlyWatchdogFences reports whether a node has no fence device, and resets itself when it is fenced.
func (m *Model) OnlyWatchdogFences(node string) bool {
	return m.agreed.Fencing && len(m.routes(node)) == 0 && m.State.WatchdogFences(m.State.Member(node), fencing.Action(m.State))
}

// Drill plans a drill of a service that serves: what it does, and what goes back by itself
// afterwards. It fails if the service, or any other, would not come back.
func (m *Model) Drill(v *cluster.Service, fence bool) (d cluster.Drill, effects, afterwards []report.Effect, err error) {
	on, _ := m.Serving(v)
	switch {
	case len(m.Pending) > 0 || len(on) == 0:
		return d, nil, nil, errors.New("the cluster is moving services: run 'ha wait', then try again")
	case len(on) > 1:
		return d, nil, nil, fmt.Errorf("it runs on %s at once, so there is no failover", List(on))
	case v.VRRP && !fence:
		d, effects, err = m.drillElection(v, on[0])
		return d, effects, nil, err
	}
	s := m.IfFenced(on[0])
	own := s.On(v.ID)
	if !fence && !m.canFence(on[0]) { // a switchover needs no fencing
		away := report.Scenario{Effects: m.moving(cluster.Move{Resource: v.ID, Away: on[0]}).Pending}
		if e := away.On(v.ID); e != nil && e.Outcome == report.Moves {
			own = e
		}
	}
	if own == nil || report.Fails(own) {
		return d, nil, nil, hopeless("if "+s.Text, own)
	}
	d = cluster.Drill{Service: v.ID, Fence: fence, From: on[0], To: own.To[0]}
	if fence {
		if !m.canFence(d.From) && !m.OnlyWatchdogFences(d.From) {
			return d, nil, nil, fmt.Errorf("no fence device works for %s; see 'ha fence devices'", d.From)
		}
	} else {
		moved := m.moving(cluster.Move{Resource: v.ID, Node: d.To})
		moved.swapScores(v, d.From, d.To)
		s, afterwards = report.Scenario{Effects: moved.Pending}, moved.withMoves(m.State.Moves).Pending
		sum(&s)
	}
	if failing := report.FirstFailure(&s); failing != nil {
		return d, nil, nil, hopeless("after it", failing)
	}
	if own = s.On(v.ID); own == nil || own.Outcome != report.Moves {
		return d, nil, nil, fmt.Errorf("a constraint keeps it on %s while that node is up (ha explain %s); use --fence", d.From, v.ID)
	}
	d.Expected = own.Outage
	for _, e := range s.Effects {
		if e.Service != v.ID && e.Outage > 0 {
			d.With = append(d.With, e.Service)
		}
	}
	return d, s.Effects, afterwards, nil
}

// drillElection plans a drill that stops the holder's speakers of a VRRP address and its sync group.
func (m *Model) drillElection(v *cluster.Service, from string) (d cluster.Drill, effects []report.Effect, err error) {
	d, up := cluster.Drill{Service: v.ID, From: from, VRRP: true}, maps.Clone(m.up)
	for _, id := range append([]string{v.ID}, without(m.syncGroups[v.ID], v.ID)...) {
		member := m.agreed.ServiceOf(id)
		if member.Stopped {
			continue
		}
		delete(up, Place{id, from})
		to := m.holder(member, up)
		if len(to) == 0 {
			return d, nil, fmt.Errorf("no other node could take %s over; see 'ha ready'", id)
		}
		if effects = append(effects, m.takeover(member, to)); member != v {
			d.With = append(d.With, id)
		}
	}
	for _, served := range m.needs(v) { // so that its failure fails the drill
		d.With = append(d.With, served.ID)
	}
	d.To, d.Expected = effects[0].To[0], effects[0].Outage
	return d, effects, nil
}

// swapScores exchanges the promotion scores of two nodes, as agents do who rate the primary highest.
func (m *Model) swapScores(v *cluster.Service, a, b string) {
	for _, below := range cluster.VolumesBelow(m.State, v) {
		m.swapRecordedScores(below.ID, a, b)
	}
	switch id := v.Parts[0]; {
	case cluster.IsVolume(m.State, id):
		return
	case m.agreed.IsReplicated(id):
		m.swapRecordedScores(id, a, b)
		return
	}
	for i := range m.status.Nodes {
		n := &m.status.Nodes[i]
		other, swaps := map[string]string{a: b, b: a}[n.Name]
		if !swaps {
			continue
		}
		for _, set := range n.Attributes {
			for _, p := range set.Pairs {
				if id, rates := strings.CutPrefix(p.Name, "master-"); rates && m.agreed.ServiceOf(id) == v {
					n.SetPromotionScore(id, m.State.PromotionScore(cluster.ConfiguredID(id), other))
				}
			}
		}
	}
}

// swapRecordedScores is for a database or a volume, whose scores come from its record, and are no attributes.
func (m *Model) swapRecordedScores(id, a, b string) {
	node := func(name string) *cluster.NodeStatus {
		return &m.status.Nodes[slices.IndexFunc(m.status.Nodes, func(n cluster.NodeStatus) bool { return n.Name == name })]
	}
	ofA, ofB := cluster.Value(node(a).Attributes, "master-"+id), cluster.Value(node(b).Attributes, "master-"+id)
	node(a).SetPromotionScore(id, ofB)
	node(b).SetPromotionScore(id, ofA)
}

func hopeless(when string, e *report.Effect) error {
	if e == nil {
		return errors.New("the daemon of its node is not running")
	}
	text := fmt.Sprintf("%s, %s stays down: %s", when, e.Service, e.Why)
	if e.Unfit {
		text = fmt.Sprintf("%s, %s may not work: %s", when, e.Service, e.Why)
	}
	if e.Mend != nil {
		text += "; try: " + e.Mend.Command
	}
	return errors.New(text)
}
