package ops

import (
	"fmt"
	"reflect"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/config"
)

// RequireOneStore fails the tests of nodes that reach another store than the first one does. Each
// would work on its own, but one of the nodes would never see the record.
func RequireOneStore(store *tiebreaker.Store, tests []client.TiebreakerTest) {
	var first *client.TiebreakerTest
	for i := range tests {
		switch t := &tests[i]; {
		case t.Error != "":
		case first == nil:
			first = t
		case t.Identity == first.Identity:
		case store.Witness != nil:
			t.Error = fmt.Sprintf("its token differs from that of %s; copy one token to both nodes", first.Node)
		default:
			t.Error = fmt.Sprintf("its disks are not those that %s has at these paths; attach the same disks to both nodes, and initialise them once", first.Node)
		}
	}
}

// storeProblems has the nodes test a tiebreaker block that is new or changed.
func (k Checker) storeProblems(cfg *cluster.Config) (problems []config.Problem) {
	store, before := cfg.Tiebreaker, k.State.Config.Tiebreaker
	if store == nil || reflect.DeepEqual(store, before) {
		return nil
	}
	member := store.Kind()
	if len(store.Disks) > 0 {
		member = "disks"
	}
	// A restore must work while the store is down, and more than two nodes do not use it.
	tolerated := k.Restores || cfg.TiebreakerUnused(k.State.Members) != ""
	for _, o := range outcomes(k.TestStore(store)) {
		p := config.Problem{At: config.TiebreakerAt, Member: member, Remark: tolerated}
		switch {
		case !o.Tested:
			p.Text, p.Hint, p.Remark = fmt.Sprintf("the store was not tested from %s: %s", o.Node, o.Error), "run 'ha tiebreaker test' later", true
		case o.Error != "":
			p.Text = fmt.Sprintf("the store is not usable from %s: %s", o.Node, o.Error)
		case o.Degraded != "":
			p.Text, p.Remark = fmt.Sprintf("the store is degraded on %s: %s", o.Node, o.Degraded), tolerated || store.SameAddress(before)
		default:
			continue
		}
		problems = append(problems, p)
	}
	return problems
}

// outcomes merges the tests that had the same result into one that names all their nodes.
func outcomes(tests []client.TiebreakerTest) (merged []client.TiebreakerTest) {
	for _, t := range tests {
		same := func(m client.TiebreakerTest) bool {
			return m.Tested == t.Tested && m.Error == t.Error && m.Degraded == t.Degraded
		}
		if i := slices.IndexFunc(merged, same); i >= 0 {
			merged[i].Node += " and " + t.Node
		} else {
			merged = append(merged, t)
		}
	}
	return merged
}
