package fitness

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Layout is where the instances of all primitives run: now, after a plan, or after a failure.
type Layout struct {
	presence func(m *cluster.Member, id string) cluster.Presence
	lost     []string
}

// NewLayout returns the layout in which a function tells how far a primitive is up on a member.
func NewLayout(presence func(m *cluster.Member, id string) cluster.Presence) Layout {
	return Layout{presence: presence}
}

// Planned returns the layout once a plan for s is carried out.
func Planned(s *cluster.State, plan *cluster.Plan) Layout {
	up := map[place]cluster.Presence{}
	for _, p := range plan.Placements {
		for _, node := range cluster.NodesAfter(p) {
			presence := cluster.Present
			if p.Role == settings.RolePromoted.String() {
				presence = cluster.Primary
			}
			// A plan changes nothing about an instance that it leaves alone.
			if m := s.Member(node); p.Blocked && m != nil {
				presence = max(presence, s.Presence(m, p.Resource))
			}
			at := place{p.Resource, node}
			up[at] = max(up[at], presence)
		}
	}
	return NewLayout(func(m *cluster.Member, id string) cluster.Presence { return up[place{id, m.Name}] })
}

// Without returns the layout after the sudden loss of some nodes. No instance is started in place of
// theirs, but a database fails over to one of its replicas.
func (l Layout) Without(nodes ...string) Layout {
	l.lost = slices.Concat(l.lost, nodes)
	return l
}

// Presence tells how far a primitive is up on a member, which may be nil.
func (l Layout) Presence(m *cluster.Member, id string) cluster.Presence {
	if m == nil || slices.Contains(l.lost, m.Name) {
		return cluster.Absent
	}
	return l.presence(m, id)
}
