package claimer

import (
	"context"
	"time"

	"linuxha/internal/policy/claim"
)

// permitPoll is how often a holder that may not act asks again.
const permitPoll = 250 * time.Millisecond

// worker drives the schedule of one virtual IP. The set's mutex guards its fields.
type worker struct {
	claim.Schedule
	set *Set
	id  string

	permitted      func() bool // nil until this daemon has found that it holds the address
	end, interrupt context.CancelFunc
	changed        chan struct{} // closed and replaced at each change
	saved          claim.Memory
	logged         map[claim.Command]claim.Result
}

func (s *Set) startWorker(id string, c claim.Config) *worker {
	r, _ := s.records.Get(id)
	ctx, end := context.WithCancel(context.Background())
	w := &worker{Schedule: claim.Schedule{Config: c, Memory: r.Memory}, set: s, id: id, end: end, interrupt: func() {},
		changed: make(chan struct{}), logged: map[claim.Command]claim.Result{}}
	w.publish()
	s.running.Go(func() {
		for ctx.Err() == nil {
			w.step(ctx)
		}
	})
	return w
}

func (w *worker) publish() {
	close(w.changed)
	w.changed = make(chan struct{})
	if w.Memory != w.saved {
		w.saved = w.Memory
		w.set.save(w.id, w.Memory)
	}
}

// step runs the command that is due, or waits.
func (w *worker) step(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w.set.mu.Lock()
	now := time.Now()
	command, at := w.Next(now)
	config, permitted, changed := w.Config, w.permitted, w.changed
	w.interrupt, config.Timeout = cancel, w.Timeout(command)
	w.set.mu.Unlock()

	var due <-chan time.Time
	switch {
	case command == "":
	case at.After(now):
		due = time.After(at.Sub(now))
	case command == claim.Claim && (permitted == nil || !permitted()):
		due = time.After(permitPoll)
	default:
		w.run(ctx, config, command)
		return
	}
	select {
	case <-due:
	case <-changed:
	case <-ctx.Done():
	}
}

func (w *worker) run(ctx context.Context, c claim.Config, command claim.Command) {
	began := time.Now()
	result, output := execute(ctx, c, command, w.set.o.Node, w.id)
	w.set.mu.Lock()
	defer w.set.mu.Unlock()
	if ctx.Err() != nil {
		return
	}
	switch log := w.set.o.Log.With("resource", w.id); {
	case result.Error != "" && result != w.logged[command]:
		log.Warn("a command of a virtual IP failed", "command", command, "error", result.Error, "output", output)
	case result.Elsewhere && w.Delivered:
		log.Warn("verify finds the virtual IP elsewhere")
	case result.Error == "" && command == claim.Claim:
		log.Info("claimed the virtual IP", "took", time.Since(began))
	}
	w.logged[command] = result
	w.Done(command, began, time.Now(), result)
	w.publish()
}
