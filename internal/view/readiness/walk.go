package readiness

import (
	"cmp"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/report"
)

const (
	// orderTime is about what an order and its result take on their ways, with their commits.
	orderTime = 3 * time.Millisecond
	// agentTime is taken for an operation that has never run, unless its agent declares a time.
	agentTime = time.Second
	// smallGuess is how much of an estimate may be guessed without marking it so.
	smallGuess = 20 * time.Millisecond
)

// moment is a time in a recovery, with how much of it was guessed.
type moment struct{ after, guessed time.Duration }

func latest(a, b moment) moment {
	if b.after > a.after {
		return b
	}
	return a
}

// step is a change of how far a primitive is up.
type step struct {
	when     moment
	at       Place
	presence cluster.Presence
}

// walk carries the plan out in thought, each action as early as it may begin, and tells whether
// that changed any service. What waits for a fencing that does not end is struck from the plan.
func (r *recovery) walk() (acted bool) {
	actions, began := r.plan.Actions, r.clock
	ends, struck := make([]moment, len(actions)), make([]bool, len(actions))
	busy := map[string][]moment{} // ends of the operations on each node, in the order of their beginnings
	var steps []step
	for _, i := range r.plan.InOrder() {
		a, begin := &actions[i], began
		for _, id := range a.After {
			begin, struck[i] = latest(begin, ends[id-1]), struck[i] || struck[id-1]
		}
		takes, possible := r.duration(a)
		if struck[i] = struck[i] || !possible; struck[i] {
			a.Internal = true
			continue
		}
		queued := takes.after > 0 && !r.apart
		if n := len(busy[a.Node]) - max(1, r.m.agreed.NodeActionLimit); queued && n >= 0 {
			begin = latest(begin, busy[a.Node][n])
		}
		ends[i] = moment{begin.after + takes.after, begin.guessed + takes.guessed}
		if r.clock = latest(r.clock, ends[i]); queued {
			busy[a.Node] = append(busy[a.Node], ends[i])
		}
		steps = append(steps, r.stepsOf(a, begin, ends[i])...)
	}
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.when.after, b.when.after) })
	for _, s := range steps {
		r.set(s.at, s.presence, s.when)
	}
	return len(steps) > 0
}

// stepsOf returns what an action changes: a service is gone when its stop begins, and back when its start has ended.
func (r *recovery) stepsOf(a *cluster.Action, begin, end moment) (steps []step) {
	if a.Internal || a.Implied {
		return nil
	}
	switch at := (Place{a.Resource, a.Node}); a.Kind {
	case cluster.ActionStop:
		return []step{{begin, at, cluster.Absent}}
	case cluster.ActionDemote:
		return []step{{begin, at, cluster.Present}}
	case cluster.ActionStart, cluster.ActionMigrateFrom:
		if !r.m.fitness.CanStart(a.Resource, a.Node) && !r.m.Redefined[a.Resource] {
			return nil
		}
		return []step{{end, at, cluster.Present}}
	case cluster.ActionPromote:
		return []step{{end, at, cluster.Primary}}
	case cluster.ActionFence:
		for at := range r.up {
			if at.Node == a.Node && a.Detail != string(cluster.FenceOn) {
				steps = append(steps, step{begin, at, cluster.Absent})
			}
		}
	}
	return steps
}

// duration returns how long an action takes, and whether it ever ends.
func (r *recovery) duration(a *cluster.Action) (takes moment, possible bool) {
	switch {
	case a.Internal, a.Implied:
	case a.Kind == cluster.ActionFence && a.Detail == string(cluster.FenceOn):
		return moment{agentTime, agentTime}, true
	case a.Kind == cluster.ActionFence:
		if r.m.State.Member(a.Node) == nil || slices.ContainsFunc(r.lost, func(l loss) bool { return l.node == a.Node }) {
			return takes, false
		}
		r.fences = r.fences || slices.Contains(r.survivors, a.Node)
		others := without(r.survivors, a.Node)
		p := r.m.fencePath(a.Node, others, nil, false)
		if p.Watchdog && slices.Contains(r.survivors, a.Node) {
			p.Why = r.m.cannotReset(a.Node, others)
			p.Works = p.Why == ""
		}
		if takes.after = p.Takes; p.Basis == report.Guessed {
			takes.guessed = p.Takes
		}
		if !p.Works {
			r.stuck = a.Node + " has to be fenced first, and cannot be: " + p.Why
		}
		return takes, p.Works
	case slices.Contains(timed, a.Kind):
		takes = r.m.operationTime(a)
		// A rehearsal has measured the crash recovery, which an earlier start may have lacked.
		if took, isKnown := r.m.rehearsedStart(a.Resource, a.Node); isKnown && a.Kind == cluster.ActionStart && len(r.lost) > 0 {
			takes = moment{after: max(took, takes.after-takes.guessed)}
		}
		takes.after += orderTime
	}
	return takes, true
}

// timed are the actions that a service waits for.
var timed = []cluster.ActionKind{
	cluster.ActionStart, cluster.ActionStop, cluster.ActionPromote, cluster.ActionDemote,
	cluster.ActionMigrateTo, cluster.ActionMigrateFrom, cluster.ActionNotify,
}

// operationTime is how long an operation took when it last succeeded, or else a guess.
func (m *Model) operationTime(a *cluster.Action) moment {
	if took, ok := m.measured(a.Resource, a.Kind); ok {
		return moment{after: took}
	}
	guess, ok := m.measured(a.Resource, cluster.ActionStart)
	if takes := builtin.CapabilitiesOf(a.Agent).Takes; takes > 0 {
		guess = takes
	} else if !ok {
		guess = agentTime
	}
	return moment{guess, guess}
}

// measured looks in the facts, and for what is older than those in the nodes' histories.
func (m *Model) measured(id string, kind cluster.ActionKind) (time.Duration, bool) {
	if took, ok := m.State.Facts.Service(m.agreed.ServiceOf(id)).Took[id+" "+string(kind)]; ok {
		return took, true
	}
	for i := range m.State.Members {
		for _, e := range cmp.Or(m.State.Members[i].HistoryOf(id), &cluster.ResourceHistory{}).Operations {
			if e.Operation == string(kind) && !e.Failed() && !m.State.MayHaveAwaitedChecks(id, &e) {
				return e.Took(), true
			}
		}
	}
	return 0, false
}
