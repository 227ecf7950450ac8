package config

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// checkServerOptions refuses the options of an ha:postgres resource that contradict its replication
// record, whether they are its own, its clone's or defaults.
func checkServerOptions(at string, cfg *cluster.Config, r *cluster.Resource) (out []Problem) {
	options := cfg.At(time.Time{})
	for _, action := range []string{"monitor", "start", "promote", "demote", "stop"} {
		for _, after := range options.OnFail(r, action) {
			// Any failure ends the primary's epoch, and only a restart lets its copy take part again.
			if after == settings.FailIgnore || after == settings.FailDemote || after == settings.FailBlock && action == "monitor" {
				out = append(out, Problem{At: at, Member: "op on_fail", Text: fmt.Sprintf("on_fail = %s is not possible for the %s of ha:postgres", after, action),
					Hint: "remove it, also from the operation defaults"})
			}
		}
	}
	i := slices.IndexFunc(cfg.Resources, func(c cluster.Resource) bool {
		return c.Kind == cluster.Clone && len(c.Children) == 1 && c.Children[0].ID == r.ID
	})
	var clone settings.Resource
	if i >= 0 {
		clone = *options.Resource([]*cluster.Resource{&cfg.Resources[i]})
	}
	refuse := func(text, hint string) []Problem {
		return append(out, Problem{At: at, Member: "meta", Text: text, Hint: hint})
	}
	switch {
	case !clone.Promotable:
		return refuse("ha:postgres runs only as the one resource of a promotable clone", "use a postgres block")
	case clone.PromotedMax != 1:
		return refuse("a database has one primary, so promoted_max must be 1", "remove it")
	case clone.Unique || clone.CloneNodeMax != 1:
		return refuse("a node keeps one copy of a database, so globally_unique and clone_node_max are not possible", "remove them")
	case clone.CloneMax >= 0:
		return refuse("every node with a copy runs an instance, so clone_max is not possible", "list the nodes in nodes")
	case clone.Notify:
		return refuse("ha:postgres takes no notifications", "remove notify")
	}
	return out
}
