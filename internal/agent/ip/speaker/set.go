// Package speaker runs the VRRP speakers of ha:ip resources with takeover = "vrrp". It connects
// the election of package vrrp to sockets, the gate, the health of services and notify commands.
// Package ip adds, announces and removes the addresses.
package speaker

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/clock"
	"linuxha/internal/driver/gate"
	"linuxha/internal/policy/iproute"
	"linuxha/internal/policy/vrrp"
)

const (
	// notifyPatience is how long a stop or an exiting daemon waits for notify commands.
	notifyPatience = 5 * time.Second
	// settleTime is how long no virtual IP must have moved before all speakers are refreshed.
	settleTime = 2 * time.Second
)

// Addresses are those of one virtual router on this host.
type Addresses interface {
	// Locate returns the interface of the first address, or why one of them cannot be served.
	Locate() (string, error)
	// Others lists the host's addresses of one family, without virtual IPs.
	Others(like netip.Addr) ([]netlink.Addr, error)
	// Add adds and announces those that are missing.
	Add() error
	Announce()
	// Remove removes the routes too.
	Remove() error
	// Routes returns those that belong to the addresses, and KeepRoutes adds the missing ones.
	Routes() []iproute.Route
	KeepRoutes() error
	// CannotClaim reports, without blocking, whether the claim command keeps failing on this host.
	CannotClaim() bool
	// InterruptClaim kills that command if it is running. It is repeated once the speaker MayClaim.
	InterruptClaim()
}

// Set is the speakers of one daemon. Calls for the same resource must not overlap.
type Set struct {
	host    plugin.Host
	settled *time.Timer // calls Refresh

	mu       sync.Mutex
	speakers map[string]*speaker  // by resource
	groups   map[string]*election // by vrrp_group
	failed   []failedNotification // oldest first; they outlast their speakers
}

// NewSet returns a set without speakers.
func NewSet(host plugin.Host) *Set {
	set := &Set{host: host, speakers: map[string]*speaker{}, groups: map[string]*election{}}
	set.settled = time.AfterFunc(gate.Forever, set.Refresh)
	return set
}

// Start starts a speaker as a backup, after removing what an earlier one has left. If that has
// kept the addresses, it continues as the master.
func (set *Set) Start(c Config, addresses Addresses, former Tenure) error {
	if !former.Kept {
		if err := addresses.Remove(); err != nil {
			return err
		}
	}
	socket, err := openSocket(c.is4(), c.advert.ID)
	if err != nil {
		return err
	}
	timer, err := clock.NewTimer()
	if err != nil {
		socket.close()
		return err
	}
	s := &speaker{set: set, timer: timer, host: set.host, log: set.host.Log.With("resource", c.Resource), election: set.electionOf(c), socket: socket, config: c, addresses: addresses,
		virtual: c.addresses(), condition: "starting"}
	s.router.Interval = c.advert.Interval
	s.keeper = &keeper{s: s, notifier: newNotifier(s.log, set.recorderFor(c.Resource)),
		starting: time.After(startGrace), work: make(chan struct{}, 1), halt: make(chan struct{}), ended: make(chan struct{})}
	if !c.addressless {
		s.loadGate()
	}
	if former.Kept {
		s.resumed = gate.Now() < former.PausedUntil
		s.grace, s.guarded, s.keeper.present, s.keeper.notified = gate.Now()+plugin.ProbeGrace, true, true, vrrp.Master
	}
	set.mu.Lock()
	set.speakers[c.Resource] = s // before the survey, so that no change is missed
	set.mu.Unlock()
	s.keeper.survey()
	s.election.join(s, former.Kept)
	go s.keeper.run()
	go socket.watch(s.election.review)
	go timer.Run(s.election.review)
	return nil
}

func (s *speaker) loadGate() {
	scope := gate.Everything
	if s.config.balanced {
		scope = gate.NeighborDiscovery
	}
	var err error
	if s.gate, err = gate.Load(s.config.Resource, s.config.addresses(), scope); err != nil {
		// The closed gate of an earlier daemon would block the addresses.
		s.log.Warn("the VRRP gate cannot be loaded: "+withoutGate, "error", errors.Join(err, gate.Remove(s.config.Resource)))
		return
	}
	s.gate.OpenUntil(gate.Forever)
	s.gate.Attach(func(err error) { s.log.Warn("the VRRP gate has a problem", "error", err) })
}

func (set *Set) electionOf(c Config) *election {
	if c.group == "" {
		return &election{}
	}
	set.mu.Lock()
	defer set.mu.Unlock()
	if set.groups[c.group] == nil {
		set.groups[c.group] = &election{}
	}
	return set.groups[c.group]
}

func (set *Set) get(resource string) *speaker {
	set.mu.Lock()
	defer set.mu.Unlock()
	return set.speakers[resource]
}

// Runs reports whether a resource has a speaker.
func (set *Set) Runs(resource string) bool { return set.get(resource) != nil }

// MayClaim reports whether a resource's speaker is the elected holder at this moment, and is not
// isolated. An isolated speaker hears no rival, and its claim would take the address from one that serves.
func (set *Set) MayClaim(resource string) bool {
	s := set.get(resource)
	if s == nil {
		return false
	}
	s.election.mu.Lock()
	defer s.election.mu.Unlock()
	return s.router.HoldsUntil() > gate.Now() && !s.isolated
}

