// Package act makes the actions that bring about a placement, and the graph of which
// waits for which.
package act

import (
	"linuxha/internal/scheduler/model"
	"linuxha/internal/scheduler/place"
)

// transition is a run while its actions are made, with what only that remembers.
type transition struct {
	*model.Run
	placement *place.Placement

	impliedStarts []*model.Action // starts that migrations to nodes behind connections imply
	executions    map[execKey]*execution
	notifications map[*model.Resource]*cloneNotifications
	late          map[*model.Action]bool // notifications of a promotion that is over
	visits        int                    // generation of walks over the graph
}

// Act creates the actions that bring about the placement, with their order, and
// writes them into the plan.
func Act(run *model.Run, placement *place.Placement) {
	rn := &transition{
		Run: run, placement: placement,
		executions: map[execKey]*execution{}, notifications: map[*model.Resource]*cloneNotifications{}, late: map[*model.Action]bool{},
	}
	rn.createActions()
	rn.orderRemoteActions()
	rn.fenceAndShutdown()
	rn.evaluateOrders()
	rn.writeGraph()
	rn.writeOutcome()
}
