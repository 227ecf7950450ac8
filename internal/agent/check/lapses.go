package check

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/event"
)

// Lapse is a time in which probes have failed. It is the evidence for the length of an outage.
type Lapse struct {
	Key    string // of the check
	Site   string // "" if the instance has served nothing
	Reason string
	// Passed and Recovered are the passes before and after it. Recovered is zero while it lasts.
	Passed, Recovered time.Time
	First, Last       time.Time // the failures
	Risen             time.Time // when the check has counted as passing again; only checks have one
	Confirmed         bool      // the check has reached its fall
	Repeated          bool      // enough probes have failed for the traffic to move
	Interrupted       bool      // Recovered is no pass, but the moment at which the probes ended
	InDoubt           bool      // The fault may have cost no client.
}

// IsOpen reports whether the lapse has begun, and has not ended.
func (l Lapse) IsOpen() bool { return !l.First.IsZero() && l.Recovered.IsZero() }

// longestAnswer is how much longer than usual a server that has recovered may take for a probe that has waited.
const longestAnswer = 500 * time.Millisecond

const stallDuringRestart = "its answers have waited for a restart"

// followLapse applies the outcome of a probe, which the tracker has already taken.
func (w *watch) followLapse(began, now time.Time, o outcome) {
	switch {
	case o.verdict == slow && !o.isExcused:
	case o.verdict >= slow:
		w.followFailure(began, now, o)
	default:
		w.followPass(began, now, o)
	}
}

func (w *watch) followFailure(began, now time.Time, o outcome) {
	l := w.lapse
	if !l.IsOpen() {
		*l = Lapse{Key: w.recent.Key, Reason: o.reason, Passed: w.lastPassBefore(began), First: began}
		if !o.answered { // A command may send its request only at its end.
			l.First = cluster.Earlier(began.Add(w.usualTime), now)
		}
	}
	l.Last = cluster.Later(l.First, o.provesUntil(began, now.Add(-w.usualTime)))
	w.firstPass = time.Time{}
	w.failsCheaply = now.Sub(began) < cheapFailure && o.symptom != tooManyRequests
	isCertain := o.isExcused || o.isExpected || w.finding.State == cluster.CheckFailed
	l.Confirmed = l.Confirmed || isCertain
	l.Repeated = l.Repeated || w.fails > 1
}

func (w *watch) followPass(began, now time.Time, o outcome) {
	l := w.lapse
	resumed := now.Add(-w.usualTime - longestAnswer)
	hasStalled := resumed.Sub(began) >= longestAnswer
	switch {
	case !l.IsOpen() && o.isExpected && hasStalled:
		*l = Lapse{Key: w.recent.Key, Reason: stallDuringRestart, Passed: w.lastPassBefore(began), First: began, Confirmed: true}
		l.Last, w.firstPass = o.provesUntil(began, resumed), now
	case !l.IsOpen():
		w.learnUsualTime(now.Sub(began))
	case w.firstPass.IsZero() && resumed.After(began):
		l.Last = o.provesUntil(began, resumed) // A probe that has hung until now has waited for the end of the fault.
	}
	w.firstPass = cmp.Or(w.firstPass, now)
	w.lastPass = cluster.Later(began, resumed) // A fault may have begun while the answer was on its way.
	// A restart of a part is no flapping, so a failure after its first pass is another outage.
	hasRecovered := w.finding.State != cluster.CheckFailed || o.isExpected
	if l.IsOpen() && hasRecovered {
		l.Recovered, l.Risen = w.firstPass, now
	}
}

// provesUntil returns until when a probe that has waited shows a fault. It may have waited for a back end that has
// served later requests: one that has sent an error, or that was replaced meanwhile.
func (o outcome) provesUntil(began, waited time.Time) time.Time {
	if o.answered {
		return began
	}
	if o.restarted.After(began) {
		waited = cluster.Earlier(waited, o.restarted)
	}
	return cluster.Later(began, waited)
}

// usualTimeGrowth is by how much one slow pass can raise the time that a probe usually takes.
const usualTimeGrowth = 50 * time.Millisecond

// learnUsualTime follows a slowdown only gradually, because the last passes before an overload are slow already.
func (w *watch) learnUsualTime(took time.Duration) {
	if w.usualTime > 0 {
		took = min(took, w.usualTime+usualTimeGrowth)
	}
	w.usualTime = took
}

