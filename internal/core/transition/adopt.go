package transition

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// adopt finds the steps that are under way already, ordered by an earlier transition or
// an earlier leader: the plan was made as if they were still to be done. An order that is
// none of them is awaited: see engaged.
func (e *Engine) adopt() {
	w := e.walk
	if len(e.orders)+len(e.deeds) == 0 {
		return
	}
	planned := map[place][]*step{} // by the name that agents use
	for _, o := range e.orders {
		planned[place{o.to.Node, o.sent.Operation.Name}] = nil
	}
	for i := range e.deeds {
		planned[place{e.deeds[i].to.Node, e.deeds[i].op.Name}] = nil
	}
	for i := range w.steps {
		s := &w.steps[i]
		at := place{s.Node, s.Name}
		if _, any := planned[at]; any && !s.mere() && rank(s.Kind) > 0 {
			planned[at] = append(planned[at], s)
		}
	}
	begun := map[place]bool{} // kinds of actions, of resources
	take := func(to cluster.Incarnation, op *event.Operation) *step {
		s := e.sameStep(to, op, planned[place{to.Node, op.Name}])
		if s != nil {
			w.keys[op.TransitionKey] = true
			w.set(s, ordered)
			w.pinned = w.pinned || s.Kind == cluster.ActionStart || s.Kind == cluster.ActionPromote
			begun[place{string(s.Kind), s.Resource}] = true
		}
		return s
	}
	for _, o := range e.under(func(*order) bool { return true }) {
		if s := take(o.to, &o.sent.Operation); s != nil {
			o.action = s.ID
		} else if o.unsent {
			e.drop(o, "the new plan does not want it")
		}
	}
	for i := range e.deeds {
		d := &e.deeds[i]
		if s := take(d.to, &d.op); s != nil {
			d.action = s.ID
		} else {
			// The plan was made as if it were to be done, and wants something else.
			e.abort(fmt.Sprintf("%s of %s on %s has ended", d.op.Action, d.op.Name, d.to.Node))
			e.shelve(*d)
		}
	}
	w.announced(begun, maps.Clone(e.fresh))
	for _, d := range e.deeds {
		if d.action > 0 {
			w.complete(&w.steps[d.action-1])
		}
	}
	e.deeds = slices.DeleteFunc(e.deeds, func(d deed) bool { return d.action == 0 })
}

// rank puts what is done with one resource in one place in order; 0: it is no operation
// of the resource's own.
func rank(kind cluster.ActionKind) int {
	switch kind {
	case cluster.ActionProbe, cluster.ActionCancel:
		return 1
	case cluster.ActionDemote:
		return 2
	case cluster.ActionMigrateTo:
		return 3
	case cluster.ActionStop:
		return 4
	case cluster.ActionStart, cluster.ActionMigrateFrom, cluster.ActionReload:
		return 5
	case cluster.ActionPromote:
		return 6
	case cluster.ActionMonitor:
		return 7
	}
	return 0
}

// sameStep returns the step that an operation in progress carries out, or nil. steps are those of its
// resource on its node. If the plan does something else there first, the operation has to be repeated.
func (e *Engine) sameStep(to cluster.Incarnation, op *event.Operation, steps []*step) *step {
	var same *step
	for _, s := range steps {
		isSameOperation := operation(s.Action) == op.Action && s.Interval == op.Interval && s.OpDigest == op.OpDigest
		m := e.state.Member(s.Node)
		if isSameOperation && s.state == waiting && m != nil && m.Incarnation == to {
			same = s
			break
		}
	}
	if same == nil {
		return nil
	}
	for _, s := range steps {
		if r := rank(s.Kind); r > 1 && r < rank(same.Kind) {
			return nil
		}
	}
	return same
}

// announced completes the pre-notifications of operations that are all in progress, because the running
// instances have had them. An instance that starts only after a promotion has begun has not. It starts
// as if there were no primary, and waits to be notified of one.
func (w *walk) announced(begun, fresh map[place]bool) {
	if len(begun) == 0 {
		return
	}
	for i := range w.steps {
		if s := &w.steps[i]; s.state == waiting && !s.mere() {
			delete(begun, place{string(s.Kind), s.Resource})
			if s.Kind == cluster.ActionStart {
				fresh[place{s.Node, s.Resource}] = true
			}
		}
	}
	for i := range w.steps {
		s := &w.steps[i]
		if s.Detail == "pre-promote" && fresh[place{s.Node, s.Resource}] {
			continue
		}
		if about, before := strings.CutPrefix(s.Detail, "pre-"); before && s.Kind == cluster.ActionNotify && begun[place{about, s.Resource}] {
			w.complete(s)
		}
	}
}

// engaged tells whether something else that may change a step's resource is under way
// there: its result makes another plan.
func (e *Engine) engaged(s *step) bool {
	if s.Kind == cluster.ActionNotify {
		return false
	}
	if e.awaitsUnnamed(e.at(s.Node, s.Instance)) {
		return true
	}
	if s.Kind == cluster.ActionProbe && e.state.Member(s.Node).Awaits(s.Name) && e.migrationInFlight(s.Name) {
		return true // it would find a guest that has half arrived
	}
	for _, o := range e.orders {
		if o.action == 0 && o.to.Node == s.Node && o.sent.Operation.Name == s.Name && o.changes() {
			return true
		}
	}
	return false
}

// awaitsUnnamed tells whether a node has reported a start or promotion in progress there that no
// leader has ordered, as it starts a stateless instance without quorum.
func (e *Engine) awaitsUnnamed(at place) bool {
	return e.busy[at] == "start" || e.busy[at] == "promote"
}
