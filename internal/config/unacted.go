package config

import (
	"cmp"
	"iter"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// unacted is a kind of thing that a configuration may say and the cluster keeps,
// but does not act on: who relies on it would be wrong.
type unacted struct {
	what       string // for the reference
	text, hint string
}

var (
	noAccess = unacted{"`role`, and a `user` or `user_group` that names one",
		"this grants no access: Pacemaker ACLs are not supported",
		`remove the role block, and write roles = ["viewer"], ["operator"] or ["admin"] in user and user_group`}
	noNode = unacted{"`node` with `kind = \"remote\"`, `remote_node` in `meta`, the agent `ocf:pacemaker:remote`",
		"no node will run behind this connection, and constraints that name it do not wait for it: remote and guest nodes are not supported",
		"install ha there, join it with a fence device for it, and set vote = false in its node block; for a guest that runs no resources, use ha:vm with a check"}
	noBundle = unacted{"`bundle`",
		"this bundle will not be started, and constraints that name it have no effect: bundles are not supported",
		"use ha:container with the service as the image's command, or run the agent of the resource inside the bundle on the host"}
	allUnacted = []unacted{noAccess, noNode, noBundle, noUpstart, noNagios, noWatch}
)

func (u unacted) at(object, member string) Problem {
	return Problem{At: object, Member: member, Text: u.text, Hint: u.hint}
}

// Unacted lists what cfg says that the cluster keeps and does not act on, in the
// order of the text.
func Unacted(cfg *cluster.Config) []Problem {
	var out []Problem
	for i := range cfg.Nodes {
		if cfg.Nodes[i].Kind != cluster.NodeCluster {
			out = append(out, noNode.at("node "+cfg.Nodes[i].Name, "kind"))
		}
	}
	for at, r := range primitives(cfg) {
		switch {
		case r.Agent.IsConnection():
			out = append(out, noNode.at(at, "agent"))
		case r.IsGuest():
			out = append(out, noNode.at(at, "meta"))
		}
		if why, is := obsolete(r.Agent); is {
			out = append(out, why.at(at, "agent"))
		}
	}
	for i := range cfg.Resources {
		r := &cfg.Resources[i]
		if r.Kind == cluster.Bundle {
			out = append(out, noBundle.at(title(r), ""))
		}
	}
	for _, r := range cfg.ACLRoles {
		out = append(out, noAccess.at("role "+r.ID, ""))
	}
	for _, t := range cfg.ACLTargets {
		if !slices.ContainsFunc(t.Roles, cfg.IsAccessRole) {
			out = append(out, noAccess.at(targetTitle(t), ""))
		}
	}
	return out
}

// WithoutEffect lists what changes nothing: options that have no effect here, and what
// depends on a condition that is never met, or has no score.
func WithoutEffect(cfg *cluster.Config) []Problem {
	return slices.Concat(ignoredOptions(cfg, func(*settings.Option, string) bool { return true }), unscored(cfg), neverHolds(cfg))
}

// ignoredOptions lists the options that have no effect here, and that match.
func ignoredOptions(cfg *cluster.Config, matches func(o *settings.Option, value string) bool) []Problem {
	var out []Problem
	add := func(at, member string, pair cluster.NVPair, table *settings.Table) {
		o := table.Find(pair.Name)
		if o == nil || o.Instead == "" || !matches(o, pair.Value) {
			return
		}
		if p := (Problem{At: at, Member: member, Text: o.Label() + " has no effect: " + o.Instead}); !slices.Contains(out, p) {
			out = append(out, p)
		}
	}
	for _, s := range cfg.Options {
		for _, p := range s.Pairs {
			add("cluster "+cfg.Name, scored(p.Name), p, settings.ClusterOptions)
		}
	}
	for at, r := range primitives(cfg) {
		for _, op := range r.Operations {
			for _, s := range append(slices.Clone(op.Meta), cluster.AttrSet{Pairs: op.Attrs}) {
				for _, p := range s.Pairs {
					add(at, "op "+scored(p.Name), p, settings.OperationOptions)
				}
			}
		}
	}
	for _, s := range cfg.OperationDefaults {
		for _, p := range s.Pairs {
			add("defaults", "operation", p, settings.OperationOptions)
		}
	}
	return out
}

// primitives goes through all templates and primitives, with the title of each.
func primitives(cfg *cluster.Config) iter.Seq2[string, *cluster.Resource] {
	return func(yield func(string, *cluster.Resource) bool) {
		for i := range cfg.Templates {
			if !yield("template "+cfg.Templates[i].ID, &cfg.Templates[i]) {
				return
			}
		}
		var walk func(rs []cluster.Resource) bool
		walk = func(rs []cluster.Resource) bool {
			for i := range rs {
				if r := &rs[i]; !walk(r.Children) || r.Kind == cluster.Primitive && !yield(title(r), r) {
					return false
				}
			}
			return true
		}
		walk(cfg.Resources)
	}
}

// targetTitle is the block that defines a user or a group of them.
func targetTitle(t cluster.ACLTarget) string {
	if t.Group {
		return "user_group " + t.ID
	}
	return "user " + t.ID
}

// warnings are what is accepted and does not do what it says or is probably a mistake, in the order of the text.
func (r *reader) warnings() []*Error {
	var out []*Error
	for _, p := range slices.Concat(Unacted(r.cfg), WithoutEffect(r.cfg), longFencingWait(r.cfg)) {
		out = append(out, r.locate(p))
	}
	slices.SortStableFunc(out, func(a, b *Error) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	return out
}
