package ops

import (
	"cmp"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// NewPlan describes, for people and programs, what cfg would change in state and
// what p would then do.
func NewPlan(state *cluster.State, cfg *cluster.Config, p *cluster.Plan) *client.Plan {
	out := &client.Plan{Base: state.Revision, Plan: p.WithoutSecrets(), Config: []client.Change{}, Actions: []client.PlanAction{}, Moves: []client.PlanMove{}}
	old, cfg := config.WithoutAgentRecords(&state.Config), config.WithoutAgentRecords(cfg)
	out.Config = append(out.Config, config.Diff(old.WithoutSecrets(nil), cfg.WithoutSecrets(old))...)
	kinds := map[string]map[cluster.ActionKind]bool{}
	actions := map[string][]*cluster.Action{}
	for _, i := range p.InOrder() {
		a := &p.Actions[i]
		if a.Internal || a.Kind == cluster.ActionPoint {
			continue
		}
		name := a.Instance
		if name == "" {
			name = a.Resource
		}
		if kinds[name] == nil {
			kinds[name] = map[cluster.ActionKind]bool{}
		}
		kinds[name][a.Kind] = true
		actions[name] = append(actions[name], a)
		if a.Kind == cluster.ActionProbe || a.Kind == cluster.ActionMonitor || a.Kind == cluster.ActionCancel || a.Implied {
			continue
		}
		step := client.PlanAction{Kind: string(a.Kind), Resource: name, Node: a.Node, Reason: a.Reason}
		if a.Kind == cluster.ActionFence {
			step.Detail = a.Detail
		}
		out.Actions = append(out.Actions, step)
	}
	reasons := map[string]string{}
	for _, r := range p.Reasons {
		reasons[r.Instance] = r.Summary
	}
	var updated []string
	if cfg != &state.Config {
		next := state.WithConfig(*cfg)
		updated = cluster.Updated(next, &state.Config)
		cfg = &next.Config // that has an index of its resources
	}
	for _, pl := range p.Placements {
		m := client.PlanMove{Instance: pl.Instance, From: pl.Current, To: pl.Node, Role: pl.Role, What: happens(&pl, kinds[pl.Instance]), Reason: reasons[pl.Instance]}
		if m.What == "restart" || m.What == "reload" || m.What == "promote" || m.What == "demote" {
			m.Reason = cmp.Or(cause(pl.Instance, actions[pl.Instance]), m.Reason)
		}
		if m.What == "restart" {
			m.Reason += updateNote(state, cfg, pl.Resource, updated)
		}
		if m.What != "stop" {
			m.Reason += firstPullNote(state, cfg, pl.Resource)
		}
		if node := unconfirmedHolder(state, &pl); node != "" {
			m.Reason = "only after 'ha fence confirm " + node + "': that node is lost, and fencing is disabled"
		}
		if m.What != "keep" {
			out.Moves = append(out.Moves, m)
		}
	}
	return out
}

// unconfirmedHolder returns the lost node whose grant holds up a placement, or "". Without fencing
// the scheduler takes a lost node for off, but the cluster waits for an administrator's word.
func unconfirmedHolder(s *cluster.State, p *cluster.Placement) string {
	if s.Agreed().Fencing || p.Node == "" {
		return ""
	}
	for _, g := range s.Grants {
		conflicts := g.Instance == p.Instance && s.Exclusive(g.Instance) ||
			g.Resource == p.Resource && g.Role == cluster.GrantPromoted && p.Role == string(cluster.GrantPromoted)
		if m := s.Member(g.Holders[0].Node); conflicts && m != nil && m.State == cluster.NodeLost {
			return m.Name
		}
	}
	return ""
}

// happens sums an instance's actions up in one word.
func happens(p *cluster.Placement, kinds map[cluster.ActionKind]bool) string {
	stays := len(p.Current) == 1 && p.Current[0] == p.Node
	acts := kinds[cluster.ActionStop] || kinds[cluster.ActionStart] // what is blocked on several nodes does not
	switch {
	case kinds[cluster.ActionMigrateTo], acts && len(p.Current) > 0 && p.Node != "" && !stays:
		return "move"
	case kinds[cluster.ActionStop] && kinds[cluster.ActionStart]:
		return "restart"
	case kinds[cluster.ActionStart]:
		return "start"
	case kinds[cluster.ActionStop]:
		return "stop"
	case kinds[cluster.ActionPromote]:
		return "promote"
	case kinds[cluster.ActionDemote]:
		return "demote"
	case kinds[cluster.ActionReload]:
		return "reload"
	default:
		return "keep"
	}
}

// plannedOn lists the nodes on which a primitive runs once a plan is carried out.
func plannedOn(plan *cluster.Plan, id string) (nodes []string) {
	for _, p := range plan.Placements {
		if p.Resource == id {
			nodes = append(nodes, cluster.NodesAfter(p)...)
		}
	}
	return nodes
}
