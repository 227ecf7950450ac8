// Package standby ends the standby of a node that has no quorum (SAFETY.md#stateless-resources). The end applies to
// that node's stateless resources at once, and is committed when there is a leader. It is pure.
package standby

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
)

const attribute = string(cluster.HoldStandby)

// End is the end of a node's standby, until the log has it. The zero value is none.
type End struct {
	Revision uint64 `json:"revision"` // of the configuration; a later one may have renewed the standby
	By       string `json:"by"`
}

// Applies reports whether e overrides a standby of the node in s.
func (e End) Applies(s *cluster.State, node string) bool {
	return e != End{} && e.Revision == s.Revision && s.Standby(node)
}

// OrExpiry returns the end that a passed deadline calls for, or else e.
func (e End) OrExpiry(s *cluster.State, node string, now time.Time) End {
	until := s.Until(cluster.Hold{Kind: cluster.HoldStandby, Node: node})
	if until.IsZero() || now.Before(until) || !s.Standby(node) || e.Applies(s, node) {
		return e
	}
	return End{Revision: s.Revision, By: "the cluster"}
}

// Commands commit e, unless the configuration has changed since.
func (e End) Commands(s *cluster.State, node string) []cluster.Command {
	commands := []cluster.Command{{Config: &cluster.ConfigChange{
		Base: e.Revision, Config: without(s.Config, node), By: e.By, Note: "the standby of " + node + " ended without quorum",
	}}}
	if m := s.Member(node); m != nil && m.Attribute(attribute) != "" {
		commands = append(commands, cluster.Command{Attribute: &cluster.AttributeChange{Node: node, Name: attribute, Delete: true}})
	}
	return commands
}

// Lifted returns s without the standby of the node.
func Lifted(s *cluster.State, node string) *cluster.State {
	next := s.WithConfig(without(s.Config, node))
	next.Members = slices.Clone(s.Members)
	if m := next.Member(node); m != nil {
		m.Attributes = otherPairs(m.Attributes)
	}
	return next
}

// without keeps a standby that a rule sets, as 'ha node online' does with quorum.
func without(c cluster.Config, node string) cluster.Config {
	at := slices.IndexFunc(c.Nodes, func(n cluster.Node) bool { return strings.EqualFold(n.Name, node) })
	if at < 0 {
		return c
	}
	var sets []cluster.AttrSet
	for _, set := range c.Nodes[at].Attributes {
		if set.Rule == nil {
			set.Pairs = otherPairs(set.Pairs)
		}
		if len(set.Pairs) > 0 || set.ID != "" || set.Ref != "" {
			sets = append(sets, set)
		}
	}
	c.Nodes = slices.Clone(c.Nodes)
	c.Nodes[at].Attributes = sets
	if reflect.DeepEqual(c.Nodes[at], cluster.Node{Name: c.Nodes[at].Name}) {
		c.Nodes = slices.Delete(c.Nodes, at, at+1)
	}
	return c
}

func otherPairs(pairs []cluster.NVPair) []cluster.NVPair {
	return slices.DeleteFunc(slices.Clone(pairs), func(p cluster.NVPair) bool { return p.Name == attribute })
}
