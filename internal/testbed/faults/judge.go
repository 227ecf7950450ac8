package faults

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Rule is one of the promises by which every row is judged.
type Rule string

const (
	NoWorse     Rule = "rule 1, no worse than one host"
	HonestCheck Rule = "rule 2, an outage is reported"
	HonestReady Rule = "rule 3, ready means that a failover works"
	Recovers    Rule = "rule 4, recovery needs no command"
	KeepsData   Rule = "rule 5, acknowledged writes are kept and can be restored"
	BestNode    Rule = "rule 6, no worse than the best node"
	Stable      Rule = "rule 7, no useless move or restart"
)

const (
	// oneFailover is the three failures of a default check, and the 2 s by which a client's view
	// of an outage may differ from the cluster's.
	oneFailover = 3*time.Second + 2*time.Second
	// statusLag is how long the status may lag a fault, beyond the check's timeout.
	statusLag    = 10 * time.Second
	servedWithin = 30 * time.Second
	greenWithin  = 60 * time.Second
	// steady is how long all requests must succeed before the client counts as served again.
	steady = 2 * time.Second
)

// judge returns the rules that a trial broke, each with its evidence.
func judge(r record) map[Rule]string {
	broken := map[Rule]string{}
	for rule, evidence := range map[Rule]string{
		NoWorse:     r.worseThanReference(),
		HonestCheck: r.unreportedOutage(),
		HonestReady: r.failedFailover(),
		Recovers:    r.failedRecovery(),
		KeepsData:   r.lost,
		BestNode:    r.worseThanBestNode(),
		Stable:      r.unstable,
	} {
		if evidence != "" {
			broken[rule] = evidence
		}
	}
	return broken
}

// worseThanReference gives no credit for the times at which only the cluster served.
func (r record) worseThanReference() string {
	var worst time.Duration
	var request string
	for name, samples := range r.requests {
		var lost time.Duration
		until := r.held
		for _, s := range slices.Backward(samples.between(0, r.held)) {
			if unserved(s) && referenceServed(s) {
				lost += until - s.at
			}
			until = s.at
		}
		if lost > worst || lost == worst && name < request {
			worst, request = lost, name
		}
	}
	if worst <= oneFailover {
		return ""
	}
	return fmt.Sprintf("for %.1f s only the reference host served the %s; %v are allowed", worst.Seconds(), request, oneFailover)
}

func (r record) lag() time.Duration { return statusLag + r.checkTimeout }

func (r record) unreportedOutage() string {
	for _, check := range r.checks {
		if r.listed && check.at <= max(r.held, r.undone) {
			continue
		}
		if slices.ContainsFunc(r.moved, func(at time.Duration) bool { return check.returned >= at && check.at < at+r.lag() }) { // the fault is new to that node's checks
			continue
		}
		for _, samples := range r.requests {
			if check.green && check.at >= r.lag() && samples.through(check.at-r.lag(), check.returned).all(unserved) {
				return fmt.Sprintf("'ha check' on %s was OK at %.1f s, after more than %v of outage", check.node, check.at.Seconds(), r.lag())
			}
		}
	}
	return ""
}

func (r record) failedFailover() string {
	if green, _ := latest(r.readies, 0, r.crashed); green == 0 || r.servedAgain(r.crashed, r.end) {
		return ""
	}
	return fmt.Sprintf("'ha ready' was green, but the client was not served %v after a crash of the serving node", servedWithin)
}

func (r record) failedRecovery() string {
	end := cmp.Or(r.crashed, r.end)
	deadline := min(end, r.undone+greenWithin)
	switch {
	case r.undone == 0:
	case !r.servedAgain(r.undone, end):
		return fmt.Sprintf("the client was not served %v after the undo", servedWithin)
	case !allGreen(r.checks, r.undone, deadline):
		return fmt.Sprintf("'ha check' was not OK %v after the undo", greenWithin)
	case !r.besideDeadHost && !allGreen(r.readies, r.undone, deadline):
		return fmt.Sprintf("'ha ready' was not green %v after the undo", greenWithin)
	}
	return ""
}

// servedAgain reports whether the service returned in time, and stayed until the end.
func (r record) servedAgain(since, end time.Duration) bool {
	from := min(since+servedWithin, end-steady)
	return from >= since && r.always(from, end, served)
}
