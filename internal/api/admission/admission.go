// Package admission bounds the work that a stream of requests can cause: how many run at once, how
// much CPU time they get, and how much memory they hold.
package admission

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Limits are those of one lane.
type Limits struct {
	Slots  int           // requests that run at once
	Wait   time.Duration // for a slot, before a request is refused
	Memory int           // bytes; while other requests hold more, no further ones can be reserved
	CPU    float64       // sustained share of one core; 0: unlimited
}

const (
	// burst is for how long a lane saves up CPU time that it does not use.
	burst = 10 * time.Second
	// These estimate the CPU time that HTTP and TLS take outside a slot.
	answerCost = 200 * time.Microsecond
	byteCost   = 5 * time.Nanosecond
)

// ErrBusy refuses a request that would exceed a limit.
var ErrBusy = errors.New("too many requests")

// A Lane admits requests in the order of their arrival. Lanes do not affect each other.
type Lane struct {
	limits  Limits
	slots   chan struct{}
	cpuTime func() time.Duration // of the calling thread

	mu     sync.Mutex
	memory int
	paid   time.Time // when the CPU time used so far will be within the share
}

// NewLane returns an empty lane.
func NewLane(limits Limits) *Lane {
	return &Lane{limits: limits, slots: make(chan struct{}, limits.Slots), cpuTime: threadTime}
}

func threadTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) // every Linux has this clock
	return time.Duration(t.Nano())
}

// charge accounts for CPU time, and returns how long the lane has to rest.
func (l *Lane) charge(used time.Duration) time.Duration {
	if l.limits.CPU == 0 {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if oldest := time.Now().Add(-burst); l.paid.Before(oldest) {
		l.paid = oldest
	}
	l.paid = l.paid.Add(time.Duration(float64(used) / l.limits.CPU))
	return time.Until(l.paid)
}

func (l *Lane) hold(bytes int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.memory += bytes
}

// A Pass is one request's use of a lane. Only one goroutine may use it.
type Pass struct {
	lane    *Lane
	memory  int
	running bool
	began   time.Duration // the thread's CPU time when the slot was taken
}

// Pass returns one that holds nothing yet. The caller must close it.
func (l *Lane) Pass() *Pass { return &Pass{lane: l} }

// Reserve holds memory until Close. A request that is alone gets any amount.
func (p *Pass) Reserve(bytes int) error {
	l := p.lane
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.memory-p.memory >= l.limits.Memory {
		return ErrBusy
	}
	l.memory, p.memory = l.memory+bytes, p.memory+bytes
	return nil
}

// Start takes a slot, unless none becomes free within the lane's wait.
func (p *Pass) Start(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, p.lane.limits.Wait, ErrBusy)
	defer cancel()
	return p.Resume(ctx)
}

// Resume takes a slot however long that takes, for an answer that has already begun.
func (p *Pass) Resume(ctx context.Context) error {
	select {
	case p.lane.slots <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	// CPU time is known only per thread. Elapsed time would count waiting for other nodes.
	runtime.LockOSThread()
	p.running, p.began = true, p.lane.cpuTime()
	return nil
}

// Pause gives up the slot, if the pass has one. In a lane that is over its share of the CPU,
// the slot stays unused for a while.
func (p *Pass) Pause() {
	if !p.running {
		return
	}
	used := p.lane.cpuTime() - p.began
	runtime.UnlockOSThread()
	p.running = false
	free := func() { <-p.lane.slots }
	if rest := p.lane.charge(used); rest > 0 {
		time.AfterFunc(rest, free)
	} else {
		free()
	}
}

// Send calls write, which sends an answer of the given size, without a slot: a client that
// reads slowly holds only memory.
func (p *Pass) Send(bytes int, write func() error) error {
	p.lane.charge(answerCost + time.Duration(bytes)*byteCost)
	p.lane.hold(bytes)
	defer p.lane.hold(-bytes)
	p.Pause()
	return write()
}

// Close gives back everything.
func (p *Pass) Close() {
	p.Pause()
	p.lane.hold(-p.memory)
	p.memory = 0
}
