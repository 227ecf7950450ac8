package readiness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
)

var mendFencing = &report.Mend{Command: "ha fence devices"}

// explain says why a service does not come back, and what would change that.
func (r *recovery) explain(v *cluster.Service, f *fate) report.Effect {
	e := report.Effect{Service: v.ID, Outcome: report.Waits, Why: f.waits, Mend: f.mend, EndsByItself: f.catchesUp}
	on, _ := r.m.Serving(v)
	maintained := MendLeftAlone(r.m.State, r.m.State.Config.Holds(), v, on)
	failing := r.m.unhealthy(v, r.survivors...)
	if failing != "" && v.Stateless && len(r.lost) > 0 { // it waits for no fencing
		return report.Effect{Service: v.ID, Outcome: report.Stops, Why: failing}
	}
	if e.Why != "" {
		if e.Mend == nil && maintained != nil {
			e.Why, e.Mend = "it is not monitored during maintenance", maintained
		}
		return e
	}
	if lack := cmp.Or(r.lackOfCopy(v), r.lackOfDRBDPrimary(v)); lack != nil && maintained == nil {
		return *lack
	}
	part, reason := r.obstacle(v)
	cut := slices.DeleteFunc(slices.Clone(r.unplugged), func(u unplugged) bool { return u.Resource != part })
	switch {
	case reason != nil && reason.Decision == cluster.DecisionLeftAlone:
		e.Why, e.Mend = reason.Why, maintained
		return e
	case reason == nil && r.stuck != "":
		e.Why, e.Mend = r.stuck, mendFencing
		return e
	case len(cut) > 0 && len(cut) == len(r.survivors):
		e.Outcome, e.Why = report.Stops, fmt.Sprintf("clients reach %s by link %d, which is then down on every node", part, cut[0].link)
		return e
	case reason == nil && failing != "":
		return report.Effect{Service: v.ID, Outcome: report.Stops, Why: failing}
	case reason != nil && reason.Decision == cluster.DecisionStopped:
		e.Why = part + " is stopped: " + reason.Why
	case reason != nil:
		e.Why = part + " " + reason.Summary
	case v.Promotable:
		e.Why = "no instance is left that its agent and the constraints allow to be promoted"
	case slices.ContainsFunc(r.dead, func(x death) bool { return slices.Contains(v.Parts, x.Resource) }):
		e.Why = "its on_fail setting prevents a restart"
	default:
		return report.Effect{Service: v.ID, Outcome: report.Stops, Why: "a resource that it depends on cannot start", Mend: &report.Mend{Command: "ha explain " + v.ID}}
	}
	e.Outcome, e.Mend = report.Stops, mendPlace(r.m.State, v, r.survivors)
	for _, node := range r.m.withCopy(v, r.survivors) {
		for _, part := range v.Parts {
			if lacks := cmp.Or(r.m.Unable[Place{part, node}], r.m.unfit[Place{v.ID, node}]); lacks != "" {
				e.Why, e.Mend = fmt.Sprintf("%s cannot run %s: %s", node, part, lacks), nil
			}
		}
	}
	return e
}

// explainAway says of the services that are away why they stay so, if they do.
func (m *Model) explainAway(services []report.Service) {
	d, stuck := &damage{survivors: m.present}, map[*cluster.Service]*report.Service{}
	for i, v := range m.agreed.Services() {
		// A frozen guest waits for the end of its migration, of which a plan knows nothing.
		if on, _ := m.Serving(v); services[i].State == report.Away && len(on) == 0 && !slices.ContainsFunc(v.Parts, m.State.Frozen) {
			d.missed, stuck[v] = append(d.missed, v), &services[i]
		}
	}
	if len(stuck) == 0 {
		return
	}
	r := m.recover(d)
	for v, s := range stuck {
		if f := r.fates[v]; f.away {
			s.Stuck = new(r.explain(v, f))
		}
	}
}

