package replica

import (
	"cmp"
	"fmt"
	"reflect"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
)

const (
	idleInterval  = time.Second           // between inspections that only serve the status
	firstRetry    = 20 * time.Millisecond // after a failed call; it doubles
	lastRetry     = 2 * time.Second
	watchInterval = 250 * time.Millisecond // between looks for a server that is started by hand
	proposeWait   = time.Second            // for a commit, before the same change is proposed again
)

// local is the work on one copy.
type local struct {
	*Keeper
	id     string
	driver replication.Driver

	state   *cluster.State // from which the next three were taken
	record  replication.Record
	context replication.Context
	steered bool // the copy gets orders, and not just inspections

	active bool               // the copy was due for inspections at the last Tick
	news   bool               // something has changed since the last call began
	due    time.Duration      // of the next inspection
	retry  time.Duration      // the pause after the last call, if that has failed
	failed string             // the error of the last order, while the driver repeats that
	traced *replication.Order // the last order in the trace, while the driver repeats that
	call   *call
	held   *held
	shown  *event.Replica

	stopsNext bool          // the last operation is a demotion that a stop is likely to follow
	restsTill time.Duration // no call begins before

	proposed   replication.Change
	proposedAt time.Duration
	nextFaults time.Duration // no faults are reported before
	nextHalt   time.Duration // no halt is reported before

	recovery     recovery
	nextRecovery time.Duration // no change of its progress is reported before
}

// call is the one that is in flight.
type call struct {
	event.ReplicaCall
	answer    *event.ReplicaInspected
	outdated  bool // an operation has been passed since it began
	cancelled bool
}

// follow notes what has changed in the cluster.
func (l *local) follow(v View) {
	if l.state != v.State {
		record, context := v.State.Replicated(l.id), v.State.ReplicationContext(l.id)
		if !reflect.DeepEqual(record, l.record) {
			// All replicas answer at once. If each repeated its answer at every other's, the
			// promotion would queue behind those entries.
			inFlight := l.proposed.Kind == replication.ChangeAnswer && reflect.DeepEqual(record.Answers[l.self.Node], l.record.Answers[l.self.Node])
			if l.news = true; !inFlight {
				l.proposed = replication.Change{}
			}
		}
		l.news = l.news || !reflect.DeepEqual(context, l.context)
		l.state, l.record, l.context = v.State, record, context
	}
	// Even in maintenance a primary drops a silent replica from its set, or no commit would end.
	managed := cluster.ManagesCopy(v.State, l.self.Node, l.id)
	// A server that died in maintenance has lost its grant, and a seal would start it again.
	granted := v.State.GrantFor(l.id, l.self.Node) != nil
	needsSteering := managed || v.State.IsPrimary(l.id, l.self.Node)
	steered := v.Member && granted && needsSteering
	if !steered && !l.record.IsOpen() { // time without quorum does not count as waiting for answers
		l.driver = replication.Driver{Node: l.self.Node}
	}
	l.news, l.steered = l.news || steered != l.steered, steered
}

// advance takes the answer to a call, and begins the next one if that is due.
func (l *local) advance(now time.Duration, v View) {
	monitor, isStarted := v.AtRest(l.id)
	isWatched := !isStarted && monitor != nil && l.mayBeStartedByHand()
	l.active = (isStarted || isWatched) && v.State.Agreed().IsReplicated(l.id)
	if !l.active {
		l.news = true
	}
	showsInstance := l.shown != nil && !l.shown.Report.Foreign
	if !l.active || isWatched && showsInstance {
		l.show(nil)
	}
	var order *replication.Order
	if c := l.call; c != nil {
		if c.answer == nil {
			return
		}
		l.call = nil
		switch {
		case !l.active || c.outdated:
		case isStarted:
			order = l.next(now, c)
		default:
			l.watch(now, c.answer.Report)
		}
		l.release(now)
	}
	if l.active && l.stopsNext {
		l.stopsNext, l.restsTill, l.due = false, now+stopWait, now+stopWait
	}
	isDue := order != nil || l.news || now >= l.due
	if !l.active || now < l.restsTill || !isDue {
		return
	}
	l.calls++
	l.news = false
	l.call = &call{ReplicaCall: event.ReplicaCall{ID: fmt.Sprintf("replica-%d.%d", l.self.Counter, l.calls), Operation: *monitor, Order: order}}
	l.out.Calls = append(l.out.Calls, l.call.ReplicaCall)
}

