package scheduler

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// liftBans returns the status without those bans of crash loops that would leave a resource with no
// node. Only placement can tell: constraints on other resources count too. A resource keeps its
// older bans, so it backs off where it failed last instead of going back and forth.
func liftBans(status *cluster.Status, schedule func(*cluster.Status) *cluster.Plan) *cluster.Status {
	if len(status.CrashLoops) == 0 {
		return status
	}
	trial := *status
	trial.CrashLoops = nil
	possible := placed(schedule(&trial))

	trial.CrashLoops = slices.Clone(status.CrashLoops)
	for i := range trial.CrashLoops {
		trial.CrashLoops[i].RestartAt = time.Time{} // a backoff is meant to leave it stopped
	}
	for {
		short := shortfall(possible, placed(schedule(&trial)))
		if len(short) == 0 {
			break
		}
		if !liftNewest(trial.CrashLoops, short) { // the bans hurt other resources than their own
			keepHarmless(trial.CrashLoops, func() bool { return len(shortfall(possible, placed(schedule(&trial)))) == 0 })
			break
		}
	}
	for i := range trial.CrashLoops {
		trial.CrashLoops[i].RestartAt = status.CrashLoops[i].RestartAt
	}
	return &trial
}

// liftNewest lifts the newest ban of each of the resources, and reports whether there was any.
func liftNewest(loops []cluster.CrashLoop, resources map[string]bool) (lifted bool) {
	for i := len(loops) - 1; i >= 0; i-- {
		if l := &loops[i]; resources[l.Resource] && !l.BannedUntil.IsZero() {
			l.BannedUntil, resources[l.Resource], lifted = time.Time{}, false, true
		}
	}
	return lifted
}

// keepHarmless lifts all bans, and restores each one, oldest first, with which harmless still holds.
func keepHarmless(loops []cluster.CrashLoop, harmless func() bool) {
	bans := make([]time.Time, len(loops))
	for i := range loops {
		bans[i], loops[i].BannedUntil = loops[i].BannedUntil, time.Time{}
	}
	for i, until := range bans {
		if loops[i].BannedUntil = until; !until.IsZero() && !harmless() {
			loops[i].BannedUntil = time.Time{}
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
