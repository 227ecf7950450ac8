package scheduler

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// postponeMigrations takes out of a plan each migration that was declined a moment ago, and all that
// has to follow it. Banning the last eligible target instead would stop a healthy guest whose node
// is in standby, and the storage below it.
func postponeMigrations(plan *cluster.Plan, status *cluster.Status, now time.Time) {
	postponed := map[int]bool{}
	for _, ban := range status.SoftBans {
		if !now.Before(ban.MigrateAt) {
			continue
		}
		for _, a := range plan.Actions {
			if a.Kind == cluster.ActionMigrateTo && a.Name == ban.Resource && slices.Contains(a.Meta, cluster.NVPair{Name: "migrate_target", Value: ban.Node}) {
				postponed[a.ID] = true
				if plan.Recheck.IsZero() || ban.MigrateAt.Before(plan.Recheck) {
					plan.Recheck = ban.MigrateAt
				}
			}
		}
	}
	if len(postponed) > 0 {
		addSuccessors(postponed, plan.Actions)
		plan.Actions = without(plan.Actions, postponed)
	}
}

// addSuccessors adds to a set of actions those that wait for one of them.
func addSuccessors(set map[int]bool, actions []cluster.Action) {
	for size := 0; size != len(set); {
		size = len(set)
		for _, a := range actions {
			if slices.ContainsFunc(a.After, func(id int) bool { return set[id] }) {
				set[a.ID] = true
			}
		}
	}
}

// without returns the other actions, numbered anew. None of them may wait for a removed one.
func without(actions []cluster.Action, removed map[int]bool) []cluster.Action {
	actions = slices.DeleteFunc(actions, func(a cluster.Action) bool { return removed[a.ID] })
	ids := make(map[int]int, len(actions))
	for i, a := range actions {
		ids[a.ID] = i + 1
	}
	for i := range actions {
		a := &actions[i]
		a.ID = i + 1
		for k, id := range a.After {
			a.After[k] = ids[id]
		}
	}
	return actions
}
