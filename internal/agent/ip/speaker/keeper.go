package speaker

import (
	"sync/atomic"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/vrrp"
)

const (
	// retryPause is the wait after the kernel has refused a request.
	retryPause = 5 * time.Second
	// startGrace is how long a new speaker reports no fault, since its service may be starting too.
	startGrace = 5 * time.Second
)

// keeper does a speaker's slow work, in a goroutine of its own: it looks at the interfaces, adds
// and removes the addresses, and reports changes of state.
type keeper struct {
	s        *speaker
	notifier *notifier

	work        chan struct{}
	stale       atomic.Bool // interfaces, addresses or members have changed
	halt, ended chan struct{}

	present   bool              // the addresses may be on their interfaces
	reported  event.AddressHeld // without the resource
	announced int
	isolated  bool
	notified  vrrp.State
	failure   error            // of the last attempt to add the addresses
	retry     <-chan time.Time // ends the failure, and repeats the survey
	starting  <-chan time.Time // nil after startGrace

	routesDue    <-chan time.Time // a holder restores its routes
	refusedSince time.Time        // the kernel has refused a route since then, in this tenure
}

func (k *keeper) wake() {
	select {
	case k.work <- struct{}{}:
	default:
	}
}

func (k *keeper) refresh() {
	k.stale.Store(true)
	k.wake()
}

func (k *keeper) run() {
	defer close(k.ended)
	for {
		select {
		case <-k.halt:
			return
		case <-k.retry:
			k.failure = nil
			k.stale.Store(true)
		case <-k.starting:
			k.starting = nil
		case <-k.routesDue:
		case <-k.work:
		}
		changed := k.stale.Swap(false)
		if changed {
			k.survey()
		}
		k.follow(changed)
	}
}

// stop returns when the goroutine has ended. The caller may then use the keeper.
func (k *keeper) stop() {
	close(k.halt)
	<-k.ended
}

// snapshot is what a keeper needs of the fields that the election's mutex guards.
type snapshot struct {
	outcome
	config    Config
	addresses Addresses
	priority  uint8
}

func (k *keeper) read() snapshot {
	k.s.election.mu.Lock()
	defer k.s.election.mu.Unlock()
	return snapshot{k.s.outcome, k.s.config, k.s.addresses, k.s.router.Priority}
}

// survey finds the speaker's route. After a problem the old one still carries the resignation.
func (k *keeper) survey() {
	s, now := k.s, k.read()
	r, err := now.config.findRoute(now.addresses, s.host.Node, plugin.Members(s.host.Daemon))
	if err == nil {
		err = s.socket.join(now.config.multicast, r.link)
	}
	if err != nil { // a lack of memory or file descriptors ends without a change of the network
		k.retry = time.After(retryPause)
	}
	s.election.update(func() {
		if s.problem = err; err == nil {
			s.route, s.problem = r, k.failure
		}
	})
}

// follow makes the addresses agree with the election. After a change of the network it also
// restores addresses that another program has removed.
func (k *keeper) follow(changed bool) {
	want := k.read()
	if want.isolated && !k.isolated {
		want.addresses.InterruptClaim()
	}
	k.isolated = want.isolated
	switch {
	case want.Holds && (!k.reported.Holds || changed):
		if !k.present {
			k.announced = want.announcements // adding announces
		}
		if k.failure = k.add(); k.failure != nil {
			k.retry = time.After(retryPause)
			k.s.log.Error("cannot add the virtual IP", "error", k.failure)
			k.survey()
			return
		}
	case !want.Holds && want.state == vrrp.Master && (k.s.gate != nil || want.config.addressless):
		// It claims again after a stall, and the gate hides the addresses meanwhile.
	case !want.Holds && k.present:
		if err := k.remove(); err != nil {
			k.retry = time.After(retryPause)
			k.s.log.Error("cannot remove the virtual IP", "error", err)
		}
	}
	if want.Holds {
		k.keepRoutes(want.addresses)
	} else {
		k.refusedSince = time.Time{}
	}
	if want.Holds && want.announcements != k.announced {
		k.announced = want.announcements
		want.addresses.Announce()
	}
	k.report(want.AddressHeld)
	if want.state != vrrp.Master || want.Holds {
		k.notify(want.state)
	}
}

func (k *keeper) guard(present bool) {
	k.present = present
	k.s.election.mu.Lock()
	defer k.s.election.mu.Unlock()
	k.s.guarded = present
	k.s.setGate()
}

func (k *keeper) add() error {
	k.guard(true)
	return k.read().addresses.Add()
}

func (k *keeper) remove() error {
	k.guard(true)
	err := k.read().addresses.Remove()
	k.guard(err != nil)
	return err
}

func (k *keeper) report(now event.AddressHeld) {
	if now != k.reported {
		k.reported, now.Resource = now, k.read().config.Resource
		k.s.host.Notify(now)
	}
}

func (k *keeper) notify(state vrrp.State) {
	if state == k.notified || state == "" || state == vrrp.Fault && k.notified == "" && k.starting != nil {
		return
	}
	k.notified = state
	now := k.read()
	k.s.log.Info("VRRP state changed", "state", state)
	k.notifier.add(now.config.notify.at(state, now.priority))
}
