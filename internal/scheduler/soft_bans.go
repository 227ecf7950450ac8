package scheduler

import (
	"maps"
	"slices"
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
	trial, bans := *status, slices.Clone(status.SoftBans)
	planWith := func(n int) *cluster.Plan {
		trial.SoftBans = bans[:n]
		return schedule(&trial)
	}
	for i := range bans {
		bans[i].RestartAt, bans[i].MigrateAt = time.Time{}, time.Time{} // a backoff is meant to keep it from that node
	}
	firm := len(bans)
	for firm > 0 && bans[firm-1].Weak {
		firm--
	}
	if firm > 0 {
		liftFirm(bans[:firm], placed(planWith(0)), func() *cluster.Plan { return planWith(firm) })
	}
	if firm < len(bans) {
		liftWeak(bans[firm:], planWith(firm), func() *cluster.Plan { return planWith(len(bans)) })
	}
	for i := range bans {
		bans[i].RestartAt, bans[i].MigrateAt = status.SoftBans[i].RestartAt, status.SoftBans[i].MigrateAt
	}
	trial.SoftBans = bans
	return &trial
}

// liftFirm lifts bans until the plan has as many instances as are possible.
func liftFirm(bans []cluster.SoftBan, possible map[resourceInRole]int, plan func() *cluster.Plan) {
	for {
		short := shortfall(possible, placed(plan()))
		if len(short) == 0 {
			return
		}
		if !liftNewest(bans, short) { // the bans hurt other resources than their own
			keepHarmless(bans, func() bool { return len(shortfall(possible, placed(plan()))) == 0 })
			return
		}
	}
}

// liftWeak lifts the bans that cost the plan without them an instance, or change a primary: another
// copy may have older data.
func liftWeak(bans []cluster.SoftBan, without *cluster.Plan, plan func() *cluster.Plan) {
	harmless := func() bool {
		with := plan()
		return len(shortfall(placed(without), placed(with))) == 0 && maps.Equal(primaries(without), primaries(with))
	}
	if !harmless() {
		keepHarmless(bans, harmless)
	}
}

func primaries(plan *cluster.Plan) map[[2]string]bool {
	on := map[[2]string]bool{}
	for _, p := range plan.Placements {
		if p.Role == "Promoted" {
			on[[2]string{p.Resource, p.Node}] = true
		}
	}
	return on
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

// keepHarmless lifts all bans, and restores each one, in order, with which harmless still holds.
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
