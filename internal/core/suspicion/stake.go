package suspicion

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// Stake is what depends on a node.
type Stake struct {
	Exclusive bool          // it holds a service, or a role, that runs only once
	Awaited   bool          // that, or anything else that waits for its fencing
	Starts    time.Duration // the longest that one of those services took to start
}

// StakeOf returns what depends on a node by the committed state. A node that leaves waits for it
// too, since it may need that vote replaced first.
func StakeOf(s *cluster.State, node string) Stake {
	return stakeOf(s, node, func(g *cluster.Grant) bool { return g.HeldBy(node) && !s.Agreed().Stateless(g.Resource) })
}

// FencingStake is StakeOf without the databases that continue whether or not the node is fenced.
func FencingStake(s *cluster.State, node string) Stake {
	return stakeOf(s, node, func(g *cluster.Grant) bool { return cluster.GrantNeedsFencing(s, g, node) })
}

func stakeOf(s *cluster.State, node string, counts func(*cluster.Grant) bool) (stake Stake) {
	stake.Awaited = s.Stop != nil || slices.ContainsFunc(s.Members, func(m cluster.Member) bool { return m.State == cluster.NodeLeaving })
	seen := map[*cluster.Service]bool{}
	for i := range s.Grants {
		g := &s.Grants[i]
		if !counts(g) {
			continue
		}
		v := s.Agreed().ServiceOf(g.Resource)
		if v == nil || seen[v] { // nil is a fence device or a removed resource. Only a plan shows whether anything waits for that.
			continue
		}
		if len(g.Holders) == 2 && s.Member(node).Awaits(g.Instance) { // the source of the migration still serves
			stake.Awaited = true
			continue
		}
		exclusive := s.Exclusive(g.Instance) || g.Role == cluster.GrantPromoted
		if seen[v] = exclusive; exclusive {
			stake.Exclusive, stake.Starts = true, max(stake.Starts, startTime(s, v))
		}
		stake.Awaited = stake.Awaited || exclusive || dependedOn(&s.Config, v)
	}
	return stake
}

// startTime is how long it last took to bring a service up on another node.
func startTime(s *cluster.State, v *cluster.Service) (took time.Duration) {
	operation := " start"
	if v.Promotable {
		operation = " promote"
	}
	for _, part := range v.Parts {
		took += s.Facts.Service(v).Took[part+operation]
	}
	return took
}

// dependedOn tells whether a silent instance of a clone may block others: a primary waits for
// its replica, and a cluster file system for its lock manager.
func dependedOn(c *cluster.Config, v *cluster.Service) bool {
	names := func(id string) bool { return id == v.ID || slices.Contains(v.Parts, id) }
	inSets := func(sets []cluster.ResourceSet) bool {
		return slices.ContainsFunc(sets, func(s cluster.ResourceSet) bool { return slices.ContainsFunc(s.Resources, names) })
	}
	return v.Promotable || len(v.Parts) > 1 ||
		slices.ContainsFunc(c.Orders, func(o cluster.Order) bool { return names(o.First) || inSets(o.Sets) }) ||
		slices.ContainsFunc(c.Colocations, func(k cluster.Colocation) bool { return names(k.With) || inSets(k.Sets) })
}

// Awaited returns the nodes for whose fencing a plan has work waiting. Moving the monitor of a
// fence device is no such work: any node can call the device without it.
func Awaited(p *cluster.Plan) (nodes []string) {
	if !slices.ContainsFunc(p.Actions, func(a cluster.Action) bool { return a.Kind == cluster.ActionFence }) {
		return nil
	}
	blocks := make([]bool, len(p.Actions))
	for _, i := range slices.Backward(p.InOrder()) {
		a := &p.Actions[i]
		if a.Kind == cluster.ActionFence && blocks[i] {
			nodes = append(nodes, a.Node)
		}
		if isWork(a) || blocks[i] {
			for _, id := range a.After {
				blocks[id-1] = true
			}
		}
	}
	return nodes
}

// isWork reports whether an action is an operation of a service.
func isWork(a *cluster.Action) bool {
	isOperation := a.Kind != cluster.ActionFence && a.Kind != cluster.ActionPoint && !a.Implied && !a.Internal
	return isOperation && !a.Agent.IsFence()
}
