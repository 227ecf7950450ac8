package judge

import (
	"cmp"
	"slices"
	"time"
)

// This file compares the cluster with an unclustered host that gets the same fault and the same repair.

const (
	// oneFailover is the three failures of a default check, and the 2 s by which a client's view
	// of an outage may differ from the cluster's.
	oneFailover = 3*time.Second + 2*time.Second
	// ServedWithin is how soon after a repair the client must be served.
	ServedWithin = 30 * time.Second
	// GreenWithin is how soon after a repair 'ha check' and 'ha ready' must pass.
	GreenWithin = 60 * time.Second
)

// judgeAgainstReference gives no credit for the times at which only the cluster served.
func (v *verdict) judgeAgainstReference() {
	for _, c := range v.Clients {
		var lost time.Duration
		until := v.Held
		for _, x := range slices.Backward(c.Requests.Between(v.Begin, v.Held)) {
			if Unserved(x) && ReferenceServed(x) {
				lost += until - x.At
			}
			until = x.At
		}
		if lost > oneFailover {
			v.find(NoWorse, "", "for %s only the reference host served the %s; %v are allowed", seconds(lost), c.Name, oneFailover)
		}
	}
}

// judgeRecovery requires that the repair of a host is all that the cluster needs.
func (v *verdict) judgeRecovery() {
	end := cmp.Or(v.Crashed, v.End)
	deadline := min(end, v.Undone+GreenWithin)
	switch {
	case v.Undone == 0:
	case !v.servedAgain(v.Undone, end):
		v.find(Recovers, "", "the client was not served %v after the undo", ServedWithin)
	case !AllGreen(v.Checks, v.Undone, deadline):
		v.find(Recovers, "", "'ha check' was not OK %v after the undo", GreenWithin)
	case !v.BesideDeadHost && !AllGreen(v.Readies, v.Undone, deadline):
		v.find(Recovers, "", "'ha ready' was not green %v after the undo", GreenWithin)
	}
}

// servedAgain reports whether the service returned in time, and stayed until the end.
func (r *Record) servedAgain(since, end time.Duration) bool {
	from := min(since+ServedWithin, end-Steady)
	return from >= since && r.Always(from, end, Served)
}

// AllGreen reports whether there is a report in a period, and the last one of each node is green.
func AllGreen(reports []Report, from, to time.Duration) bool {
	seen := map[string]bool{}
	for _, report := range slices.Backward(reports) {
		if !(Period{from, to}).contains(report.At) || seen[report.Node] {
			continue
		}
		if !report.Green {
			return false
		}
		seen[report.Node] = true
	}
	return len(seen) > 0
}
