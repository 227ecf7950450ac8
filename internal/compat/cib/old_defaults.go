package cib

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// oldDefaults are cluster options of Pacemaker 1.x that are defaults of resources or of
// operations since, by the names that they have there.
var oldDefaults = []struct {
	option, name string
	operation    bool
}{
	{"default-resource-stickiness", "resource-stickiness", false},
	{"is-managed-default", "is-managed", false},
	{"default-action-timeout", "timeout", true},
}

// writtenByOld are options that Pacemaker 1.x wrote for its own use.
var writtenByOld = []string{"expected-quorum-votes"}

// moveOldDefaults puts options of a document of Pacemaker 1.x where Pacemaker's own
// upgrade puts them. A default that is given under its new name, too, stays as it is.
func (r *reader) moveOldDefaults(schema string) {
	if !isOld(schema) {
		return
	}
	for i := range r.config.Options {
		set := &r.config.Options[i]
		set.Pairs = slices.DeleteFunc(set.Pairs, func(p cluster.NVPair) bool {
			name := strings.ReplaceAll(p.Name, "_", "-")
			for _, old := range oldDefaults {
				if old.option != name {
					continue
				}
				to := &r.config.ResourceDefaults
				if old.operation {
					to = &r.config.OperationDefaults
				}
				*to = withDefault(*to, cluster.NVPair{ID: p.ID, Name: old.name, Value: p.Value})
				return true
			}
			return slices.Contains(writtenByOld, name)
		})
	}
}

// isOld tells whether a document names a schema from before Pacemaker 2.0, or none.
func isOld(schema string) bool {
	version, numbered := strings.CutPrefix(schema, "pacemaker-")
	return schema == "" || strings.HasPrefix(schema, "transitional") || numbered && strings.IndexAny(version, "012") == 0
}

// withDefault adds a pair to the sets, unless they say something under its name.
func withDefault(sets []cluster.AttrSet, p cluster.NVPair) []cluster.AttrSet {
	if slices.ContainsFunc(sets, func(s cluster.AttrSet) bool {
		return slices.ContainsFunc(s.Pairs, func(q cluster.NVPair) bool { return q.Name == p.Name })
	}) {
		return sets
	}
	if len(sets) == 0 {
		sets = []cluster.AttrSet{{ID: "old-defaults"}}
	}
	sets[0].Pairs = append(sets[0].Pairs, p)
	return sets
}
