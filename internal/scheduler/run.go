// Package scheduler decides what should run where, and the actions that lead
// there. It is pure: the same configuration, status and time give the same Plan,
// to the byte. SCHEDULER.md in this directory specifies the computation.
//
// It does so in phases, each a package that knows only those before it: read makes a
// model of configuration and status, place finds a node for each resource, act makes
// the actions that lead there.
package scheduler

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/panics"
	"linuxha/internal/scheduler/act"
	"linuxha/internal/scheduler/model"
	"linuxha/internal/scheduler/place"
	"linuxha/internal/scheduler/read"
)

// Options tune what a run reports; they never change a decision.
type Options = model.Options

// Schedule decides what should run where at the moment now, and the actions
// that lead there. It changes neither config nor status, and returns a panic as an error.
func Schedule(config *cluster.Config, status *cluster.Status, now time.Time, opts Options) (plan *cluster.Plan, err error) {
	defer panics.Recover(&err)
	plan, _, err = Decide(config, status, now, opts)
	return plan, err
}

// Decide is Schedule, and also returns an Observer of what comes of the plan.
func Decide(config *cluster.Config, status *cluster.Status, now time.Time, opts Options) (*cluster.Plan, *Observer, error) {
	trial := func(s *cluster.Status) *cluster.Plan {
		p, _ := decide(config, s, now, Options{})
		return p
	}
	status = liftBans(status, trial)
	plan, observer := decide(config, status, now, opts)
	if other := undermined(plan, status, trial); other != nil {
		status = other
		plan, observer = decide(config, status, now, opts)
	}
	if part := firstPart(plan, status, now, trial); part != nil {
		plan, observer = decide(config, part, now, opts)
		markPartial(plan, now)
	}
	return plan, observer, nil
}

func decide(config *cluster.Config, status *cluster.Status, now time.Time, opts Options) (*cluster.Plan, *Observer) {
	input := read.New(config, status, now, opts)
	input.Read()
	placement := place.Place(input.Run)
	input.CompareDeferred() // parameters that name the host of a container
	act.Act(input.Run, placement)
	placement.WriteReasons()
	return input.Plan, &Observer{input}
}
