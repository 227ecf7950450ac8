package config

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Use is a use of an agent, by a resource or fence device of a configuration.
type Use struct {
	cluster.AgentUse
	At     string   // of the Problems that are about it
	banned []string // nodes where it may not run
	only   []string // the nodes of its postgres block; nil: all
}

// MayRun tells whether a node may run it, as far as locations without rules say.
func (u *Use) MayRun(node string) bool {
	is := func(name string) bool { return strings.EqualFold(name, node) }
	return !slices.ContainsFunc(u.banned, is) && (len(u.only) == 0 || slices.ContainsFunc(u.only, is))
}

// Uses returns what cfg uses agents for, without what the cluster does not act on.
func Uses(cfg *cluster.Config) []Use {
	bans, confined := map[string][]string{}, map[string][]string{} // by resource
	for i := range cfg.Locations {
		l := &cfg.Locations[i]
		confined[l.Resource] = append(confined[l.Resource], confinedTo(l)...)
		if !strings.EqualFold(l.Score, "-infinity") || l.Role != "" {
			continue
		}
		bans[l.Resource] = append(bans[l.Resource], l.Node)
		for _, set := range l.Sets {
			for _, id := range set.Resources {
				bans[id] = append(bans[id], l.Node)
			}
		}
	}
	now := cfg.At(time.Time{})
	var out []Use
	var walk func(rs []cluster.Resource, banned, only []string, promotable bool)
	walk = func(rs []cluster.Resource, banned, only []string, promotable bool) {
		for i := range rs {
			r := &rs[i]
			banned := slices.Concat(banned, bans[r.ID])
			only := slices.Concat(only, confined[r.ID])
			promotable := promotable || isPromotable(r)
			if _, never := obsolete(r.Agent); r.Kind == cluster.Primitive && !never {
				agent, params := cfg.ParamsOf(r)
				use := cluster.AgentUse{Resource: r.ID, Agent: agent, Params: params, Promotable: promotable}
				if agent.Class == "ocf" || agent.MayBeUnit() {
					use.Timeouts = timeouts(now, r, promotable)
				}
				if agent.MayBeUnit() && slices.ContainsFunc(cfg.ChecksOf(r), cluster.Check.Restarts) {
					delete(use.Timeouts, "start") // it limits the wait for the checks, so it is short on purpose
				}
				out = append(out, Use{At: title(r), banned: banned, only: only, AgentUse: use})
			}
			walk(r.Children, banned, only, promotable)
		}
	}
	walk(cfg.ActedOn().Resources, nil, nil, false)
	return out
}

// timeouts tells how long the actions of a resource may take, except where a unit decides that.
func timeouts(now *cluster.Evaluation, r *cluster.Resource, promotable bool) map[string]time.Duration {
	out := map[string]time.Duration{}
	for _, action := range []string{"start", "stop", "monitor", "promote", "demote"} {
		if limit, byUnit := now.Timeout(r, action); !byUnit && (promotable || action != "promote" && action != "demote") {
			out[action] = limit
		}
	}
	return out
}

// isPromotable tells whether the instances of a clone can be promoted.
func isPromotable(r *cluster.Resource) bool {
	return r.LegacyPromotable || settings.IsTrue(cluster.Value(r.Meta, settings.Promotable.Name))
}

// Changed returns those uses that a running configuration does not have just so. How
// long actions may take does not count: nothing is refused for that.
func Changed(uses, running []Use) []Use {
	known := make(map[string]*cluster.AgentUse, len(running))
	for i := range running {
		known[running[i].Resource] = &running[i].AgentUse
	}
	var out []Use
	for _, u := range uses {
		old, use := known[u.Resource], u.AgentUse
		if old != nil {
			use.Timeouts = old.Timeouts
		}
		if old == nil || !reflect.DeepEqual(*old, use) {
			out = append(out, u)
		}
	}
	return out
}

// Judge turns what nodes said of uses into problems. What all of them say that may run
// something is wrong with the configuration; what some say, with those nodes: then the
// resource runs elsewhere, and that is worth knowing.
func Judge(uses []Use, said map[string][]cluster.AgentProblem) []Problem {
	nodes := make([]string, 0, len(said))
	for node := range said {
		nodes = append(nodes, node)
	}
	slices.Sort(nodes)
	by := map[cluster.AgentProblem][]string{} // the nodes that say so
	of := map[string][]cluster.AgentProblem{} // in the order in which they were first said
	breaks := map[cluster.AgentProblem]bool{} // on any of those nodes
	for _, node := range nodes {
		for _, p := range said[node] {
			breaksHere := p.Breaks
			p.Breaks = false
			breaks[p] = breaks[p] || breaksHere
			if by[p] == nil {
				of[p.Resource] = append(of[p.Resource], p)
			}
			by[p] = append(by[p], node)
		}
	}
	var out []Problem
	for i := range uses {
		u := &uses[i]
		for _, s := range of[u.Resource] {
			p := Problem{At: u.At, Text: s.Text, Hint: s.Hint, Code: s.Code, Remark: s.Remark && !breaks[s], Member: "agent"}
			if s.Parameter != "" {
				p.Member = ParamMember(s.Parameter)
			}
			if asked := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return !u.MayRun(n) }); len(by[s]) < len(asked) {
				p.Text, p.Remark = fmt.Sprintf("on %s: %s", strings.Join(by[s], ", "), s.Text), !s.Unsafe
				if !s.Remark && !s.Unsafe {
					p.Hint = "it runs on the other nodes; fix that, or exclude the node with a location that has score = -infinity"
				}
			}
			out = append(out, p)
		}
	}
	return out
}
