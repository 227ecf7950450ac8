package cluster

import (
	"maps"
	"time"
)

// TimerRuns has the time at which each persistent systemd timer of a resource last started its job, by
// the name of the timer. systemd keeps that time only on the timer's own host.
type TimerRuns map[string]time.Time

// LastTimerRuns returns the latest runs that any node has reported for a resource, even one that is off.
func LastTimerRuns(s *State, id string) TimerRuns {
	if !sharesTimerRuns(s, id) {
		return nil
	}
	last := TimerRuns{}
	for i := range s.Members {
		for timer, ran := range timerRunsReport.Get(&s.Members[i], id) {
			if ran.After(last[timer]) {
				last[timer] = ran
			}
		}
	}
	return last
}

// sharesTimerRuns is false for a clone, whose timers run their jobs on every node.
func sharesTimerRuns(s *State, id string) bool {
	return s.Config.FindResource(id) != nil && s.Exclusive(id)
}

// ReportTimerRuns returns the commands that add the runs of some resources to m's reports. The report of
// any other resource stays while that is configured, because it may be the only record of a run.
func ReportTimerRuns(s *State, m *Member, runs map[string]TimerRuns) []Command {
	if s.FormatInUse() < FormatTimerRuns {
		return nil
	}
	reports := map[string]TimerRuns{}
	for _, id := range timerRunsReport.keys(m) {
		reports[id] = timerRunsReport.Get(m, id)
	}
	maps.Copy(reports, runs)
	maps.DeleteFunc(reports, func(id string, _ TimerRuns) bool { return !sharesTimerRuns(s, id) })
	return timerRunsReport.replace(m, reports)
}
