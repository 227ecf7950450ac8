package cib

import (
	"cmp"
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// maxOrderedPairs bounds the orders between sets, tags and templates, which stand for one order for each pair of members.
const maxOrderedPairs = 250_000

func (r *reader) checkOrderedPairs() {
	hasSets := slices.ContainsFunc(r.config.Orders, func(o cluster.Order) bool { return len(o.Sets) > 0 })
	if !hasSets && len(r.config.Tags)+len(r.config.Templates) == 0 {
		return
	}
	members := map[string]int{}
	for _, t := range r.config.Tags {
		members[t.ID] += len(t.References)
	}
	refs := cluster.NewReferences(&r.config)
	for _, res := range refs.Resources {
		if res.Template != "" {
			members[res.Template]++
		}
	}
	size := func(names ...string) (n int) {
		for _, name := range names {
			n += max(members[name], 1)
		}
		return n
	}
	pairs := 0
	for _, o := range r.config.Orders {
		pairs += size(o.First) * size(o.Then)
		previous := 0
		for i := range o.Sets {
			set := cmp.Or(refs.ResourceSets[o.Sets[i].Ref], &o.Sets[i])
			n := size(set.Resources...)
			if pairs += n; settings.IsTrue(set.Sequential) { // only its ends are ordered with other sets
				n = 1
			}
			pairs, previous = pairs+previous*n, n
		}
		if pairs > maxOrderedPairs {
			text := fmt.Sprintf("with order %s, more than %d pairs of resources are ordered; put one resource between its large sets", o.ID, maxOrderedPairs)
			r.fatal = append(r.fatal, fault{r.doc.root().pos, text})
			return
		}
	}
}
