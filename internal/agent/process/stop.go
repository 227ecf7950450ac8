package process

import (
	"context"
	"syscall"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
)

// stop returns when nothing of the service is left.
func (a *Agent) stop(ctx context.Context, op event.Operation, c config) event.Result {
	s := a.service(op.Name)
	defer s.busy.Unlock()
	p, err := a.running(op.Name, s)
	if err != nil {
		return failed(err)
	}
	rec, known := a.records.Get(op.Name)
	if !known {
		return event.Result{}
	}
	a.mu.Lock()
	s.stopping = true
	a.mu.Unlock()
	patience, cancel := context.WithTimeout(ctx, c.stopTimeout)
	defer cancel()
	if p != nil {
		if err := p.Signal(c.stopSignal); err != nil {
			return failed(err)
		}
		p.Signal(syscall.SIGCONT) // a suspended process would not act on it; it may have ended already
		select {
		case <-p.Done():
		case <-patience.Done():
		}
	}
	if err := endRest(patience, rec.Process, c.stopSignal); err != nil {
		return failed(err)
	}
	if p != nil {
		<-p.Done()
	}
	a.removeGroup(rec.Process.Group)
	a.mu.Lock()
	s.process, s.last = nil, event.Result{Output: s.last.Output}
	a.mu.Unlock()
	if err := a.records.Remove(op.Name); err != nil {
		return failed(err)
	}
	return event.Result{}
}

// endRest ends what is left of the process: children that survived their parent
// get the same chance to end by themselves.
func endRest(patience context.Context, id spawn.ID, sig syscall.Signal) error {
	asked := false
	for pause := time.Millisecond; patience.Err() == nil; pause = min(2*pause, 50*time.Millisecond) {
		if id.Rest() == 0 {
			return nil
		}
		if asked {
			time.Sleep(pause)
			continue
		}
		id.SignalAll(sig)
		asked = true
	}
	if context.Cause(patience) == plugin.ErrDaemonStops { // the next daemon goes on with the stop
		return plugin.ErrDaemonStops
	}
	return id.Kill()
}
