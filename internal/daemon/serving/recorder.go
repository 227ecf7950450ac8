package serving

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
)

// refreshPause is how often a node that cannot commit notes that it still serves. A power cut loses that much.
const refreshPause = 10 * time.Second

// sample is what this node knows at one moment about a resource at which clients arrive.
type sample struct {
	at    time.Time
	holds bool // this node receives the clients
	works bool // the resource behind it runs here, and serves something
	// elected is set for a VRRP address, which changes hands without the log.
	elected   bool
	byHand    bool // a server that the cluster did not start has the primary's place
	isLogged  bool // the log has this node as the holder, and can change
	canCommit bool
	lapses    []check.Lapse
}

// recorder turns the samples of one resource into statements.
type recorder struct {
	node, resource string
	note           func(cluster.Statement)

	since, until time.Time                    // of the newest tenure; until is zero while it lasts
	wasDrivenOff bool                         // a failure has ended it
	failures     map[string]cluster.Statement // as last noted, by ID
	recoveries   []cluster.Statement          // those in the last sample

	serving   time.Time // since when, or zero
	byHand    bool      // as in the first sample of that time
	isNews    bool      // the log has missed a part of that
	refreshed time.Time
}

func (r *recorder) holds() bool { return !r.since.IsZero() && r.until.IsZero() }

func (r *recorder) take(x sample) {
	switch {
	case x.holds && !r.holds():
		r.since, r.until = x.at, time.Time{}
	case !x.holds && r.holds():
		r.until, r.wasDrivenOff = x.at, slices.ContainsFunc(x.lapses, check.Lapse.IsOpen)
	}
	r.followFailures(x)
	r.followRecoveries(x)
	r.followService(x)
}

// followFailures notes each failure when it is confirmed, and again when it has ended.
func (r *recorder) followFailures(x sample) {
	before := r.failures
	r.failures = nil
	for _, l := range x.lapses {
		failure, counts := r.failure(l)
		if _, wasNoted := before[failure.ID]; !counts && !wasNoted {
			continue
		}
		if r.failures == nil {
			r.failures = map[string]cluster.Statement{}
		}
		r.failures[failure.ID] = failure
		if before[failure.ID] != failure {
			r.note(failure)
		}
	}
	for id, failure := range before {
		if _, isKnown := r.failures[id]; !isKnown && failure.To.IsZero() {
			failure.To, failure.Latest = x.at, x.at
			r.note(failure)
		}
	}
}

// failure returns the part of a lapse within the tenure, and whether it counts. A few failed probes count only
// if the cluster has acted on them.
func (r *recorder) failure(l check.Lapse) (cluster.Statement, bool) {
	hasLeft := !r.until.IsZero()
	endedBefore := !l.IsOpen() && !l.Last.After(r.since)
	// The traffic leaves at the first site that fails, before the probes of the others show that they do too.
	showsAfter := hasLeft && l.First.After(r.until)
	mayPrecedeLeaving := r.wasDrivenOff && l.Confirmed && l.Passed.Before(r.until)
	if r.since.IsZero() || showsAfter && !mayPrecedeLeaving {
		return cluster.Statement{}, false
	}
	x := cluster.Statement{Node: r.node, Resource: r.resource, Site: l.Site, InDoubt: l.InDoubt, Why: l.Reason}
	x.Earliest, x.From = cluster.Later(l.Passed, r.since), cluster.Later(l.First, r.since)
	if showsAfter {
		x.From = r.until
	}
	// A fault that shows at about the takeover may be on all nodes, and the former holder may not have probed again.
	if isFresh := r.since.Sub(l.First) < l.First.Sub(l.Passed); isFresh {
		x.Earliest = l.Passed
	}
	x.ID = fmt.Sprintf("%s/%t/%d", l.Key, l.Site == "", x.From.UnixMicro())
	leftDuringIt := hasLeft && (l.IsOpen() || l.Recovered.After(r.until))
	switch {
	case leftDuringIt:
		x.To, x.Latest = r.until, r.until
	case !l.IsOpen():
		x.To, x.Latest = cluster.Later(l.Last, x.From), cluster.Later(l.Recovered, x.From)
	}
	hadEffect := leftDuringIt || l.Interrupted
	isLasting := l.Repeated || l.Last.Sub(l.First) >= shortestCondition // One probe may have hung for that long.
	return x, !endedBefore && (l.Confirmed || isLasting && hadEffect)
}

// followRecoveries notes when the holder serves again. The log learns that only after the check's rise, and the
// clients may have arrived in between.
func (r *recorder) followRecoveries(x sample) {
	before := r.recoveries
	r.recoveries = nil
	for _, l := range x.lapses {
		hasRecovered := l.Confirmed && !l.IsOpen() && !l.Interrupted
		wasLogged := r.since.Sub(cluster.Later(l.Recovered, l.Risen)) > plugin.ReportPause
		if !x.holds || !hasRecovered || wasLogged {
			continue
		}
		service := cluster.Statement{Site: l.Site, From: cluster.Later(l.Recovered, r.since)}
		r.recoveries = append(r.recoveries, service)
		if x.works && !slices.Contains(before, service) {
			service.Earliest, service.To = cluster.Later(l.Last, r.since), x.at
			r.noteService(service)
		}
	}
}

// followService notes the times in which this node has served without the log's knowledge.
func (r *recorder) followService(x sample) {
	isFailing := slices.ContainsFunc(x.lapses, func(l check.Lapse) bool {
		return l.Site == "" && l.Confirmed && l.IsOpen()
	})
	servesAsElected := x.elected && x.holds && x.works && !isFailing
	serves := servesAsElected || x.byHand
	if serves && r.serving.IsZero() {
		r.serving, r.byHand, r.refreshed = x.at, x.byHand, time.Time{}
	}
	r.isNews = r.isNews || serves && !x.isLogged
	isOver := !serves || x.isLogged
	isDue := !x.canCommit && x.at.Sub(r.refreshed) >= refreshPause
	if r.isNews && (isOver || isDue) {
		service := cluster.Statement{ByHand: r.byHand, From: r.serving, To: x.at}
		if r.byHand { // Only an inspection finds that server.
			service.Earliest = r.serving.Add(-replyPause)
		}
		r.noteService(service)
		r.isNews, r.refreshed = !isOver, x.at
	}
	if !serves {
		r.serving = time.Time{}
	}
}

func (r *recorder) noteService(x cluster.Statement) {
	x.Node, x.Resource, x.Serves = r.node, r.resource, true
	x.ID = fmt.Sprintf("serves/%s/%d", x.Site, x.From.UnixMicro())
	r.note(x)
}
