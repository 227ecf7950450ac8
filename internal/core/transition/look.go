package transition

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// looks are the steps that are no operation on a node. The engine asks the core for them, and they are
// complete when the state shows it.
type looks struct {
	steps     []int                 // requested, and not complete yet
	requested map[int]time.Duration // by action id, when it was last asked for
	index     uint64                // of the State that was last looked at
	again     time.Duration         // when to look though the State is the same
	nextFence uint64                // a fencing from this one on was begun after the plan
	unfencing map[string]uint64     // by node: the unfencing that was open then
}

func newLooks(s *cluster.State) looks {
	l := looks{requested: map[int]time.Duration{}, nextFence: max(s.NextFence, 1), unfencing: map[string]uint64{}}
	for i := range s.Fencings {
		f := &s.Fencings[i]
		isOpenUnfencing := f.Open() && f.Action == cluster.FenceOn && f.Device == ""
		if m := s.Member(f.Target.Node); isOpenUnfencing && m != nil && m.Incarnation.Same(f.Target) {
			l.unfencing[m.Name] = f.ID
		}
	}
	return l
}

func (s *step) looksAtState() bool {
	switch s.Kind {
	case cluster.ActionFence, cluster.ActionCleanup, cluster.ActionClearFailcount, cluster.ActionForget:
		return true
	}
	return false
}

// lookAgain checks the requested steps, if their state can have changed.
func (e *Engine) lookAgain(now event.Time) {
	w := e.walk
	l := &w.looked
	if len(l.steps) == 0 {
		return
	}
	if l.index == e.state.Index && now.Mono < l.again {
		w.again(l.again)
		return
	}
	l.index, l.again = e.state.Index, now.Mono+proposeWait
	for _, i := range l.steps {
		e.look(now, &w.steps[i])
	}
	l.steps = slices.DeleteFunc(l.steps, func(i int) bool { return w.steps[i].state != ordered })
}

// look sees whether a fencing or forgetting has happened, and asks for it if need be.
func (e *Engine) look(now event.Time, s *step) {
	w := e.walk
	onlyFailures := s.Kind == cluster.ActionClearFailcount
	switch {
	case s.Kind == cluster.ActionFence && e.fenced(s), s.Kind != cluster.ActionFence && e.forgotten(s, onlyFailures):
		w.complete(s)
	case !w.ask(now, s):
	case s.Kind != cluster.ActionFence:
		w.forgot = true
		e.propose(cluster.Command{Forget: &cluster.HistoryForget{Node: s.Node, Resource: s.Name, Failcount: onlyFailures}})
	case e.state.OpenFencing(s.Node) == nil:
		e.out.Fence = append(e.out.Fence, Fence{Node: s.Node, Action: cluster.FencingAction(s.Detail), Reason: s.Reason})
	}
}

// ask tells whether it is time to ask for a step, once more or for the first time.
func (w *walk) ask(now event.Time, s *step) bool {
	if w.aborted != "" {
		return false
	}
	last, asked := w.looked.requested[s.ID]
	due := !asked || now.Mono >= last+proposeWait
	if due {
		w.looked.requested[s.ID] = now.Mono
		last = now.Mono
	}
	w.again(last + proposeWait)
	return due
}

func (e *Engine) fenced(s *step) bool {
	m := e.state.Member(s.Node)
	if s.Detail != "on" {
		return m == nil || m.Off() || m.State == cluster.NodeJoining
	}
	l := &e.walk.looked
	return slices.ContainsFunc(e.state.Fencings, func(f cluster.Fencing) bool {
		hasUnfenced := f.Target.Node == s.Node && f.Action == cluster.FenceOn && f.Result == cluster.FencingOK
		endedAfterPlan := f.ID >= l.nextFence || f.ID == l.unfencing[s.Node]
		return hasUnfenced && endedAfterPlan
	})
}

func (e *Engine) forgotten(s *step, onlyFailures bool) bool {
	m := e.state.Member(s.Node)
	if m == nil {
		return true
	}
	for c := range m.FailCounts() {
		if c.Instance == s.Name || cluster.ConfiguredID(c.Instance) == s.Name {
			return false
		}
	}
	h := m.HistoryOf(s.Name)
	if h != nil && onlyFailures { // a failed probe does not count, and keeps its resource away all the same
		return !slices.ContainsFunc(h.Operations, func(e cluster.HistoryEntry) bool { return e.Failed() })
	}
	return h == nil
}
