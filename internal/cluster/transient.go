package cluster

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"linuxha/internal/cluster/settings"
)

// Transient attributes with these prefixes are held back: the cluster decides nothing by
// them. A name, in full, ends with that of the attribute as agents know it.
const (
	// PrivateAttribute are those that agents only tell each other.
	PrivateAttribute = "#private-"
	// DampedAttribute are new values that wait until no more come: "5000 VALUE" is to
	// wait for 5 s.
	DampedAttribute = "#damped-"
)

// HeldAttribute tells whether a transient attribute is held back.
func HeldAttribute(name string) bool {
	return strings.HasPrefix(name, PrivateAttribute) || strings.HasPrefix(name, DampedAttribute)
}

// prefixed returns the transient attributes whose names begin with prefix, without it.
func (m *Member) prefixed(prefix string) (out []NVPair) {
	for _, a := range m.Attributes {
		if name, ok := strings.CutPrefix(a.Name, prefix); ok {
			out = append(out, NVPair{Name: name, Value: a.Value})
		}
	}
	return out
}

// setPrefixed returns the commands after which prefixed returns these values.
func (m *Member) setPrefixed(prefix string, values map[string]string) (commands []Command) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if m.Attribute(prefix+name) != values[name] {
			commands = append(commands, Command{Attribute: &AttributeChange{Node: m.Name, Name: prefix + name, Value: values[name]}})
		}
	}
	for _, a := range m.prefixed(prefix) {
		if _, stays := values[a.Name]; !stays {
			commands = append(commands, Command{Attribute: &AttributeChange{Node: m.Name, Name: prefix + a.Name, Delete: true}})
		}
	}
	return commands
}

// encodeAttribute returns plain data as the value of a transient attribute.
func encodeAttribute(v any) string {
	text, _ := json.Marshal(v) // plain data never fails
	return string(text)
}

// decodeAttribute undoes encodeAttribute. An attribute that is missing or invalid is the zero value.
func decodeAttribute[T any](m *Member, name string) (zero T) {
	if text := m.Attribute(name); text != "" {
		if v := new(T); json.Unmarshal([]byte(text), v) == nil {
			return *v
		}
	}
	return zero
}

// Watches tells whether anything can depend on a transient attribute: the scheduler's own
// rules, or those of the configuration. What agents only keep there needs no new plan.
func (c *Config) Watches(attribute string) bool {
	if HeldAttribute(attribute) || strings.HasPrefix(attribute, validationPrefix) { // that matters only to the next start
		return false
	}
	if strings.HasPrefix(attribute, findingPrefix) { // a needless plan in the middle of a restart could move the resource
		return slices.ContainsFunc(c.VirtualIPs(), func(ip VirtualIP) bool { return ip.Serves != "" })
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
	return slices.ContainsFunc(c.Locations, func(l Location) bool { return looks(l.Rules...) }) ||
		slices.ContainsFunc(c.Colocations, func(k Colocation) bool { return k.NodeAttribute == attribute || k.Rule != nil && looks(*k.Rule) }) ||
		slices.ContainsFunc(c.FencingLevels, func(l FencingLevel) bool { return l.Attribute == attribute }) ||
		setsLookAt(attribute, c.Options, c.ResourceDefaults, c.OperationDefaults) ||
		resourcesLookAt(attribute, c.Resources) || resourcesLookAt(attribute, c.Templates)
}

func looksAt(r *Rule, attribute string) bool {
	return r.ScoreAttribute == attribute || slices.ContainsFunc(r.Conditions, func(x Condition) bool {
		return x.Attribute != nil && x.Attribute.Attribute == attribute || x.Rule != nil && looksAt(x.Rule, attribute)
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

// PromotionScore returns the score that the agent of a resource has set on a member, until
// the next boot or for good; "" if there is none.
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
