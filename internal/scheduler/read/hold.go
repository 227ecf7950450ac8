package read

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/scheduler/model"
)

// holdGuests keeps a guest on the node that it should leave while the migration to its last eligible
// target waits for the next attempt. What belongs with the guest stays too (SCHEDULER.md 21).
func (rn *Input) holdGuests() {
	staying := map[*model.Node]map[*model.Resource]bool{}
	for _, ban := range rn.Status.SoftBans {
		r := rn.ByID[ban.Resource]
		if ban.Cause != "" || !rn.Now.Before(ban.MigrateAt) || r == nil || r.Failed || len(r.Active) != 1 {
			continue
		}
		source := r.Active[0]
		if !source.Online || source.Unclean || source.Shutdown {
			continue
		}
		if staying[source] == nil {
			staying[source] = map[*model.Resource]bool{}
		}
		rn.addCompanions(staying[source], r.Top())
		for _, n := range rn.Nodes {
			if n != source {
				rn.Ban(r, n, -model.Infinity, cluster.BanDeclined)
			}
		}
		rn.Eval.RecheckAt(ban.MigrateAt)
	}
	for _, n := range rn.Nodes {
		if staying[n] != nil {
			rn.admit(staying[n], n)
		}
	}
}

// addCompanions adds a top-level resource to a set, with all that has to run on its node and the
// clones that it starts after, such as shared storage. Other users of a clone are left out.
func (rn *Input) addCompanions(set map[*model.Resource]bool, top *model.Resource) {
	if set[top] {
		return
	}
	set[top] = true
	for _, r := range rn.All {
		if r.Top() != top {
			continue
		}
		for _, c := range r.ThisWith {
			if c.Mandatory() {
				rn.addCompanions(set, c.Primary.Top())
			}
		}
		for _, c := range r.WithThis {
			if c.Mandatory() && !top.IsClone() {
				rn.addCompanions(set, c.Dependent.Top())
			}
		}
	}
	for _, o := range rn.Orderings {
		first, then := o.First.Resource, o.Then.Resource
		if first != nil && then != nil && then.Top() == top && first.Top().IsClone() && o.Then.Task == model.TaskStart {
			rn.addCompanions(set, first.Top())
		}
	}
}

// admit exempts top-level resources from a node's standby, and what still runs there from its bans.
func (rn *Input) admit(set map[*model.Resource]bool, n *model.Node) {
	for _, l := range rn.Locations {
		runsThere := false
		l.Resource.Primitives(func(r *model.Resource) { runsThere = runsThere || r.ActiveOn(n) })
		if runsThere && set[l.Resource.Top()] {
			l.Scores = slices.DeleteFunc(slices.Clone(l.Scores), func(s model.NodeScore) bool { return s.Node == n && s.Score < 0 })
		}
	}
	if n.KeepsGuest = n.Standby; n.KeepsGuest {
		for _, r := range rn.Resources {
			if !set[r] {
				rn.Ban(r, n, -model.Infinity, "standby")
			}
		}
	}
}
