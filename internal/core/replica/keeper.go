// Package replica runs package replication's driver for this node's copy of each replicated
// resource. It asks the agent for reports, passes on orders, and proposes changes to the record. It
// also keeps the orders apart from the executor's operations on the same resource.
package replica

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Keeper is driven by its methods, and Take returns what it wants done.
type Keeper struct {
	self    cluster.Incarnation
	copies  []*local
	calls   uint64 // numbers them
	changes uint64
	out     Output
}

// Output is what a Keeper wants done.
type Output struct {
	Calls      []event.ReplicaCall
	Cancels    []string          // ids of calls
	Operations []event.Operation // those of Pass that may run now
	Refused    []event.Result    // for those that never will
	Proposals  []cluster.Command
	Trace      []string
}

// View is what a Keeper needs to know about its node.
type View struct {
	State *cluster.State
	// Member is true if State has admitted this incarnation, and the node has quorum.
	Member bool
	// AtRest returns a monitor of an instance that no operation is about to change, or else nil, and
	// whether that instance is started.
	AtRest func(name string) (monitor *event.Operation, isStarted bool)
}

// New returns the Keeper of an incarnation.
func New(self cluster.Incarnation) *Keeper { return &Keeper{self: self} }

// Take returns what is to be done, once.
func (k *Keeper) Take() Output {
	out := k.out
	k.out = Output{}
	return out
}

func (k *Keeper) find(id string, create bool) *local {
	if i := slices.IndexFunc(k.copies, func(l *local) bool { return l.id == id }); i >= 0 {
		return k.copies[i]
	}
	if !create {
		return nil
	}
	l := &local{Keeper: k, id: id}
	l.driver.Node = k.self.Node
	k.copies = append(k.copies, l)
	return l
}

// Tick does what is due.
func (k *Keeper) Tick(now time.Duration, v View) {
	for _, id := range v.State.Agreed().Replicated() {
		k.find(id, true)
	}
	for _, l := range k.copies {
		l.follow(v)
		l.release(now)
		l.advance(now, v)
	}
	k.copies = slices.DeleteFunc(k.copies, func(l *local) bool {
		return !v.State.Agreed().IsReplicated(l.id) && l.call == nil && l.held == nil && l.shown == nil
	})
}

// Inspected takes the agent's answer. The next Tick acts on it.
func (k *Keeper) Inspected(e event.ReplicaInspected) {
	for _, l := range k.copies {
		if l.call != nil && l.call.ID == e.ID {
			l.call.answer = &e
		}
	}
}

// Changed has a copy inspected at the next Tick.
func (k *Keeper) Changed(name string) {
	if l := k.find(name, false); l != nil {
		l.news = true
	}
}

// Deadline is when, on the monotonic clock, Tick has something to do; 0: never.
func (k *Keeper) Deadline() (next time.Duration) {
	for _, l := range k.copies {
		t := l.due
		switch {
		case l.call != nil:
			continue
		case l.held != nil:
			t = l.held.until
		case !l.active:
			continue
		}
		if next == 0 || t < next {
			next = max(t, 1)
		}
	}
	return next
}

// Reports returns the newest report on each copy whose instance is started, or whose server was started by hand.
func (k *Keeper) Reports() (reports []event.Replica) {
	for _, l := range k.copies {
		if l.shown != nil {
			reports = append(reports, *l.shown)
		}
	}
	return reports
}

// Changes grows whenever Reports changes.
func (k *Keeper) Changes() uint64 { return k.changes }