// mayBeStartedByHand reports whether an administrator may replace the primary's server here, which
// would then serve the clients at the address that the maintenance leaves in place.
func (l *local) mayBeStartedByHand() bool {
	return l.state.IsPrimary(l.id, l.self.Node) && !cluster.ManagesCopy(l.state, l.self.Node, l.id)
}

// watch takes the report on a copy whose instance is not started. Such a copy gets no orders.
func (l *local) watch(now time.Duration, report replication.Report) {
	if !report.Foreign {
		l.due = now + watchInterval
		l.show(nil)
		return
	}
	l.due = now + idleInterval
	l.show(&event.Replica{Node: l.self.Node, Resource: l.id, Report: report, Problem: report.Problem})
}

// next acts on a report. It returns the order to give at once, and sets when to inspect otherwise.
func (l *local) next(now time.Duration, c *call) *replication.Order {
	answer := c.answer
	if c.Order != nil {
		if answer.OrderError != "" && answer.OrderError != l.failed {
			l.trace("%s has failed: %s", c.Order.Kind, answer.OrderError)
		}
		l.failed = answer.OrderError
	}
	step := replication.Step{Again: idleInterval}
	if l.steered && answer.Error == "" {
		step = l.driver.Next(l.record, l.context, answer.Report, now)
		answer.Report.Stalled = answer.Report.Stalled || l.driver.Starved(l.record, l.context.Policy, now)
		if step.Order == nil {
			l.failed, l.traced = "", nil
		}
	}
	switch {
	case answer.Error != "" || answer.OrderError != "":
		l.retry = min(max(2*l.retry, firstRetry), lastRetry)
		step.Again = l.retry
	case l.failed == "":
		l.retry = 0
	}
	l.due = now + step.Again
	answer.Report.History = nil
	l.show(&event.Replica{Node: l.self.Node, Resource: l.id, Report: answer.Report, Problem: cmp.Or(step.Problem, answer.Error, l.failed)})
	if l.steered && answer.Error == "" {
		l.reportHalt(now, answer.Report)
		l.reportFaults(now, answer.Report) // before an answer, which makes the copy a candidate
	}
	if l.steered {
		l.reportRecovery(now, answer)
	}
	if step.Change != nil {
		l.propose(now, *step.Change)
	}
	if step.Order == nil || reflect.DeepEqual(step.Order, c.Order) {
		return nil // An order that has not had its effect is repeated after the next inspection.
	}
	if step.Order.Kind != replication.Retain && l.failed == "" && !reflect.DeepEqual(step.Order, l.traced) {
		l.traced = step.Order
		l.trace("%s", describe(step.Order))
	}
	return step.Order
}

// propose keeps out of the log what is on its way there, or would be refused.
func (l *local) propose(now time.Duration, change replication.Change) {
	if l.state.FormatInUse() < cluster.FormatUnheardCopies { // the log would refuse the answer
		change.ByHand = false
	}
	if now < l.proposedAt+proposeWait && reflect.DeepEqual(change, l.proposed) {
		return
	}
	if _, err := l.record.Apply(change, l.context); err != nil {
		return
	}
	l.proposed, l.proposedAt = change, now
	l.out.Proposals = append(l.out.Proposals, cluster.Command{Replication: &cluster.ReplicationChange{Resource: l.id, Change: change, From: l.self}})
	if change.Kind != replication.ChangeFlush {
		l.trace("proposes %s in epoch %d", change.Kind, change.Epoch)
	}
}

func (l *local) show(r *event.Replica) {
	if !reflect.DeepEqual(r, l.shown) {
		l.shown = r
		l.changes++
	}
}

func (l *local) trace(format string, args ...any) {
	l.out.Trace = append(l.out.Trace, "replica of "+l.id+": "+fmt.Sprintf(format, args...))
}

func describe(o *replication.Order) string {
	if o.Source != "" {
		return fmt.Sprintf("%s, source %s", o.Kind, o.Source)
	}
	return string(o.Kind)
}
