// Package process is the built-in agent ha:process: a command in the foreground,
// watched by the kernel's own notice of its end.
//
// The process outlives the daemon. What is on file in the run directory before
// the command begins (see package spawn) lets the next daemon find it: the same
// process, never a second one.
package process

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/records"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
	"linuxha/internal/host/spawn"
)

// Options configure the agent.
type Options struct {
	Run     string // directory of records and logs
	Boot    string // this boot's id
	Notices func(event.ResourceNotice)
	Exited  func(name, how string) // see plugin.Host; may be nil
	Log     *slog.Logger
}

// Agent runs the operations of ha:process.
type Agent struct {
	o       Options
	records *records.Store[record] // by resource
	runs    sync.Map               // of run, by resource

	bounding sync.Once // starts boundLogs
	closing  chan struct{}

	mu       sync.Mutex
	services map[string]*service // by resource
	groups   spawn.Group         // below which each service gets a control group; "": none may be made
}

// service is what is known of one resource.
type service struct {
	busy sync.Mutex // one operation at a time

	// The rest is guarded by Agent.mu.
	process  *spawn.Process // nil: none is known to run
	notify   *notifySocket  // hears the process; nil: it tells nothing
	latest   *spawn.Process // the same, but it stays after its end
	log      string         // its bounded log, or ""
	stopping bool           // its end is wanted
	last     event.Result   // how the last process ended, see endOf
}

// record is on file while a process is, or may be, running.
type record struct {
	Process spawn.ID `json:"process"`
	Log     string   `json:"log,omitempty"`    // the bounded log, "" if the user named one
	Notify  string   `json:"notify,omitempty"` // the socket that the service tells how it does

	Ready    bool `json:"ready,omitempty"`     // it has been; older versions did not record that
	NotifyFD int  `json:"notify_fd,omitempty"` // Notify, kept open across a reload because READY=1 is yet to come
}

// Open returns the agent of a daemon.
func Open(host plugin.Host) (plugin.Agent, error) {
	return New(Options{Run: filepath.Join(host.Run, "process"), Boot: host.Boot, Notices: host.MonitorNow, Exited: host.Exited, Log: host.Log})
}

