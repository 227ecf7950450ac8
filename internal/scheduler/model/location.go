package model

import (
	"strings"

	"linuxha/internal/cluster/settings"
)

// Location gives scores on nodes to one resource (SCHEDULER.md 10).
type Location struct {
	ID        string
	Rule      string // id of the rule, if one gives the scores
	Resource  *Resource
	Role      settings.Role // RolePromoted and RoleStopped restrict it; else RoleUnknown
	Discovery Discovery
	Scores    []NodeScore
	Ranks     bool // see cluster.Location
}

// NodeScore is one node's score in a location constraint.
type NodeScore struct {
	Node  *Node
	Score Score
}

// AddLocation makes a location constraint known; its scores count once it is applied.
func (rn *Run) AddLocation(l *Location) {
	if l.Discovery == DiscoverExclusive {
		l.Resource.Exclusive = true // even if it names no node
	}
	rn.Locations = append(rn.Locations, l)
	l.Resource.Locations = append(l.Resource.Locations, l)
}

// ApplyLocation adds a location's scores to r and what is in it that they
// concern (SCHEDULER.md 10).
func (rn *Run) ApplyLocation(r *Resource, l *Location) {
	rn.ApplyLocationTo(r, l, false)
	switch {
	case r.IsGroup():
		for i, m := range r.Children {
			if i == 0 || !r.Group.Colocated {
				rn.ApplyLocation(m, l)
			} else {
				rn.ApplyLocationTo(m, l, true)
			}
		}
	case r.IsClone():
		for _, c := range r.Children {
			rn.ApplyLocation(c, l)
		}
	case r.IsBundle():
		for _, p := range r.Bundle.Replicas {
			rn.ApplyLocation(p.Container, l)
			if p.Address != nil {
				rn.ApplyLocation(p.Address, l)
			}
		}
		if inner := r.Bundle.Inner; inner != nil && l.Role == settings.RolePromoted {
			rn.ApplyLocation(inner, l)
			inner.Locations = append(inner.Locations, l)
		}
	}
}

// ApplyLocationTo adds a location's scores, or with zero only its entries, to
// one resource alone.
func (rn *Run) ApplyLocationTo(r *Resource, l *Location, zero bool) {
	if l.Role != settings.RoleUnknown && l.Role != r.NextRole {
		return
	}
	for _, ns := range l.Scores {
		if l.Ranks && r.Allowed.At(ns.Node) < 0 {
			continue
		}
		s := ns.Score
		if zero {
			s = 0
		}
		if ns.Node.IsBundle() && !r.belongsIn(ns.Node) {
			s = -Infinity
		}
		r.Allowed.Add(ns.Node, s)
		rn.Note(r, ns.Node, l.ID, s)
		r.SetDiscovery(ns.Node, l.Discovery)
	}
}

// belongsIn tells whether r is what the bundle node n exists for.
func (r *Resource) belongsIn(n *Node) bool {
	return r.TopInBundle().Parent != nil && r.Top() == n.Connection.Parent
}

// Discovery says where the state of a resource is looked for.
type Discovery uint8

const (
	DiscoverAlways Discovery = iota
	DiscoverNever
	DiscoverExclusive
)

// SetDiscovery sets where the state of r is probed for on n: exclusive beats
// never beats always.
func (r *Resource) SetDiscovery(n *Node, d Discovery) {
	if d == DiscoverAlways {
		return
	}
	if len(r.Discovery) <= n.Index {
		r.Discovery = append(r.Discovery, make([]Discovery, len(r.Allowed)-len(r.Discovery))...)
	}
	if d > r.Discovery[n.Index] {
		r.Discovery[n.Index] = d
		if d == DiscoverExclusive {
			r.Exclusive = true
		}
	}
}

// DiscoveryOn tells whether r is probed for on n.
func (r *Resource) DiscoveryOn(n *Node) Discovery {
	if n.Index < len(r.Discovery) {
		return r.Discovery[n.Index]
	}
	return DiscoverAlways
}

// HostKind says whose host counts for container-attribute-target=host: where
// the container is, or where it will be.
type HostKind bool

const (
	CurrentHost  HostKind = false
	AssignedHost HostKind = true
)

// AttributeFor returns a node's attribute as r sees it: on guest and bundle
// nodes that of the host, if r's container-attribute-target says so.
func (rn *Run) AttributeFor(n *Node, name string, r *Resource, which HostKind) (string, bool) {
	onHost := r != nil && n.IsGuest() && strings.EqualFold(r.Options.AttributeTarget, "host")
	return rn.AttributeAt(n, name, onHost, which)
}

// AttributeAt returns an attribute of n, or of the host of the container that n
// is in.
func (rn *Run) AttributeAt(n *Node, name string, onHost bool, which HostKind) (string, bool) {
	if onHost && n.IsGuest() {
		c := n.Container()
		if c == nil {
			return "", false
		}
		if which == AssignedHost {
			n = c.Assigned
		} else {
			n = c.Current()
		}
		if n == nil {
			return "", false
		}
	}
	return n.Attribute(name)
}
