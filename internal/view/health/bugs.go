package health

import (
	"fmt"
	"time"
)

// This file finds the panics that a daemon has contained.

const reportBug = "this is a bug in ha: please report it, with the file from 'ha report'"

func findPlanningError(h *Host) []problem {
	return when(h.PlanningError != "", problem{
		text: "the scheduler fails on " + h.Node + ", so no service is started, stopped or recovered: " + h.PlanningError,
		hint: "undo the last change, for example with 'ha config rollback'; " + reportBug,
	})
}

func findSurveyError(f *facts) []problem {
	if err := f.SurveyError(); err != nil {
		return []problem{{text: "the scheduler cannot read the cluster's state, so this status is incomplete: " + err.Error(), hint: reportBug}}
	}
	return nil
}

// skippedShownFor is how long a hole in the history is a problem. No command could repair it.
const skippedShownFor = 24 * time.Hour

func findSkippedHistory(f *facts) []problem {
	x := f.State.Chronicle.Skipped
	if x == nil || f.Time.Sub(x.Time) > skippedShownFor {
		return nil
	}
	return []problem{{text: fmt.Sprintf("the availability history lacks log entry %d, which affects no service: %s", x.Index, x.Error), hint: reportBug}}
}
