// Package guests converts what Pacemaker reaches through its remote protocol or runs as a bundle:
// bundles become ha:container, remote nodes become satellites, and guest nodes become ha:vm.
// What cannot be converted stays as it is, and config.Adopt reports it with advice.
package guests

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

type converter struct {
	cfg     *cluster.Config
	remarks []config.Remark
}

// Convert changes cfg, which was read from a CIB together with status.
func Convert(cfg *cluster.Config, status *cluster.Status) []config.Remark {
	c := &converter{cfg: cfg}
	c.guestNodes(status)
	c.remoteNodes()
	c.bundles()
	return c.remarks
}

func (c *converter) remark(kind config.RemarkKind, at, format string, args ...any) {
	c.remarks = append(c.remarks, config.Remark{Kind: kind, At: at, Text: fmt.Sprintf(format, args...)})
}

func (c *converter) primitives() (all []*cluster.Resource) {
	for i := range c.cfg.Resources {
		all = append(all, c.cfg.Resources[i].Primitives()...)
	}
	return all
}

// node returns nil if the CIB has no entry for a node, as is usual for one without attributes.
func (c *converter) node(name string) *cluster.Node {
	if i := slices.IndexFunc(c.cfg.Nodes, func(n cluster.Node) bool { return n.Name == name }); i >= 0 {
		return &c.cfg.Nodes[i]
	}
	return nil
}

// expressions returns the comparisons of node attributes in all rules.
func (c *converter) expressions() (all []*cluster.AttrExpr) {
	for _, rule := range cluster.NewReferences(c.cfg).Rules {
		for _, condition := range rule.Conditions {
			if condition.Attribute != nil {
				all = append(all, condition.Attribute)
			}
		}
	}
	return all
}

// valueIn returns the first value of a name in some blocks.
func valueIn(sets []cluster.AttrSet, name string) string {
	for _, set := range sets {
		for _, p := range set.Pairs {
			if p.Name == name {
				return p.Value
			}
		}
	}
	return ""
}

// with returns the blocks with one more unconditional pair, unless its value is empty.
func with(sets []cluster.AttrSet, name, value string) []cluster.AttrSet {
	if value == "" {
		return sets
	}
	if sets = slices.Clone(sets); len(sets) == 0 || sets[0].Rule != nil || sets[0].Ref != "" {
		sets = slices.Insert(sets, 0, cluster.AttrSet{})
	}
	others := slices.DeleteFunc(slices.Clone(sets[0].Pairs), func(p cluster.NVPair) bool { return p.Name == name })
	sets[0].Pairs = append(others, cluster.NVPair{Name: name, Value: value})
	return sets
}
