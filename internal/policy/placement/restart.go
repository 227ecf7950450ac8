package placement

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// withRestarts makes the scheduler stop what is in its first step, and start it where it ran:
// a stopped resource has no stickiness. An administrator's move takes precedence.
func withRestarts(s *cluster.State, c *cluster.Config) {
	for _, x := range s.Restarts {
		if x.Rolling != nil {
			withRolling(s, c, x)
			continue
		}
		if x.Step == cluster.RestartStopping {
			c.Resources = withStopped(c.Resources, x.Resource, false)
		}
		v := s.Agreed().ServiceOf(x.Resource)
		moved := slices.ContainsFunc(s.Moves, func(m cluster.Move) bool { return s.Agreed().ServiceOf(m.Resource) == v })
		if s.Member(x.Node) != nil && !moved {
			c.Locations = append(slices.Clip(c.Locations), cluster.Location{ID: "restart-" + x.Resource + "-" + x.Node, Resource: x.Resource, Node: x.Node, Score: moveScore})
		}
	}
}

// withStopped sets the target role of a resource and of its members, whose own would override it.
func withStopped(resources []cluster.Resource, id string, inside bool) []cluster.Resource {
	resources = slices.Clone(resources)
	for i := range resources {
		r := &resources[i]
		stops := inside || r.ID == id
		if stops {
			r.Meta = append(cluster.Overriding(settings.TargetRole.As(settings.RoleStopped.String())), r.Meta...)
		}
		r.Children = withStopped(r.Children, id, stops)
	}
	return resources
}

// withRolling bans the clone from the node whose instance is to stop, and from the nodes without
// an instance, where it would start instead.
func withRolling(s *cluster.State, c *cluster.Config, x cluster.Restart) {
	v := s.Agreed().ServiceOf(x.Resource)
	if v == nil || x.Step == cluster.RestartWaiting {
		return
	}
	for i := range s.Members {
		m := &s.Members[i]
		stops := m.Name == x.Node && x.Step == cluster.RestartStopping
		hasInstance := slices.Contains(x.Rolling, m.Name) || slices.ContainsFunc(v.Parts, m.MayRun)
		if !s.IsWitness(m) && (stops || !hasInstance) {
			c.Locations = append(slices.Clip(c.Locations), cluster.Location{ID: "restart-" + x.Resource + "-" + m.Name, Resource: v.ID, Node: m.Name, Score: "-" + cluster.Infinity})
		}
	}
}

// withRollouts gives the scheduler the former parameters for the nodes that are held.
// Those of templates go into their primitives, so that they are held too.
func withRollouts(s *cluster.State, c *cluster.Config) {
	if len(s.Rollouts) == 0 {
		return
	}
	c.Resources = withHeldParams(s, c.Resources)
	c.Templates = slices.Clone(c.Templates)
	for i := range c.Templates {
		c.Templates[i].Params = nil
	}
}

func withHeldParams(s *cluster.State, resources []cluster.Resource) []cluster.Resource {
	resources = slices.Clone(resources)
	for i := range resources {
		r := &resources[i]
		r.Children = withHeldParams(s, r.Children)
		r.Params = cluster.ParamSets(&s.Config, r)
		if x := s.Rollout(r.ID); x != nil {
			var former []cluster.AttrSet
			for _, held := range x.Held {
				former = append(former, onlyWhere(held.Params, "eq", held.Node)...)
				r.Params = onlyWhere(r.Params, "ne", held.Node)
			}
			r.Params = append(former, r.Params...)
		}
	}
	return resources
}

// onlyWhere limits sets to the nodes whose name passes a comparison.
func onlyWhere(sets []cluster.AttrSet, operation, node string) []cluster.AttrSet {
	sets = slices.Clone(sets)
	for i := range sets {
		rule := &cluster.Rule{Conditions: []cluster.Condition{{Attribute: &cluster.AttrExpr{Attribute: "#uname", Operation: operation, Value: node}}}}
		if sets[i].Rule != nil {
			rule.Conditions = append(rule.Conditions, cluster.Condition{Rule: sets[i].Rule})
		}
		sets[i].Rule = rule
	}
	return sets
}
