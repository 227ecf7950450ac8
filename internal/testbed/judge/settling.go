package judge

import (
	"slices"
	"time"
)

// This file tells an observer how long it has to watch before every rule can be applied.

// Steady is how long all requests must succeed before the client counts as served.
const Steady = 2 * time.Second

// IsQuiet reports whether no node has changed its state of a service for a period, no recovery is
// under way, and no client has both failed and succeeded.
func (r *Record) IsQuiet(period time.Duration) bool {
	for _, c := range r.Clients {
		lately := c.Requests.Between(r.End-period, r.End)
		if !lately.all(Served) && !lately.all(Unserved) {
			return false
		}
	}
	for _, service := range r.Services() {
		first := map[string]Service{}
		for _, status := range r.Statuses {
			if status.At < r.End-period {
				continue
			}
			x := status.Services[service]
			if _, isKnown := first[status.Node]; !isKnown {
				first[status.Node] = x
			}
			hasChanged := x.State != first[status.Node].State || x.NeedsAction != first[status.Node].NeedsAction
			isRecovering := x.State == Down && !x.NeedsAction
			if hasChanged || isRecovering {
				return false
			}
		}
	}
	return true
}

// AwaitsPage reports whether a client is failing, and the page for that has neither rung nor become overdue.
func (r *Record) AwaitsPage() bool {
	for _, c := range r.Clients {
		gaps := c.Requests.gaps(r.End)
		if len(gaps) == 0 || gaps[len(gaps)-1].To < r.End {
			continue
		}
		open := gaps[len(gaps)-1]
		if due, isOwed := r.pageOwed(c, open); isOwed && r.End < due+Steady {
			return true
		}
	}
	return false
}

// AwaitsMessage reports whether the last message of a service differs from its status, and may yet be replaced.
func (r *Record) AwaitsMessage() bool {
	isUntold := func(service string) bool { return !r.isTold(service, r.End) }
	return slices.ContainsFunc(r.Services(), isUntold) && !r.IsQuiet(messageWithin+2*Steady)
}

// outcomeWithin is how long the cluster may take to reach the outcome of an order, after the command.
const outcomeWithin = 30 * time.Second

// AwaitsOutcome reports whether the last step may yet end as it was promised to.
func (r *Record) AwaitsOutcome() bool {
	step := r.Steps[len(r.Steps)-1]
	for _, service := range r.Services() {
		if step.Forecast != nil && r.End < step.recoveryDue(service)+Steady {
			return true
		}
		wanted := step.Preview[service]
		if r.mustSurviveRace(step, service) {
			wanted = servedStates
		}
		isInTime := r.End < step.Done+outcomeWithin
		if wanted != nil && isInTime && r.differsFrom(wanted, service, r.End) != "" {
			return true
		}
	}
	return false
}
