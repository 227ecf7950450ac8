package read

import (
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// initialScores gives every resource its score vector, before the status is read.
func (rn *Input) initialScores() {
	for _, r := range rn.All {
		rn.initialScoresOf(r)
	}
	for _, r := range rn.All {
		if r.IsBundle() {
			rn.confineReplicas(r)
		}
	}
}

// initialScoresOf gives one resource its initial scores: in a symmetric cluster
// 0 on every node and none on what is inside bundles, else no entries. A
// resource created while the status is read (removed ones, surplus instances)
// needs this call at once.
func (rn *Input) initialScoresOf(r *model.Resource) {
	r.Allowed = make(model.ScoreVector, len(rn.Nodes))
	guestConnection := r.IsConnection && r.Container != nil
	for i, n := range rn.Nodes {
		switch {
		case !rn.Options.Symmetric && !guestConnection:
			r.Allowed[i] = model.Absent
		case n.IsBundle() && r.Index < n.ReadBefore,
			n.IsBundle() && !rn.Options.Symmetric && n.Connection.Index <= r.Index: // what it knows of itself and what was read before
			r.Allowed[i] = -model.Infinity
		case n.IsBundle(): // open to what is inside only: confineReplicas
			r.Allowed[i] = model.Absent
		default:
			r.Allowed[i] = n.Score
		}
	}
}

// confineReplicas restricts what a bundle implies: connections to cluster
// nodes, and each inner instance to its own bundle node.
func (rn *Input) confineReplicas(b *model.Resource) {
	for _, p := range b.Bundle.Replicas {
		if p.Connection != nil {
			for i, n := range rn.Nodes {
				if n.BehindConnection() && p.Connection.Allowed[i] != model.Absent {
					p.Connection.Allowed[i] = -model.Infinity
				}
			}
		}
		if p.Child == nil || p.Node == nil {
			continue
		}
		for i := range p.Child.Allowed {
			p.Child.Allowed[i] = model.Absent
		}
		p.Child.Allowed[p.Node.Index] = 500
		p.Child.SetDiscovery(p.Node, model.DiscoverExclusive)
		p.Child.Exclusive = false
		p.Child.Parent.Allowed[p.Node.Index] = -model.Infinity
	}
}

// ReadLocations reads the configured location constraints.
func (rn *Input) ReadLocations() {
	for i := range rn.Config.Locations {
		rn.readLocation(&rn.Config.Locations[i])
	}
}

func (rn *Input) readLocation(c *cluster.Location) {
	switch {
	case c.Resource != "":
		ids, _ := rn.expandReference(c.Resource)
		for _, id := range ids {
			if !rn.newLocation(c, rn.constraintResource(id), c.Role, "", nil) {
				return
			}
		}
	case c.Pattern != "":
		rn.readPatternLocation(c)
	}
	for _, s := range rn.expandSets(c.Sets) {
		role := s.Role
		if role == "" {
			role = c.Role
		}
		for _, id := range s.Resources {
			if !rn.newLocation(c, rn.constraintResource(id), role, s.Score, nil) {
				return
			}
		}
	}
}

// readPatternLocation applies the constraint to every top-level resource whose
// id matches (or with "!" first, does not match) the pattern.
func (rn *Input) readPatternLocation(c *cluster.Location) {
	pattern, invert := strings.CutPrefix(c.Pattern, "!")
	re, err := settings.CompilePattern(pattern)
	if err != nil {
		rn.Warn("location constraint " + c.ID + " is ignored: its pattern is not valid: " + err.Error())
		return
	}
	for _, r := range rn.Resources {
		matches := re.FindStringSubmatch(cluster.WrittenID(r.ID))
		switch {
		case matches != nil && !invert:
			rn.newLocation(c, r, c.Role, "", matches)
		case matches == nil && invert:
			rn.newLocation(c, r, c.Role, "", nil)
		}
	}
}

// newLocation adds the constraint to one resource: a score on one node, or one
// location per rule. It returns false if there is no such resource, so that the
// rest of the constraint does not count.
func (rn *Input) newLocation(c *cluster.Location, r *model.Resource, roleText, scoreText string, matches []string) bool {
	if r == nil {
		rn.Warn("location constraint " + c.ID + " counts only up to a resource that does not exist")
		return false
	}
	if scoreText == "" {
		scoreText = c.Score
	}
	if c.Node != "" && scoreText != "" {
		n := rn.Node(c.Node)
		if n == nil {
			return true
		}
		rn.AddLocation(&model.Location{ID: c.ID, Resource: r, Role: locationRole(roleText), Ranks: c.Ranks,
			Discovery: parseDiscovery(c.Discovery), Scores: []model.NodeScore{{Node: n, Score: model.ParseScore(scoreText, 0)}}})
		return true
	}
	for i := range c.Rules {
		rule := rn.Eval.Rule(&c.Rules[i]) // the score is that of the rule referred to
		if rule == nil {
			continue
		}
		text := roleText
		if rule.Role != "" {
			text = rule.Role
		}
		l := &model.Location{ID: c.ID, Rule: rule.ID, Resource: r, Role: locationRole(text), Discovery: parseDiscovery(c.Discovery)}
		for _, n := range rn.Nodes {
			if rn.Eval.Passes(rule, settings.Context{Node: n, Own: rn.Own(r, n), Matches: matches}) {
				l.Scores = append(l.Scores, model.NodeScore{Node: n, Score: rn.ruleScore(rule, r, n, matches)})
			}
		}
		rn.AddLocation(l)
	}
	return true
}

// ruleScore is the score that a passing location rule gives on n: written, or
// the value of a node attribute (-INFINITY where the node does not have it).
func (rn *Input) ruleScore(rule *cluster.Rule, r *model.Resource, n *model.Node, matches []string) model.Score {
	if rule.Score != "" || rule.ScoreAttribute == "" {
		return model.ParseScore(rule.Score, 0)
	}
	value, ok := rn.AttributeFor(n, settings.Submatches(rule.ScoreAttribute, matches), r, model.CurrentHost)
	if !ok {
		return -model.Infinity
	}
	return model.ParseScore(value, 0)
}

// locationRole reads the role of a location constraint. Only Promoted and
// Stopped restrict it: whatever runs is Started or Unpromoted at least.
func locationRole(text string) settings.Role {
	switch r := settings.ParseRole(text); r {
	case settings.RolePromoted, settings.RoleStopped:
		return r
	}
	return settings.RoleUnknown
}

func parseDiscovery(text string) model.Discovery {
	switch text {
	case "never":
		return model.DiscoverNever
	case "exclusive":
		return model.DiscoverExclusive
	}
	return model.DiscoverAlways
}
