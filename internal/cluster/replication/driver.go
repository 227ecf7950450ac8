package replication

import (
	"maps"
	"time"
)

// How soon a driver asks for the next report.
const (
	busyInterval = 10 * time.Millisecond  // a failover or a commit may be waiting for this node
	waitInterval = 100 * time.Millisecond // something is under way that takes longer
	idleInterval = time.Second
)

// flushInterval is how often a copy's position is committed, and so bounds how far a disk can be set
// back without notice (R9).
const flushInterval = 10 * time.Second

// Driver derives the steps of one node for one database. It remembers only timers and its replicas'
// progress. Safety depends on neither, so a new Driver may replace it at any time.
type Driver struct {
	Node string

	epoch     uint64
	open      bool
	began     time.Duration // when the driver first saw the epoch open or closed as it is now
	replicas  progress
	nextFlush time.Duration
	nextKeep  time.Duration
	kept      map[string]uint64
}

// Step is what a node does next. Order and Change are independent, and either may be nil.
type Step struct {
	Order  *Order
	Change *Change
	// Again is the longest time until the next report. A new one is also due after each order and
	// whenever the record or the context changes.
	Again time.Duration
	// Problem explains why the node's data cannot be used until an administrator acts.
	Problem string
}

// Next returns the node's next step. The time may be that of any monotonic clock.
func (d *Driver) Next(r Record, ctx Context, rep Report, now time.Duration) Step {
	if d.epoch != r.Epoch || d.open != r.IsOpen() {
		*d = Driver{Node: d.Node, epoch: r.Epoch, open: r.IsOpen(), began: now, nextFlush: now + flushInterval}
	}
	switch {
	case rep.Data == "" || rep.Job != nil:
		return Step{Again: waitInterval}
	case r.System == "":
		return d.founding(r, ctx, rep)
	case r.IsOpen() && r.Primary.Node == d.Node:
		return d.lead(r, ctx, rep, now)
	case r.Supersedes(d.Node, rep):
		return d.awaitRebuild(r, rep)
	case rep.Data == Unusable || rep.Data == Present && rep.System != r.System:
		step := d.answerWithoutCopy(r, Answer{Data: Unusable, Foreign: rep.Foreign && r.Unattended})
		step.Problem = "the data directory does not hold this database and is left untouched; move its content away to have a replica built"
		return step
	case r.IsOpen():
		return d.follow(r, ctx, rep, now)
	}
	return d.answer(r, ctx, rep, now)
}

// maintain commits the position of a working copy and releases the WAL that all others have.
func (d *Driver) maintain(r Record, ctx Context, rep Report, now time.Duration) Step {
	step := Step{Again: idleInterval}
	known := r.Copies[d.Node]
	unconfirmed := !known.established() || known.Guarded || known.NewHost
	flushDue := rep.Position != known.Flushed && now >= d.nextFlush
	if !rep.Position.IsZero() && (unconfirmed || flushDue) {
		d.nextFlush = now + flushInterval
		c := r.change(ChangeFlush, d.Node)
		c.Position = rep.Position
		step.Change = &c
	}
	if keep := r.retained(d.Node, ctx); now >= d.nextKeep || !maps.Equal(keep, d.kept) {
		d.kept, d.nextKeep = keep, now+flushInterval
		step.Order = &Order{Kind: Retain, System: r.System, Keep: keep}
	}
	return step
}

func (rep Report) sealed() bool {
	return rep.Role == Replica && rep.Sealed && rep.Source == "" && !rep.Position.IsZero()
}

// seal orders a seal, unless the server cannot take orders yet.
func seal(r Record, rep Report, epoch uint64) Step {
	if rep.Role == Starting {
		return Step{Again: busyInterval}
	}
	return order(r, Order{Kind: Seal, Epoch: epoch})
}

func order(r Record, o Order) Step {
	o.System = r.System
	return Step{Order: &o, Again: busyInterval}
}

func propose(c Change) Step { return Step{Change: &c, Again: waitInterval} }

// locate returns a change that carries the copy's position and history.
func (r Record) locate(kind ChangeKind, node string, rep Report) Change {
	c := r.change(kind, node)
	c.Position, c.History = rep.Position, rep.History.recent()
	return c
}
