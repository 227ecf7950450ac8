package cluster

import (
	"slices"
	"time"
)

// Move is an administrator's preference that a resource run on Node, or with "" anywhere but on Away.
// A fulfilled move stays, with Node in Away as well, so that the resource does not go back by itself
// (SAFETY.md#overrides). It ends when the resource has to leave, or an administrator clears it.
type Move struct {
	Resource string    `json:"resource"`
	Node     string    `json:"node,omitempty"`
	Away     string    `json:"away,omitempty"`
	Begun    time.Time `json:"begun"`
}

// Stays tells whether the move has come true.
func (m Move) Stays() bool { return m.Node != "" && m.Node == m.Away }

// ClearedBy reports whether clearing a resource's overrides for a node ("": all nodes) ends the move.
func (m Move) ClearedBy(resource, node string) bool {
	if m.Resource != resource {
		return false
	}
	return node == "" || node == m.Node || node == m.Away
}

// IsMoving reports whether m is a move of a part of v that is not complete.
func (s *State) IsMoving(m Move, v *Service) bool {
	return !m.Stays() && s.Agreed().ServiceOf(m.Resource) == v
}

// MovesSpeakers reports whether m is the move of a VRRP address.
func MovesSpeakers(s *State, m Move) bool {
	v := s.Agreed().ServiceOf(m.Resource)
	return v != nil && v.VRRP
}

// Same reports whether two moves are the same request.
func (m Move) Same(o Move) bool {
	return m.Resource == o.Resource && m.Node == o.Node && m.Away == o.Away && m.Begun.Equal(o.Begun)
}

// Next returns what becomes of a move when all is done that can be done for it now:
// itself, the one that stays in its place, or nil if it is over.
func (m Move) Next(s *State) *Move {
	r := s.Config.FindResource(m.Resource)
	// The holder of a VRRP address keeps it by itself, and the speakers that the move has stopped must return.
	if r == nil || MovesSpeakers(s, m) {
		return nil
	}
	on := s.PromotedOn(r) // of a promotable clone the primary moves
	if len(on) == 0 {
		on = s.ActiveOn(r)
	}
	joins := func(n Member) bool {
		return n.State == NodeJoining && (n.Name == m.Node || slices.Contains(on, n.Name))
	}
	switch {
	case m.Stays():
		if len(on) == 0 || slices.Contains(on, m.Node) { // A stopped resource comes back to the same node.
			return &m
		}
		return nil
	case m.Node != "" && slices.Contains(on, m.Node):
	case m.Node == "" && len(on) == 1 && on[0] != m.Away:
		m.Node = on[0]
	case slices.ContainsFunc(s.Members, joins): // nothing can be planned there until it has reported
		return &m
	default:
		return nil
	}
	m.Away = m.Node
	return &m
}

// ActiveOn lists the nodes where any part of a resource is, or may be, active by their history.
func (s *State) ActiveOn(r *Resource) []string { return s.nodesWhere(r, (*ResourceHistory).Active) }

// PromotedOn lists the nodes where an instance of a resource is, or may be, promoted.
func (s *State) PromotedOn(r *Resource) []string { return s.nodesWhere(r, (*ResourceHistory).promoted) }

// nodesWhere lists the nodes where something is true of a resource, or of any part of it. Like
// plans, it leaves out the instances that the cluster continues without.
func (s *State) nodesWhere(r *Resource, is func(*ResourceHistory) bool) []string {
	var out []string
	for i := range s.Members {
		m := &s.Members[i]
		counts := func(h ResourceHistory) bool {
			return r.Contains(ConfiguredID(h.ID)) && is(&h) && !s.continuesWithout(m, h.ID)
		}
		if slices.ContainsFunc(m.History, counts) {
			out = append(out, m.Name)
		}
	}
	return out
}

// continuesWithout is Bypasses as far as the format in use lets it change what Apply does.
func (s *State) continuesWithout(m *Member, id string) bool {
	if !s.Bypasses(m, id) {
		return false
	}
	revocable := m.Revoked(id) || s.Agreed().blockOf(id) != ""
	return revocable || s.FormatInUse() >= FormatLostInstances
}

func (a *applier) move(m *Move) *Rejection {
	r := a.s.Config.FindResource(m.Resource)
	if r == nil {
		return reject(RefusedNotFound, "there is no resource %s", m.Resource)
	}
	for _, node := range []string{m.Node, m.Away} {
		if node != "" && a.s.Member(node) == nil {
			return reject(RefusedNotFound, "there is no node %s", node)
		}
	}
	if m.Node == "" && m.Away == "" {
		return reject(RefusedInvalid, "a move of %s needs a node to go to or to leave", m.Resource)
	}
	move := *m
	if move.Begun.IsZero() {
		move.Begun = a.time
	}
	moves := slices.DeleteFunc(slices.Clone(a.s.Moves), func(old Move) bool { return old.Resource == m.Resource })
	a.s.Moves = append(moves, move)
	for i := 0; i < len(a.s.Members) && !move.Stays(); i++ {
		a.forgetDeclines(a.s.Members[i].Name, func(resource string) bool { return r.Contains(ConfiguredID(resource)) })
	}
	return nil
}

func (a *applier) moveDone(m *Move) *Rejection {
	i := slices.IndexFunc(a.s.Moves, func(old Move) bool {
		return old.Resource == m.Resource && old.Node == m.Node && old.Away == m.Away
	})
	if i < 0 {
		return reject(RefusedNotFound, "there is no such move of %s", m.Resource)
	}
	a.s.Moves = slices.Delete(slices.Clone(a.s.Moves), i, i+1)
	return nil
}