// obstacle returns the first part of a service that the last plan leaves alone or finds no
// place for, with the scheduler's reason.
func (r *recovery) obstacle(v *cluster.Service) (part string, reason *cluster.Reason) {
	reasons := cmp.Or(r.plan, &cluster.Plan{}).Reasons
	for _, part := range v.Parts {
		placed, reason := false, (*cluster.Reason)(nil)
		i, _ := slices.BinarySearchFunc(reasons, part, func(x cluster.Reason, id string) int { return strings.Compare(x.Instance, id) })
		for ; i < len(reasons) && strings.HasPrefix(reasons[i].Instance, part); i++ {
			if x := &reasons[i]; cluster.ConfiguredID(x.Instance) == part {
				placed, reason = placed || x.Decision == cluster.DecisionPlaced, cmp.Or(reason, x)
			}
		}
		if !placed && reason != nil {
			return part, reason
		}
	}
	return "", nil
}

// mendPlace returns what may give a service a place on one of nodes.
func mendPlace(s *cluster.State, v *cluster.Service, nodes []string) *report.Mend {
	for _, node := range nodes {
		for c := range s.Member(node).FailCounts() {
			if s.Agreed().ServiceOf(c.Instance) == v && !cluster.InstanceOn(s, s.Member(node), cluster.ConfiguredID(c.Instance)).Serves() {
				return &report.Mend{Command: "ha resource cleanup " + v.ID, Order: "cleanup", Resource: v.ID}
			}
		}
	}
	for _, h := range slices.Backward(s.Config.Holds()) { // bans first: they concern this service alone
		if slices.Contains(nodes, h.Node) && (h.Resource == "" || s.Agreed().ServiceOf(h.Resource) == v) {
			return MendHold(h)
		}
	}
	return &report.Mend{Command: "ha explain " + v.ID}
}

// MendLeftAlone returns what ends the maintenance of a service on one of nodes; nil if it is in none.
func MendLeftAlone(s *cluster.State, holds []cluster.Hold, v *cluster.Service, nodes []string) *report.Mend {
	for _, h := range holds {
		if h.Kind == cluster.HoldMaintenance && (h.Resource+h.Node == "" || slices.Contains(nodes, h.Node) || s.Agreed().ServiceOf(h.Resource) == v) {
			return MendHold(h)
		}
	}
	return nil
}

// MendHold returns what ends a hold.
func MendHold(h cluster.Hold) *report.Mend {
	order := map[cluster.HoldKind]string{cluster.HoldBan: "clear", cluster.HoldStandby: "online", cluster.HoldMaintenance: "maintenance-off"}
	return &report.Mend{Command: h.Undo(), Order: order[h.Kind], Resource: h.Resource, Node: h.Node}
}

func mendByMove(service, node string) *report.Mend {
	return &report.Mend{Command: "ha resource move " + service + " " + node, Order: "move", Resource: service, Node: node}
}

func (m *Model) mendStandstill(outcome report.Outcome) *report.Mend {
	switch cfg := &m.State.Config; {
	case outcome != report.Waits:
		return nil
	case cfg.Tiebreaker != nil && len(cfg.FenceDevices()) == 0:
		return mendTiebreaker
	}
	return mendFencing
}

// shield offers to move a service from a node that cannot be fenced to one that can.
func (m *Model) shield(s *report.Service, paths []report.FencePath) {
	for _, p := range paths {
		if !p.Works || len(s.On) != 1 || p.Node == s.On[0] || m.State.IsWitness(m.State.Member(p.Node)) {
			continue
		}
		moved := report.Scenario{Effects: m.moving(cluster.Move{Resource: s.ID, Node: p.Node}).Pending}
		if sum(&moved); moved.On(s.ID) != nil && moved.Outcome == report.Moves && report.FirstFailure(&moved) == nil {
			worst := *s.Worst
			worst.Mend = mendByMove(s.ID, p.Node)
			s.Worst = &worst
			return
		}
	}
}
