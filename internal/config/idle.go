package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// CheckZones names the nodes whose local time differs, by what they say that it is
// ahead of UTC, where rules depend on it.
func CheckZones(cfg *cluster.Config, zones map[string]string) []Problem {
	var at string
	rules(cfg, func(where string, r *cluster.Rule) {
		if at == "" && readsClock(r) {
			at = where
		}
	})
	nodes := map[string][]string{}
	for _, node := range slices.Sorted(maps.Keys(zones)) {
		nodes[zones[node]] = append(nodes[zones[node]], node)
	}
	if at == "" || len(nodes) < 2 {
		return nil
	}
	var differ []string
	for _, zone := range slices.Sorted(maps.Keys(nodes)) {
		differ = append(differ, fmt.Sprintf("UTC%s on %s", zone, strings.Join(nodes[zone], ", ")))
	}
	return []Problem{{At: at, Member: "rule", Remark: true, Text: "it follows the local time of the leader's host, which differs: " + strings.Join(differ, "; "),
		Hint: "set the same time zone on all hosts: timedatectl set-timezone"}}
}

// neverHolds lists conditions in cfg that can never be met, so that what depends on
// them never counts: patterns that match nothing, and times that cannot be read.
func neverHolds(cfg *cluster.Config) []Problem {
	var out []Problem
	rules(cfg, func(at string, r *cluster.Rule) {
		for _, text := range unreadTimes(r) {
			out = append(out, Problem{At: at, Member: "rule", Text: fmt.Sprintf("%q is not a valid time, so the condition is never true", text),
				Hint: `write for example "2026-07-01 12:00"`})
		}
	})
	for i := range cfg.Locations {
		l := &cfg.Locations[i]
		if l.Pattern != "" && !matchesSome(cfg, l.Pattern) {
			out = append(out, Problem{At: "location " + l.ID, Member: "pattern", Text: fmt.Sprintf("%q matches no resource", l.Pattern),
				Hint: "the names of groups and clones count, not those of their members"})
		}
	}
	return out
}

// unscored lists colocations that count nothing, since nobody says how much: a missing
// score is 0, as with Pacemaker.
func unscored(cfg *cluster.Config) []Problem {
	var out []Problem
	for i := range cfg.Colocations {
		c := &cfg.Colocations[i]
		if c.Score == "" && !slices.ContainsFunc(c.Sets, func(s cluster.ResourceSet) bool { return s.Score != "" || s.Ref != "" }) {
			out = append(out, Problem{At: "colocation " + c.ID, Text: "it has no effect: it has no score, which is the same as 0",
				Hint: "write score = infinity if they must run together, or a number for a preference"})
		}
	}
	return out
}

// rules calls visit with each rule of cfg, and what it belongs to.
func rules(cfg *cluster.Config, visit func(at string, r *cluster.Rule)) {
	sets := func(at string, sets ...[]cluster.AttrSet) {
		for i := range sets {
			for j := range sets[i] {
				if r := sets[i][j].Rule; r != nil {
					visit(at, r)
				}
			}
		}
	}
	sets("cluster "+cfg.Name, cfg.Options)
	sets("defaults", cfg.ResourceDefaults, cfg.OperationDefaults)
	var resources func([]cluster.Resource)
	resources = func(rs []cluster.Resource) {
		for i := range rs {
			r := &rs[i]
			sets(title(r), r.Params, r.Meta, r.Utilization)
			for _, op := range r.Operations {
				sets(title(r), op.Meta, op.Params)
			}
			resources(r.Children)
		}
	}
	resources(cfg.Resources)
	for i := range cfg.Locations {
		l := &cfg.Locations[i]
		for j := range l.Rules {
			visit("location "+l.ID, &l.Rules[j])
		}
	}
}

// matchesSome tells whether a pattern matches the name of some resource that is not
// part of another.
func matchesSome(cfg *cluster.Config, pattern string) bool {
	text, negates := strings.CutPrefix(pattern, "!")
	re, err := settings.CompilePattern(text)
	if err != nil {
		return true // that is said elsewhere
	}
	for i := range cfg.Resources {
		if re.MatchString(cfg.Resources[i].ID) != negates {
			return true
		}
	}
	return false
}

// unreadTimes returns the times in a rule that are none.
func unreadTimes(r *cluster.Rule) []string {
	var out []string
	e := &settings.Evaluator{}
	for _, c := range r.Conditions {
		if c.Date != nil {
			for _, text := range []string{c.Date.Start, c.Date.End} {
				if _, ok := e.Moment(text); !ok && text != "" {
					out = append(out, text)
				}
			}
		}
		if c.Rule != nil {
			out = append(out, unreadTimes(c.Rule)...)
		}
	}
	return out
}

// readsClock tells whether a rule depends on the time of day.
func readsClock(r *cluster.Rule) bool {
	return slices.ContainsFunc(r.Conditions, func(c cluster.Condition) bool { return c.Date != nil || c.Rule != nil && readsClock(c.Rule) })
}
