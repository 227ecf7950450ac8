package ip

import (
	"errors"
	"syscall"
	"time"
)

// droppedPause is the wait before a first announcement that this host dropped is sent again.
const droppedPause = 100 * time.Millisecond

// pauses are those between the first announcement and the next ones: switches and
// neighbours may lose one while a failure keeps them busy.
var pauses = []time.Duration{
	10 * time.Millisecond, 20 * time.Millisecond, 50 * time.Millisecond, 100 * time.Millisecond,
	300 * time.Millisecond, 500 * time.Millisecond, time.Second, 2 * time.Second,
}

// announceOverdue is how long the first announcement may wait without a warning.
const announceOverdue = 5 * time.Second

// pauseBefore returns how long to wait before the announcement with this number; 0:
// there is none.
func (c *config) pauseBefore(round int) time.Duration {
	if round <= len(pauses) {
		return pauses[round-1]
	}
	return c.interval
}

// tell begins to announce the address of h, in place of what went on before. The first
// announcement leaves before it returns, if the limit allows. The caller holds the mutex.
func (a *Agent) tell(h *holding) {
	wait := a.send(h.resource, &h.place, &h.config, 0)
	if wait > 0 {
		a.goOn(h, 0, wait)
		return
	}
	a.goOn(h, 1, h.config.pauseBefore(1))
}

// AnnounceAgain implements plugin.Announcer. VRRP speakers settle their conflicts themselves.
func (a *Agent) AnnounceAgain() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, h := range a.held {
		if !h.config.vrrp && !h.untold && h.broken == "" && h.place.hasNeighbours() {
			a.goOn(h, 1, h.config.pauseBefore(1))
		}
	}
}

// goOn announces from the given round on. The caller holds the mutex.
func (a *Agent) goOn(h *holding, round int, wait time.Duration) {
	close(h.stop)
	h.stop, h.untold = make(chan struct{}), round == 0
	if wait > 0 {
		go a.repeat(h, round, wait, h.stop)
	}
}

// repeat announces until stop is closed, each time with what the link is by then.
func (a *Agent) repeat(h *holding, round int, wait time.Duration, stop <-chan struct{}) {
	overdue := time.After(announceOverdue)
	for timer := time.NewTimer(wait); ; timer.Reset(wait) {
		select {
		case <-stop:
			timer.Stop()
			return
		case <-timer.C:
		}
		if round, wait = a.sendUnlessStopped(h, round, stop); wait == 0 {
			return
		}
		select {
		case <-overdue:
			if round == 0 {
				a.o.Log.Warn("an address is not announced yet: arp_rate is too low, or the host drops the packets", "resource", h.resource)
			}
		default:
		}
	}
}

// sendUnlessStopped returns the next round and the wait before it; 0: there is none. It holds the
// mutex while it sends: a frame that left after the release of the address would draw the
// neighbours away from the new holder.
func (a *Agent) sendUnlessStopped(h *holding, round int, stop <-chan struct{}) (int, time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	select {
	case <-stop:
		return round, 0
	default:
	}
	if wait := a.send(h.resource, &h.place, &h.config, round); wait > 0 {
		return round, wait
	}
	h.untold = false
	return round + 1, a.pauseBefore(h, round+1)
}

// send sends the announcement of a round, or returns how long to wait before another try.
func (a *Agent) send(resource string, p *place, c *config, round int) time.Duration {
	now := time.Now()
	if c.addr.Is4() {
		rate := c.rate
		if round > 0 {
			rate = forRepeats(rate)
		}
		if wait := a.limit.take(now, rate); wait > 0 {
			return wait
		}
	}
	err := announce(p, c.addr, round)
	dropped := c.vrrp && errors.Is(err, syscall.ENOBUFS) // by a closed gate, or a full queue
	if dropped && c.addr.Is4() {
		a.limit.refund(now)
	}
	switch {
	case dropped && round == 0: // as a repeat it would wait behind those of all other addresses
		a.o.Log.Debug("an announcement was dropped and will be sent again", "resource", resource)
		return droppedPause
	case err != nil && round > 0: // as without the link: the watch tells of that
		a.o.Log.Debug("an address was not announced", "resource", resource, "error", err)
	case err != nil:
		a.o.Log.Warn("an address was not announced", "resource", resource, "error", err)
	case round == 0 && !c.vrrp:
		a.o.Announced(Announcement{Resource: resource, Address: c.addr, At: time.Now()})
	}
	return 0
}
