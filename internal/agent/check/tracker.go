package check

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/policy/traffic"
)

// verdict is the kind of an outcome.
type verdict int

const (
	passed  verdict = iota
	empty           // it passes, but shows no page
	warned          // it works, but not well
	slow            // it has no result yet, and another outcome follows
	stalled         // it hangs, and a recovery might hang as well
	failed
)

// outcome is the result of one probe.
type outcome struct {
	verdict
	reason     string
	symptom    traffic.Symptom
	isExcused  bool      // It has failed, and counts only as slow because its volume is stalled.
	isExpected bool      // A part of the instance is being restarted, so one failure or stall proves an outage.
	restarted  time.Time // when a part of the instance was last started
	answered   bool      // see Diagnosis
	expires    time.Time // see cluster.Observation
	body       Body
	output     string // of a command that has failed; it may hold secrets
}

// tracker turns the outcomes of one check into a finding, by its rise and fall.
type tracker struct {
	cluster.Check // with defaults
	finding       cluster.Finding
	passes, fails int  // in a row
	inherited     bool // the finding is not from this tracker's outcomes
	recent        traffic.Check
	recovery      fitness.Confirmation
	insists       bool // on_fail is set explicitly
	// unproven: it has not passed since a start, or not for long if it failed before that.
	unproven bool
	provenAt time.Time
	// lead shortens the first regular pause, so that the checks of an instance take turns.
	lead time.Duration

	// From a start to the first pass:
	starting     bool
	began, grace time.Time // failures count from grace on
}

// newTracker continues from what was last found of an instance.
func newTracker(c cluster.Check, last cluster.Finding) tracker {
	recent := traffic.Check{Key: cluster.CheckKey(c), Page: settings.RequestsPage(c)}
	return tracker{Check: c.WithDefaults(), recent: recent, finding: last, inherited: true, insists: c.OnFail != ""}
}

// start expects a first pass within limit.
func (t *tracker) start(now time.Time, limit time.Duration) {
	t.starting, t.unproven, t.began, t.grace = true, true, now, now.Add(limit)
}

func (t *tracker) add(now time.Time, o outcome) {
	if o.verdict <= warned {
		t.pass(now, o)
		return
	}
	if o.verdict == slow && !t.starting {
		if t.finding.State != cluster.CheckFailed {
			t.find(cluster.CheckWarns, o.reason)
		}
		return
	}
	t.passes = 0
	t.recent.Fail(now, o.symptom, t.Fall)
	if t.starting && now.Before(t.grace) {
		if t.finding.State == cluster.CheckFailed { // the restart has not helped so far
			t.find(cluster.CheckFailed, o.reason)
		} else if now.Sub(t.began) >= quietStart {
			t.find(cluster.CheckStarting, o.reason)
		}
		return
	}
	if o.verdict == failed {
		t.fails++
	}
	if t.starting || t.fails >= t.Fall || o.verdict == stalled {
		t.starting = false
		t.find(cluster.CheckFailed, o.reason)
	}
}

// quietStart keeps the usual moments before a server listens out of the log.
const quietStart = time.Second

func (t *tracker) pass(now time.Time, o outcome) {
	t.recent.Pass(now, t.Rise)
	t.recent.Empty = o.verdict == empty
	if t.finding.State == cluster.CheckFailed {
		t.provenAt = now.Add(fitness.CuredAfter)
	}
	t.fails, t.unproven, t.recovery = 0, t.unproven && now.Before(t.provenAt), fitness.Confirmation{}
	if t.passes++; t.finding.State == cluster.CheckFailed && !t.starting && t.passes < t.Rise {
		return
	}
	if t.starting = false; o.verdict == warned {
		t.find(cluster.CheckWarns, o.reason)
	} else {
		t.finding = cluster.Finding{}
	}
}

// find keeps the first reason for a state, since every change is written to the replicated log.
func (t *tracker) find(state cluster.CheckState, reason string) {
	if t.finding.State != state || t.inherited {
		t.finding, t.inherited = cluster.Finding{State: state, Reason: reason}, false
	}
}

// healthy tells whether the instance may get traffic.
func (t *tracker) healthy() bool { return !t.starting && !t.finding.Withdrawn() }

// summary returns what the comparison with other nodes needs.
func (t *tracker) summary() traffic.Check {
	c := t.recent
	c.Failed = !t.healthy()
	c.Inherited = c.Failed && (t.starting || t.inherited)
	return c
}

// isFalling reports whether the last probe is one of those on which a failover waits.
func (t *tracker) isFalling() bool { return t.fails > 0 && t.fails <= max(t.Fall, 2) }

// failsMonitor tells whether the instance is to be recovered.
func (t *tracker) failsMonitor() bool { return t.recovery.Confirmed }

// needsDecision tells whether the check has failed often enough for a recovery that has not begun.
func (t *tracker) needsDecision() bool { return t.Restarts() && t.fails >= t.Fall && !t.failsMonitor() }

// isFutile reports whether a recent start has not cured the check.
func (t *tracker) isFutile(now time.Time) bool {
	return t.unproven && now.Sub(t.grace) < fitness.RetryAfter
}

// secondLook is the pause before a second probe, which traffic needs to move even if fall is 1.
const secondLook = 200 * time.Millisecond

// pause returns the time from the beginning of a probe to the next one.
func (t *tracker) pause(now time.Time) time.Duration {
	if t.starting {
		return min(max(now.Sub(t.began)/4, 10*time.Millisecond), t.Interval)
	}
	if t.Fall == 1 && t.fails == 1 {
		return min(secondLook, t.Interval)
	}
	hasFailed := t.finding.State == cluster.CheckFailed
	holdsOutOnPurpose := t.Rise > settings.DefaultRise
	if hasFailed && t.passes > 0 && !holdsOutOnPurpose { // The status says "down" until the rise.
		return min(settings.QuickRepeat, t.Interval)
	}
	if !hasFailed && t.fails > 0 {
		return settings.RepeatPause(t.Check)
	}
	pause := t.Interval - t.lead
	t.lead = 0
	return pause
}
