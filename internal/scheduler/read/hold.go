package read

import (
	"maps"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/scheduler/model"
)

// holdGuests keeps a guest on the target of a migration that has begun, or on the node that it should
// leave while the migration to its last eligible target waits for the next attempt. What belongs with
// the guest stays too (SCHEDULER.md 21).
func (rn *Input) holdGuests() {
	staying := map[*model.Node]map[*model.Resource]bool{}
	held := map[*model.Resource]bool{}
	hold := func(r *model.Resource, on *model.Node, cause string) bool {
		if r == nil || r.Failed || held[r.Top()] && !staying[on][r.Top()] || on == nil || !on.Online || on.Unclean || on.Shutdown || on.Maintenance {
			return false
		}
		if staying[on] == nil {
			staying[on] = map[*model.Resource]bool{}
		}
		rn.addCompanions(staying[on], r.Top())
		maps.Copy(held, staying[on])
		for _, n := range rn.Nodes {
			if n != on {
				rn.Ban(r, n, -model.Infinity, cause)
			}
		}
		for _, c := range r.Top().ThisWith {
			if c.Score <= -model.Infinity { // it would drive the guest away, so it comes here only as a last resort
				rn.Ban(c.Primary, on, 1-model.Infinity, cause)
			}
		}
		return true
	}
	for _, m := range rn.Status.Migrations {
		if hold(rn.ByID[m.Resource], rn.Node(m.Target), "live migration") {
			rn.Plan.Partial = true
		}
	}
	for _, ban := range rn.Status.SoftBans {
		r := rn.ByID[ban.Resource]
		if ban.Cause == "" && rn.Now.Before(ban.MigrateAt) && r != nil && len(r.Active) == 1 {
			hold(r, r.Active[0], cluster.BanDeclined)
			rn.Eval.RecheckAt(ban.MigrateAt)
		}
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

// admit exempts top-level resources from a node's standby, and what runs or arrives there from its bans.
func (rn *Input) admit(set map[*model.Resource]bool, n *model.Node) {
	for _, l := range rn.Locations {
		runsThere := false
		l.Resource.Primitives(func(r *model.Resource) {
			runsThere = runsThere || r.ActiveOn(n) || slices.Contains(rn.Status.Migrations, cluster.Migration{Resource: r.ID, Target: n.Name})
		})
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
