package suspicion

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/placement"
)

// PendingWork finds out whether a leader would act on a service that is down. Only a plan shows that:
// the service may depend on a stopped one, or have no node left. Either of two voters has to know,
// so it does not rely on the leader's plan.
type PendingWork struct {
	state   *cluster.State // of the last question
	request uint64         // whose answer is awaited
	recheck time.Duration  // when time alone may change the answer (Mono); 0: never
	waits   bool
}

// Waits returns the answer. It is false until the scheduler has answered.
func (w *PendingWork) Waits() bool { return w.waits }

// Ask returns a request with this id for the scheduler, or nil if the answer for s needs none.
func (w *PendingWork) Ask(now event.Time, s *cluster.State, self string, id uint64) *event.ScheduleRequest {
	if w.state == s && (w.recheck == 0 || now.Mono < w.recheck) {
		return nil
	}
	*w = PendingWork{state: s}
	if !slices.ContainsFunc(s.Agreed().Services(), w.isDown) {
		return nil
	}
	w.request = id
	return event.NewScheduleRequest(id, now.Wall, func() (*cluster.Config, *cluster.Status) {
		status := placement.Status(s, now.Wall)
		status.Quorate, status.Coordinator = true, self
		return placement.Config(s), status
	})
}

// Answered takes the scheduler's answer, and reports whether it was to the question of Ask.
func (w *PendingWork) Answered(now event.Time, e event.Scheduled) bool {
	if w.request == 0 || e.ID != w.request {
		return false
	}
	if w.request = 0; e.Plan == nil { // a leader would have none either
		return true
	}
	w.waits = slices.ContainsFunc(e.Plan.Actions, func(a cluster.Action) bool {
		return isWork(&a) && w.isDown(w.state.Agreed().ServiceOf(a.Resource))
	})
	if !w.waits && !e.Plan.Recheck.IsZero() {
		w.recheck = now.Mono + max(e.Plan.Recheck.Sub(now.Wall), time.Millisecond)
	}
	return true
}

func (w *PendingWork) isDown(v *cluster.Service) bool {
	return w.state.Facts.Service(v).Down() && !v.Stopped && !v.Stateless
}
