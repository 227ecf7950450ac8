package replica

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
)

// epochWait is how long a promotion waits until this node has applied its grant.
const epochWait = 2 * time.Second

// stopWait is how long a demoted copy is left alone if a stop is likely to follow. An order would
// start its server, whose recovery would compete with the failover.
const stopWait = 500 * time.Millisecond

// held is an operation that has not been handed to the agent yet. The executor runs one at a time.
type held struct {
	op    event.Operation
	until time.Duration
}

// Pass takes every operation that the executor begins. One that changes a replicated resource waits
// for the order in flight, and a promotion for the record that it is to carry out.
func (k *Keeper) Pass(now time.Duration, op event.Operation) {
	l := k.find(op.Name, op.Action == "promote" && op.Agent == cluster.PostgresAgent)
	if l == nil || op.Action == "monitor" || op.Action == "notify" {
		k.out.Operations = append(k.out.Operations, op)
		return
	}
	l.held, l.news, l.restsTill = &held{op: op, until: now + epochWait}, true, 0
	l.stopsNext = op.Action == "demote" && l.isVacated()
	if l.call != nil {
		l.call.outdated = true
	}
	l.release(now)
}

// isVacated reports whether the instance is to stop on this node, so that a stop will follow its demotion.
func (l *local) isVacated() bool {
	if l.state == nil {
		return false
	}
	return l.context.Presence[l.self.Node] != replication.Up || l.state.Vacates(l.self.Node, l.id)
}

// release hands out the operation that is held, if nothing is left to wait for.
func (l *local) release(now time.Duration) {
	if l.held == nil {
		return
	}
	op := l.held.op
	if c := l.call; c != nil && c.Order != nil {
		if !c.cancelled && (op.Action == "stop" || op.Action == "demote") {
			c.cancelled = true
			l.out.Cancels = append(l.out.Cancels, c.ID)
		}
		return
	}
	if op.Action == "promote" {
		order, err := l.record.Promotion(l.self.Node)
		if err != nil {
			if now >= l.held.until {
				l.held = nil
				l.out.Refused = append(l.out.Refused, event.Result{ID: op.ID, Status: cluster.StatusCancelled, Reason: err.Error()})
			}
			return
		}
		op.Promotion = &order
	}
	l.held = nil
	l.out.Operations = append(l.out.Operations, op)
}
