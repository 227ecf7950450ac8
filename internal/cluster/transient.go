package cluster

import (
	"slices"
	"strings"

	"linuxha/internal/cluster/settings"
)

// Transient attributes with these prefixes are held back: they cause no plan and no alert, and the
// CIB does not show them. A name, in full, ends with that of the attribute as agents know it.
const (
	// PrivateAttribute are those that agents share with each other, and some node reports.
	// Apply and the policies do decide by those reports: see node_report_table.go.
	PrivateAttribute = "#private-"
	// DampedAttribute are new values that wait until no more come: "5000 VALUE" is to
	// wait for 5 s.
	DampedAttribute = "#damped-"
)

// HeldAttribute tells whether a transient attribute is held back.
func HeldAttribute(name string) bool {
	return strings.HasPrefix(name, PrivateAttribute) || strings.HasPrefix(name, DampedAttribute)
}

// Watches tells whether anything can depend on a transient attribute: the scheduler's own
// rules, or those of the configuration. What agents only keep there needs no new plan.
func (c *Config) Watches(attribute string) bool {
	if kind, ok := reportKindOf(attribute); ok {
		return kind.needsPlan(c)
	}
	if HeldAttribute(attribute) {
		return false
	}
	for _, prefix := range []string{"#", "master-", "fail-count-", "last-failure-"} {
		if strings.HasPrefix(attribute, prefix) {
			return true
		}
	}
	switch attribute {
	case "standby", "maintenance", "terminate", "shutdown", settings.SiteName.Name, "resource-discovery-enabled":
		return true
	}
	looks := func(rules ...Rule) bool {
		return slices.ContainsFunc(rules, func(r Rule) bool { return looksAt(&r, attribute) })
	}
	locationLooks := func(l Location) bool { return looks(l.Rules...) }
	colocationLooks := func(k Colocation) bool { return k.NodeAttribute == attribute || k.Rule != nil && looks(*k.Rule) }
	levelLooks := func(l FencingLevel) bool { return l.Attribute == attribute }
	if slices.ContainsFunc(c.Locations, locationLooks) || slices.ContainsFunc(c.Colocations, colocationLooks) || slices.ContainsFunc(c.FencingLevels, levelLooks) {
		return true
	}
	return setsLookAt(attribute, c.Options, c.ResourceDefaults, c.OperationDefaults) ||
		resourcesLookAt(attribute, c.Resources) || resourcesLookAt(attribute, c.Templates)
}

func looksAt(r *Rule, attribute string) bool {
	return r.ScoreAttribute == attribute || slices.ContainsFunc(r.Conditions, func(x Condition) bool {
		if x.Attribute != nil && x.Attribute.Attribute == attribute {
			return true
		}
		return x.Rule != nil && looksAt(x.Rule, attribute)
	})
}

func setsLookAt(attribute string, blocks ...[]AttrSet) bool {
	return slices.ContainsFunc(blocks, func(sets []AttrSet) bool {
		return slices.ContainsFunc(sets, func(s AttrSet) bool { return s.Rule != nil && looksAt(s.Rule, attribute) })
	})
}

func resourcesLookAt(attribute string, resources []Resource) bool {
	return slices.ContainsFunc(resources, func(r Resource) bool {
		return setsLookAt(attribute, r.Meta, r.Params, r.Utilization) || resourcesLookAt(attribute, r.Children) ||
			slices.ContainsFunc(r.Operations, func(o Operation) bool { return setsLookAt(attribute, o.Meta, o.Params) })
	})
}

// PromotionScore returns the score that the agent of a resource has set on a member, until the next
// boot or permanently. It returns "" if there is none.
func (s *State) PromotionScore(id, node string) string {
	for _, p := range s.Member(node).Attributes {
		if ConfiguredID(p.Name) == "master-"+id {
			return p.Value
		}
	}
	if n := s.Config.FindNode(node); n != nil {
		return Value(n.Attributes, "master-"+id)
	}
	return ""
}
