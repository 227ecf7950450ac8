package cibimport

import (
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// bannedFrom returns the nodes on which Pacemaker's fencer lacks a device: those with a negative
// location score, and in an opt-in cluster those with none. It is not certain if that can change.
func (c *converter) bannedFrom(p path) (banned []string, certain bool) {
	symmetric := c.cfg.At(time.Time{}).Cluster().Symmetric
	locations := slices.DeleteFunc(slices.Clone(c.cfg.Locations), func(l cluster.Location) bool { return !c.locates(&l, p) })
	for _, node := range c.nodes() {
		var scores []int
		for _, l := range locations {
			if strings.EqualFold(l.Node, node) {
				scores = append(scores, settings.ScoreOr(l.Score, 0))
			}
			for _, rule := range l.Rules {
				score := settings.ScoreOr(rule.Score, -1) // one from an attribute may be negative
				if holds, known := selects(&rule, node); known && holds {
					scores = append(scores, score)
				} else if !known && (score < 0 || !symmetric) {
					return nil, false
				}
			}
		}
		sum := 0
		for _, score := range scores {
			sum += score
		}
		if sum < 0 || slices.Contains(scores, -settings.Infinity) || scores == nil && !symmetric {
			banned = append(banned, node)
		}
	}
	return banned, true
}

// selects evaluates a rule that has a fixed score and only compares the node's name.
func selects(rule *cluster.Rule, node string) (holds, known bool) {
	met := 0
	for _, condition := range rule.Conditions {
		e := condition.Attribute
		if e == nil || e.Attribute != "#uname" || e.Operation != "eq" && e.Operation != "ne" {
			return false, false
		}
		if strings.EqualFold(e.Value, node) == (e.Operation == "eq") {
			met++
		}
	}
	return met == len(rule.Conditions) || rule.Or && met > 0, rule.Score != ""
}

// locates reports whether a constraint applies to a primitive.
func (c *converter) locates(l *cluster.Location, p path) bool {
	if l.Pattern != "" {
		text, negated := strings.CutPrefix(l.Pattern, "!")
		pattern, err := settings.CompilePattern(text)
		return err == nil && pattern.MatchString(p[0].ID) != negated
	}
	ids := []string{l.Resource}
	for _, set := range l.Sets {
		ids = append(ids, set.Resources...)
	}
	for _, tag := range c.cfg.Tags {
		if slices.Contains(ids, tag.ID) {
			ids = append(ids, tag.References...)
		}
	}
	return slices.ContainsFunc(c.sources(p), func(r *cluster.Resource) bool { return slices.Contains(ids, r.ID) })
}