// lastPassBefore returns the earliest moment at which a failure can have begun. Of the time before a start, or
// during maintenance, the check knows nothing.
func (w *watch) lastPassBefore(failure time.Time) time.Time {
	if w.lastPass.IsZero() {
		return failure
	}
	return cluster.Later(w.lastPass, failure.Add(-w.Interval-w.Timeout))
}

// followHang applies the result of a recurring monitor. A hang sends no notice, so it may have begun at any time
// since the last pass.
func (i *instance) followHang(op event.Operation, began time.Time, wasActive bool) {
	now := time.Now()
	if i.active {
		i.monitored = now
		return
	}
	hasHung := op.Timeout > 0 && now.Sub(began) > op.Timeout/2
	if wasActive && hasHung && !i.monitored.IsZero() {
		i.hang = Lapse{Key: "monitor", Reason: cluster.MonitorHung, Confirmed: true}
		i.hang.Passed, i.hang.First = cluster.Later(i.monitored, began.Add(-op.Interval)), began
		i.hang.Last, i.hang.Recovered, i.hang.Interrupted = now, now, true
	}
}

// reconcileLapses ends the lapses of the checks that are no longer probed. An instance that runs has one entry
// for each of its watches.
func (i *instance) reconcileLapses(runs bool) {
	maps.DeleteFunc(i.lapses, func(c cluster.Check, _ *Lapse) bool { return runs && i.watches[c] == nil })
	for _, l := range i.lapses {
		if !runs && l.IsOpen() {
			l.Last = time.Now()
			l.Recovered, l.Interrupted = l.Last, true
		}
	}
	for c, w := range i.watches {
		if i.lapses[c] == nil {
			i.lapses[c] = &Lapse{}
		}
		w.lapse = i.lapses[c]
	}
}

// Lapses returns the newest lapse of each site of a primitive, and the lapses in which it served nothing.
func (s *Supervisor) Lapses(resource string) (lapses []Lapse) {
	s.mu.Lock()
	defer s.mu.Unlock()
	instances := s.instances[resource]
	if len(instances) > 1 { // Another instance may serve.
		return nil
	}
	for _, i := range instances {
		lapses = i.newestLapses()
		if i.hang.Confirmed {
			lapses = append(lapses, i.hang)
		}
	}
	return lapses
}

func (i *instance) newestLapses() (lapses []Lapse) {
	var pages, others []Lapse
	for c, l := range i.lapses {
		switch {
		case settings.RequestsPage(c):
			pages = append(pages, *l)
			if !l.First.IsZero() {
				site := *l
				site.Site = cluster.CheckName(c)
				lapses = append(lapses, site)
			}
		case !l.First.IsZero():
			others = append(others, *l)
		}
	}
	if pages == nil { // While a page passes, the failure of another check costs no client.
		return append(lapses, others...)
	}
	if whole, overlap := commonLapse(pages); overlap {
		lapses = append(lapses, whole)
	}
	return lapses
}

// commonLapse returns the time in which all pages have failed, and whether there is one.
func commonLapse(pages []Lapse) (Lapse, bool) {
	if slices.ContainsFunc(pages, func(l Lapse) bool { return l.First.IsZero() }) {
		return Lapse{}, false
	}
	whole := slices.MaxFunc(pages, func(a, b Lapse) int { return a.First.Compare(b.First) })
	for _, l := range pages {
		whole.Passed = cluster.Later(whole.Passed, l.Passed)
		whole.Confirmed = whole.Confirmed && l.Confirmed
		whole.Repeated = whole.Repeated || l.Repeated
		if !l.IsOpen() && (whole.IsOpen() || l.Recovered.Before(whole.Recovered)) {
			whole.Last, whole.Interrupted = l.Last, l.Interrupted
			whole.Recovered, whole.Risen = l.Recovered, l.Risen
		}
	}
	overlap := whole.IsOpen() || whole.Recovered.After(whole.First)
	whole.narrow(pages)
	whole.Last = cluster.Later(whole.Last, whole.First)
	return whole, overlap
}

// narrow dates a common lapse by the probes of all pages, which take turns. Pages that can have failed at the
// same moment count as having done so, and likewise for their recovery.
func (l *Lapse) narrow(pages []Lapse) {
	first := slices.MinFunc(pages, func(a, b Lapse) int { return a.First.Compare(b.First) }).First
	if !first.Before(l.Passed) {
		l.First = first
	}
	last := slices.MaxFunc(pages, func(a, b Lapse) int { return a.Last.Compare(b.Last) }).Last
	if !slices.ContainsFunc(pages, Lapse.IsOpen) && !last.After(l.Recovered) {
		l.Last = last
	}
}