// Addresses returns those with which a resource's speaker runs, or nil.
func (set *Set) Addresses(resource string) Addresses {
	s := set.get(resource)
	if s == nil {
		return nil
	}
	s.election.mu.Lock()
	defer s.election.mu.Unlock()
	return s.addresses
}

// Reload applies the reloadable parameters to a running speaker.
func (set *Set) Reload(c Config, addresses Addresses) {
	if s := set.get(c.Resource); s != nil {
		s.election.update(func() {
			s.addresses, s.config.serves, s.config.unhealthy, s.config.notify = addresses, c.serves, c.unhealthy, c.notify
			s.config.priorities, s.config.preempt, s.config.preemptDelay = c.priorities, c.preempt, c.preemptDelay
			s.config.follows = c.follows
		})
		s.setRouteFailure("") // the routes may have been corrected
		s.keeper.refresh()
	}
}

// Refresh has the speakers look at the interfaces again.
func (set *Set) Refresh() {
	set.mu.Lock()
	defer set.mu.Unlock()
	for _, s := range set.speakers {
		s.keeper.refresh()
	}
}

// AddressChanged refreshes the speakers after an address was added or removed. A speaker's own
// address rarely matters to the others, so they wait until such changes have ended. Otherwise the
// work would grow with the square of their number, just when an overloaded host loses elections.
func (set *Set) AddressChanged(addr netip.Addr) {
	if set.refreshOwners(addr) {
		set.settled.Reset(settleTime)
	} else {
		set.Refresh()
	}
}

func (set *Set) refreshOwners(addr netip.Addr) (found bool) {
	set.mu.Lock()
	defer set.mu.Unlock()
	for _, s := range set.speakers {
		if slices.Contains(s.virtual, addr) {
			s.keeper.refresh()
			found = true
		}
	}
	return found
}

// Stop resigns, and removes the addresses and then the gate, also those of an earlier daemon.
func (set *Set) Stop(ctx context.Context, resource string, addresses Addresses) error {
	set.mu.Lock()
	s := set.speakers[resource]
	delete(set.speakers, resource)
	set.mu.Unlock()
	if s != nil {
		s.keeper.stop()
		s.election.quit(s)
		defer s.end(ctx, stopped)
		if err := s.giveUp(); err != nil {
			return err
		}
	}
	if err := addresses.Remove(); err != nil {
		return err
	}
	return gate.Remove(resource)
}

// giveUp removes the addresses of a speaker that has quit its election, and releases its gate.
func (s *speaker) giveUp() error {
	err := s.keeper.remove()
	s.keeper.report(event.AddressHeld{})
	s.release()
	return err
}

func (s *speaker) release() {
	s.socket.close()
	s.timer.Close()
	if s.gate != nil {
		s.gate.Release()
	}
}

// end runs the notify commands of a speaker's last state.
func (s *speaker) end(ctx context.Context, state vrrp.State) {
	ctx, cancel := context.WithTimeout(ctx, notifyPatience)
	defer cancel()
	s.keeper.notify(state)
	s.keeper.notifier.finish(ctx)
}

// Close ends all speakers for a daemon that exits. Each master pauses, or hands its addresses over.
// If no peer takes them they stay, behind a gate that is open permanently, and kept gets the resource.
func (set *Set) Close(kept func(resource string, t Tenure)) {
	set.mu.Lock()
	elections := map[*election][]*speaker{}
	for _, resource := range slices.Sorted(maps.Keys(set.speakers)) {
		s := set.speakers[resource]
		elections[s.election] = append(elections[s.election], s)
	}
	clear(set.speakers)
	set.settled.Stop()
	set.mu.Unlock()
	var all sync.WaitGroup
	for e, speakers := range elections {
		all.Go(func() {
			for _, s := range speakers {
				s.keeper.stop()
			}
			tenure := e.pause()
			if !tenure.Kept {
				tenure.Kept = e.handOver()
				for _, s := range speakers {
					e.quit(s)
				}
			}
			for _, s := range speakers {
				all.Go(func() { s.leave(tenure, kept) })
			}
		})
	}
	all.Wait()
}

func (s *speaker) leave(tenure Tenure, kept func(resource string, t Tenure)) {
	state := s.keeper.notified
	if tenure.Kept && s.keeper.present {
		s.keeper.guard(false)
		s.addresses.Announce()
		s.release()
		if tenure.PausedUntil > 0 {
			s.log.Info("the virtual IP stays here while the daemon restarts")
		} else {
			s.log.Info("no peer took over the virtual IP, so it stays here without a speaker")
		}
		kept(s.config.Resource, tenure)
	} else {
		err := s.giveUp()
		if err == nil {
			err = gate.Remove(s.config.Resource)
		}
		if err != nil {
			s.log.Error("cannot remove the virtual IP", "error", err)
		}
		if state == vrrp.Master {
			state = vrrp.Backup
		}
	}
	s.end(context.Background(), state)
}

// Left reports whether the gate of an earlier speaker of a resource is still attached.
func Left(resource string) (bool, error) { return gate.Exists(resource) }
