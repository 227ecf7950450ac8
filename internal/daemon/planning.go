package daemon

import (
	"context"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/panics"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
)

// scheduling runs the scheduler outside the loop, one run at a time. It belongs
// to the loop.
type scheduling struct {
	mu      sync.Mutex
	running bool
	next    *event.ScheduleRequest // only the newest one matters

	failure string // of the last run
	ended   time.Time
}

// failureLasts is well above the pause after which the core asks again. A former leader never does.
const failureLasts = 10 * time.Second

// recentFailure returns the error of the last run, or "".
func (s *scheduling) recentFailure() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.running && time.Since(s.ended) > failureLasts {
		return ""
	}
	return s.failure
}

// noteResult records how a run has ended, and reports whether that differs from the last one.
func (s *scheduling) noteResult(err error) (changed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	last := s.failure
	if s.failure, s.ended = "", time.Now(); err != nil {
		s.failure = err.Error()
	}
	return s.failure != last
}

func (s *scheduling) begin(l *coreRun, r *event.ScheduleRequest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.next = r
	if s.running {
		return
	}
	s.running = true
	l.working.Go(func() { s.run(l) })
}

func (s *scheduling) run(l *coreRun) {
	for {
		s.mu.Lock()
		r := s.next
		s.next = nil
		s.running = r != nil
		s.mu.Unlock()
		if r == nil {
			return
		}
		began := time.Now()
		plan, err := planFor(r)
		if s.noteResult(err) && err != nil {
			l.d.log.Error("planning failed", "error", err)
		}
		if took := time.Since(began); took > time.Second {
			l.d.log.Warn("planning was slow", "took", took)
		}
		l.post(event.Scheduled{ID: r.ID, Plan: plan, Err: err})
	}
}

func planFor(r *event.ScheduleRequest) (*cluster.Plan, error) {
	if r.Err != nil {
		return nil, r.Err
	}
	return scheduler.Schedule(r.Config, r.Status, r.Now.Local(), scheduler.Options{}) // rules read the clock on this wall
}

// Plan schedules the present state as if cfg were its configuration.
func (d *Daemon) Plan(ctx context.Context, cfg *cluster.Config) (*cluster.Plan, error) {
	state, local := d.State()
	return foresee(state.WithConfig(*cfg).AfterRollouts(&state.Config), local, time.Now())
}

// Foresee schedules a state that the cluster might come to have.
func (d *Daemon) Foresee(state *cluster.State) (*cluster.Plan, error) {
	_, local := d.State()
	return foresee(state, local, time.Now())
}

// foresee plans for people: what the cluster does in a state, and also what it does next
// where it begins by forgetting failures, as it does with those of another definition.
func foresee(state *cluster.State, local *event.Local, now time.Time) (*cluster.Plan, error) {
	schedule := func(state *cluster.State) (_ *cluster.Plan, err error) {
		defer panics.Recover(&err)
		status := placement.Status(state, now)
		if local != nil {
			status.Quorate, status.Coordinator = local.Quorate, local.Leader
		}
		return scheduler.Schedule(placement.Config(state), status, now, scheduler.Options{Reasons: true, Scores: true})
	}
	plan, err := schedule(state)
	if err != nil {
		return nil, err
	}
	var forget []cluster.Command
	for i := range plan.Actions {
		a := &plan.Actions[i]
		m := state.Member(a.Node)
		switch {
		case a.Kind == cluster.ActionFence:
			return plan, nil // that is done for those failures all the same
		case a.Implied, m == nil:
		case a.Kind == cluster.ActionClearFailcount, a.Kind == cluster.ActionCleanup && !m.MayRun(a.Name):
			forget = append(forget, cluster.Command{Forget: &cluster.HistoryForget{
				Node: a.Node, Resource: a.Name, Failcount: a.Kind == cluster.ActionClearFailcount,
			}})
		}
	}
	if len(forget) == 0 {
		return plan, nil
	}
	next, _ := state.Suppose(now, forget...)
	return schedule(next)
}
