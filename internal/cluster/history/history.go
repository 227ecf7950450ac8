// Package history records what the log has done, for display: where each service ran, its outages
// and their causes, the stages of failovers, requests and drills. It is advisory. No decision reads
// it, so a correction needs no new format, and a bug in it stops no daemon. Only the newest span of
// each service must agree with its facts, which older formats derive from that.
package history

import (
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/panics"
	"time"
)

// Step is one log entry, with what State.Apply has made of it.
type Step struct {
	Before, After *cluster.State
	Entry         *cluster.Entry
	Rejections    []*cluster.Rejection
}

// Follower has the signature of Follow.
type Follower func(past cluster.Chronicle, step Step) cluster.Chronicle

// Apply is State.Apply followed by Follow.
func Apply(s *cluster.State, index uint64, e *cluster.Entry) (*cluster.State, []*cluster.Rejection) {
	return Follower(Follow).Apply(s, index, e)
}

// Apply is State.Apply followed by follow. If that panics, the history notes the error, and has
// only the outcome of the entry.
func (follow Follower) Apply(s *cluster.State, index uint64, e *cluster.Entry) (*cluster.State, []*cluster.Rejection) {
	next, rejections := s.Apply(index, e)
	step := Step{s, next, e, rejections}
	if err := panics.Catch(func() { next.Chronicle = follow(s.Chronicle, step) }); err != nil {
		_ = panics.Catch(func() { next.Chronicle = catchUp(s.Chronicle, step) }) // the first error is the one to report
		next.Chronicle.Skipped = &cluster.SkippedEntry{Index: index, Time: cluster.Later(e.Time, next.Facts.LastEvent), Error: cluster.Shortened(err.Error())}
	}
	return next, rejections
}

// recorder is the work on one step.
type recorder struct {
	cluster.Chronicle
	past        *cluster.Chronicle
	before, s   *cluster.State
	entry       *cluster.Entry
	time        time.Time
	ownServices bool
}

func newRecorder(past cluster.Chronicle, step Step) *recorder {
	return &recorder{Chronicle: past, past: &past, before: step.Before, s: step.After, entry: step.Entry, time: step.Entry.Time}
}

// Follow returns the history after one more step. It changes none of its arguments.
func Follow(past cluster.Chronicle, step Step) cluster.Chronicle {
	c := newRecorder(past, step)
	c.followClock()
	c.keepEvents()
	c.followQuorum()
	for was, m := range c.s.ChangedMembers(c.before) {
		c.nodeChanged(was, m)
	}
	if c.s.ReconfiguredSince(c.before) {
		c.configured()
	}
	for i := range c.entry.Commands {
		if step.Rejections[i] == nil {
			c.command(&c.entry.Commands[i])
		}
	}
	if c.s.Agreed().HasStateless() {
		if c.ownServices {
			c.creditOwnStarts()
		}
		c.followAddresses()
		c.followChecks()
	}
	c.followHalts()
	c.followUnserved()
	c.followSites()
	c.linkOutages()
	c.followDrill()
	return c.Chronicle
}

func (c *recorder) command(x *cluster.Command) {
	switch {
	case x.History != nil:
		c.result(x.History.AsRun())
	case x.Attribute != nil:
		c.finding(x.Attribute)
		c.condition(x.Attribute)
		if m := c.s.Member(x.Attribute.Node); m != nil {
			c.nodeState(m)
		}
	case x.Report != nil:
		c.reported(c.s.Member(x.Report.Incarnation.Node))
	case x.FenceDone != nil:
		c.fencingEnded(x.FenceDone)
	case x.Remove != nil:
		c.editNode(x.Remove.Node).begin(cluster.Span{From: c.time, State: cluster.SpanRemoved}, mostSpans)
		c.Nodes = pruneRemoved(c.Nodes)
	case x.Event != nil && x.Event.Details[cluster.DeadBy] != "":
		c.backdate(x.Event)
	case x.Event != nil:
		c.revokeDrills(x.Event)
		c.gap(x.Event)
		c.keepStatements(x.Event)
	}
}

// catchUp records the present facts without their causes, so that a skipped entry leaves no outage open.
func catchUp(past cluster.Chronicle, step Step) cluster.Chronicle {
	c := newRecorder(past, step)
	for i := range c.s.Members {
		c.nodeState(&c.s.Members[i])
	}
	for _, v := range c.s.Agreed().Services() {
		c.update(v, &cluster.Span{State: cluster.SpanUnplanned, Why: "the cause was not recorded"})
		if took := c.s.Facts.Service(v).Took; took != nil {
			c.editService(v.ID).Took = took
		}
	}
	c.configured()
	c.followDrill()
	return c.Chronicle
}
