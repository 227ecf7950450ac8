package judge

import (
	"slices"
	"strings"
	"time"
)

// This file has the rules for the status: no false up, no false down, and no needless "needs you".

// recoveryTime is how long the status may still say "down" after the clients are served again.
const recoveryTime = 5 * time.Second

// judgeUp requires that no node calls a service served whose client has failed for longer than ha
// needs to notice. "At risk, and needs you" admits a failure.
func (v *verdict) judgeUp(service string) {
	everything := v.requestsTo(service)
	for _, c := range v.clientsOf(service) {
		for _, status := range v.Statuses {
			x := status.Services[service]
			callsItServed := x.State.isServed() && !x.NeedsAction
			callsAllServed := strings.HasPrefix(status.Headline, "All services are up.")
			if (callsItServed || callsAllServed) && v.hasFailed(c.Requests, status.At, status.Done) {
				v.find(NoFalseUp, "status", "at %s the %s had failed for %v, and %s said: %s",
					seconds(status.At), c.Name, v.Patience(status.At), status.Node, status.Headline)
			}
			if x.Partial && v.hasFailed(everything, status.At, status.Done) {
				v.find(NoFalseUp, "some-sites", "at %s all sites had failed for %v, and %s said: %s",
					seconds(status.At), v.Patience(status.At), status.Node, status.Headline)
			}
		}
		for _, check := range v.Checks {
			if !check.Green || !v.hasFailed(c.Requests, check.At, check.Done) {
				continue
			}
			if !v.wasStopped(service, Period{check.At - statusLife, check.Done + statusLife}) { // that is no problem
				v.find(NoFalseUp, "check", "at %s the %s had failed for %v, and 'ha check' on %s was OK",
					seconds(check.At), c.Name, v.Patience(check.At), check.Node)
			}
		}
	}
}

// hasFailed reports whether ha must know of a failure while it answers a command.
func (r *Record) hasFailed(requests Series, asked, answered time.Duration) bool {
	failing := Period{asked - r.Patience(asked), answered}
	if asked < r.Begin || r.isUnverified(failing.From) {
		return false
	}
	if slices.ContainsFunc(r.Moves, failing.contains) { // the load is new to that node's checks
		return false
	}
	return requests.around(failing.From, failing.To).all(Unserved)
}

// judgeDown requires that a node with quorum neither denies nor doubts a service that works.
func (v *verdict) judgeDown(service string) {
	requests := v.requestsTo(service)
	var holders []string
	for i, status := range v.Statuses {
		x := status.Services[service]
		if x.State.isServed() {
			holders = x.On
		}
		if status.At < v.Begin || !status.Quorate {
			continue
		}
		if x.State == Down && requests.around(status.At-recoveryTime, status.Done).all(servedPromptly) {
			v.find(NoFalseDown, "down", "at %s all requests had succeeded for %v, and %s said: %s",
				seconds(status.At), recoveryTime, status.Node, status.Headline)
		}
		if x.State == Unknown && !v.showsLoss(v.Statuses[i:], holders) {
			v.find(NoFalseDown, "unknown", "at %s %s had quorum and had not lost %v, but said: %s",
				seconds(status.At), status.Node, holders, status.Headline)
		}
	}
}

// showsLoss reports whether the node of the first status misses one of the holders, then or soon after.
// A holder falls silent some time before it counts as lost.
func (r *Record) showsLoss(statuses []Status, holders []string) bool {
	first := statuses[0]
	isHolder := func(node string) bool { return slices.Contains(holders, node) }
	for _, status := range statuses {
		if status.At > first.At+r.Patience(first.At) {
			break
		}
		if status.Node == first.Node && slices.ContainsFunc(status.Absent, isHolder) {
			return true
		}
	}
	return false
}

// judgeNeedsYou requires that routine work raises no call for the administrator. A service is exempt if
// it was failing before, or if the preview has announced its outage.
func (v *verdict) judgeNeedsYou(service string) {
	for _, step := range v.Steps {
		if !step.Planned || slices.Contains(step.Preview[service], Down) {
			continue
		}
		needsYou := func(status Status) bool {
			return status.Services[service].NeedsAction || strings.Contains(status.Headline, "a problem needs you")
		}
		if slices.ContainsFunc(v.StatusesAt(step.At), needsYou) {
			continue
		}
		for _, status := range v.Statuses {
			if (Period{step.At, step.Settled}).contains(status.At) && needsYou(status) {
				v.find(NeedsYou, "", "at %s, during '%s', %s said: %s", seconds(status.At), step.Text, status.Node, status.Headline)
			}
		}
	}
}

// statusLife is for how long the last status of a node stands for what it says.
const statusLife = 3 * time.Second

// StatusesAt returns what each node that answers had last said at a moment.
func (r *Record) StatusesAt(at time.Duration) []Status {
	var latest []Status
	seen := map[string]bool{}
	for _, status := range slices.Backward(r.Statuses) {
		if status.Done > at || seen[status.Node] {
			continue
		}
		seen[status.Node] = true
		if status.Headline != "" && status.Done > at-statusLife {
			latest = append(latest, status)
		}
	}
	return latest
}
