package scheduler

import (
	"time"

	"linuxha/internal/cluster"
)

// liftBans returns the status without those soft bans that would leave a resource with no
// node. Only placement can tell: constraints on other resources count too. A resource keeps its
// older bans, so it backs off where it failed last instead of going back and forth.
func liftBans(status *cluster.Status, schedule func(*cluster.Status) *cluster.Plan) *cluster.Status {
	if len(status.SoftBans) == 0 {
		return status
	}
	trial := *status
	trial.SoftBans = nil
	possible := placed(schedule(&trial))
	harmless := func() bool { return len(shortfall(possible, placed(schedule(&trial)))) == 0 }

	var weak []cluster.SoftBan
	for _, b := range status.SoftBans {
		b.RestartAt, b.MigrateAt = time.Time{}, time.Time{} // a backoff is meant to keep it from that node
		if b.Weak {
			weak = append(weak, b)
		} else {
			trial.SoftBans = append(trial.SoftBans, b)
		}
	}
	firm := len(trial.SoftBans)
	for firm > 0 {
		short := shortfall(possible, placed(schedule(&trial)))
		if len(short) == 0 {
			break
		}
		if !liftNewest(trial.SoftBans, short) { // the bans hurt other resources than their own
			keepHarmless(trial.SoftBans, harmless)
			break
		}
	}
	if trial.SoftBans = append(trial.SoftBans, weak...); weak != nil && !harmless() {
		keepHarmless(trial.SoftBans[firm:], harmless)
	}
	for i := range firm {
		b := &trial.SoftBans[i]
		b.RestartAt, b.MigrateAt = status.SoftBans[i].RestartAt, status.SoftBans[i].MigrateAt
	}
	return &trial
}

// liftNewest lifts the newest ban of each of the resources, and reports whether there was any.
func liftNewest(bans []cluster.SoftBan, resources map[string]bool) (lifted bool) {
	for i := len(bans) - 1; i >= 0; i-- {
		if b := &bans[i]; resources[cluster.ConfiguredID(b.Resource)] && b.Cause != "" {
			b.Cause, resources[cluster.ConfiguredID(b.Resource)], lifted = "", false, true
		}
	}
	return lifted
}

// keepHarmless lifts all bans, and restores each one, oldest first, with which harmless still holds.
func keepHarmless(bans []cluster.SoftBan, harmless func() bool) {
	causes := make([]string, len(bans))
	for i := range bans {
		causes[i], bans[i].Cause = bans[i].Cause, ""
	}
	for i, cause := range causes {
		if bans[i].Cause = cause; cause != "" && !harmless() {
			bans[i].Cause = ""
		}
	}
}

// resourceInRole is a configured resource, started or promoted.
type resourceInRole struct {
	id       string
	promoted bool
}

// placed counts the instances that a plan has a node for.
func placed(plan *cluster.Plan) map[resourceInRole]int {
	counts := map[resourceInRole]int{}
	for _, p := range plan.Placements {
		if p.Node != "" {
			counts[resourceInRole{p.Resource, false}]++
		}
		if p.Role == "Promoted" {
			counts[resourceInRole{p.Resource, true}]++
		}
	}
	return counts
}

// shortfall returns the resources that have fewer instances than are possible.
func shortfall(possible, actual map[resourceInRole]int) map[string]bool {
	short := map[string]bool{}
	for r, n := range possible {
		if actual[r] < n {
			short[r.id] = true
		}
	}
	return short
}