// New returns the agent. Records of other boots are dropped.
func New(o Options) (*Agent, error) {
	a := &Agent{o: o, closing: make(chan struct{}), services: make(map[string]*service), groups: spawn.GroupParent()}
	var err error
	a.records, err = records.Open(o.Run, func(rec *record) error {
		if rec.Process.PID <= 1 || rec.Process.Boot != o.Boot {
			return fmt.Errorf("process %d of boot %s", rec.Process.PID, rec.Process.Boot)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	a.groups.Tidy()
	for _, resource := range a.records.Names() {
		a.inherit(resource)
	}
	return a, nil
}

// Adopt makes a process that was found the one of a resource that has no record.
func (a *Agent) Adopt(l spawn.Left) (bool, error) {
	if _, known := a.records.Get(l.Service); known {
		return true, nil
	}
	return true, a.records.Put(l.Service, record{Process: l.ID})
}

// Repair writes records anew that have vanished, and says how many.
func (a *Agent) Repair() (int, error) { return a.records.Repair() }

// Close ends watching; processes go on.
func (a *Agent) Close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.isClosed() {
		close(a.closing)
	}
	for _, s := range a.services {
		if s.process != nil {
			s.process.Forget()
		}
		s.notify.end()
	}
}

func (a *Agent) isClosed() bool {
	select {
	case <-a.closing:
		return true
	default:
		return false
	}
}

// Run performs one operation. Of its Result, the identity and times are the caller's.
func (a *Agent) Run(ctx context.Context, op event.Operation) event.Result {
	c, err := parseConfig(op.Params)
	if op.Action == "monitor" && op.Interval == 0 && len(op.Params) == 0 {
		err = nil // what was found by its process has no parameters, and a probe needs none
	}
	if op.Action == "stop" { // it must work whatever the parameters have become
		return a.stop(ctx, op, c)
	}
	if err != nil {
		return event.Result{Code: cluster.CodeNotConfigured, Reason: err.Error()}
	}
	switch op.Action {
	case "start":
		return a.start(ctx, op, c)
	case "monitor":
		return a.monitor(ctx, op, c)
	case "validate-all", "reload", "reload-agent":
		return event.Result{}
	}
	return event.Result{Code: cluster.CodeUnimplemented, Reason: fmt.Sprintf("%s has no action %s", op.Agent, op.Action)}
}

func failed(err error) event.Result {
	return event.Result{Code: cluster.CodeError, Status: cluster.StatusError, Reason: err.Error()}
}

// service returns what is known of a resource, locked for an operation.
func (a *Agent) service(resource string) *service {
	a.mu.Lock()
	s := a.services[resource]
	if s == nil {
		s = &service{}
		a.services[resource] = s
	}
	a.mu.Unlock()
	s.busy.Lock()
	return s
}

// running returns the resource's process, or nil. One that a previous daemon
// started is found by its record, and watched from then on.
func (a *Agent) running(resource string, s *service) (*spawn.Process, error) {
	a.mu.Lock()
	p := s.process
	a.mu.Unlock()
	if p != nil {
		if p.Alive() {
			return p, nil
		}
		return nil, nil
	}
	rec, known := a.records.Get(resource)
	if !known {
		return nil, nil
	}
	p, err := spawn.Find(rec.Process, a.o.Boot)
	if p == nil || err != nil {
		rec.Process.Collect()
		return nil, err
	}
	var notify *notifySocket
	if rec.Notify != "" {
		if notify, err = listenNotify(rec.Notify); err != nil {
			a.o.Log.Debug("a service cannot tell how it does any more", "resource", resource, "error", err)
		}
	}
	a.supervise(resource, s, p, rec.Log, notify)
	return p, nil
}

// Latest returns the last process of a resource that this daemon has watched, or nil. It may have ended.
func (a *Agent) Latest(resource string) *spawn.Process {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s := a.services[resource]; s != nil {
		return s.latest
	}
	return nil
}

// supervise tells of the process's end, keeps its log within bounds, and hears it until
// then.
func (a *Agent) supervise(resource string, s *service, p *spawn.Process, log string, notify *notifySocket) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.isClosed() {
		p.Forget()
		notify.end()
		return
	}
	s.process, s.latest, s.notify, s.stopping = p, p, notify, false
	s.log = log
	a.bounding.Do(func() { go a.boundLogs() })
	go func() {
		defer notify.end()
		select {
		case <-p.Done():
			a.ended(resource, s, p, log)
		case <-a.closing:
		}
	}()
}

// boundLogs keeps the logs of all running processes within bounds, until the agent is closed.
func (a *Agent) boundLogs() {
	for {
		select {
		case <-a.closing:
			return
		case <-cadence.Next(time.Second):
		}
		var logs []string
		a.mu.Lock()
		for _, s := range a.services {
			if s.process != nil {
				logs = append(logs, s.log)
			}
		}
		a.mu.Unlock()
		for _, log := range logs {
			boundLog(log)
		}
	}
}

// endOf returns how a process has ended and, if it failed, its last output, which may give the cause.
func endOf(p *spawn.Process, log string) event.Result {
	end := event.Result{Reason: fmt.Sprintf("process %d %v", p.PID, p.Exit()), ExitCode: exitCode(p)}
	if p.Exit().Code != 0 && log != "" {
		end.Output = tail(log)
	}
	return end
}

// exitCode returns 0 unless the process has exited by itself.
func exitCode(p *spawn.Process) int {
	if p.Alive() || !p.Exit().Known || p.Exit().Signal != 0 {
		return 0
	}
	return p.Exit().Code
}

func (a *Agent) ended(resource string, s *service, p *spawn.Process, log string) {
	end := endOf(p, log)
	a.mu.Lock()
	news := s.process == p && !s.stopping && !a.isClosed()
	if s.process == p {
		s.process, s.last = nil, end
	}
	a.mu.Unlock()
	if news {
		if a.o.Exited != nil {
			a.o.Exited(resource, p.Exit().String())
		}
		a.o.Notices(event.ResourceNotice{Name: resource, Reason: end.Reason})
	}
}

func (a *Agent) monitor(ctx context.Context, op event.Operation, c config) event.Result {
	s := a.service(op.Name)
	defer s.busy.Unlock()
	p, err := a.running(op.Name, s)
	if err != nil {
		return failed(err)
	}
	if p == nil {
		// No stop follows a probe that finds nothing, so another node could start a second copy.
		rec, known := a.records.Get(op.Name)
		if known && op.Interval == 0 && rec.Process.Rest() > 0 {
			return event.Result{Code: cluster.CodeError, Reason: "its main process has ended, but others still run"}
		}
		a.mu.Lock()
		dead, end := s.process, s.last
		a.mu.Unlock()
		if dead != nil { // its supervisor has not recorded the end yet
			end = endOf(dead, rec.Log)
		}
		end.Code = cluster.CodeNotRunning
		return end
	}
	if op.Interval == 0 {
		return event.Result{} // a probe asks what is there, not how it does
	}
	if err := c.check(ctx); err != nil {
		if ctx.Err() != nil {
			return failed(err)
		}
		return event.Result{Code: cluster.CodeError, Reason: err.Error()}
	}
	return event.Result{}
}
