package speaker

import (
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/clock"
	"linuxha/internal/driver/gate"
	"linuxha/internal/policy/traffic"
	"linuxha/internal/policy/vrrp"
)

const (
	// maxBatch bounds the packets of one turn, so that a flood cannot delay an advertisement.
	maxBatch = 1024
	// complaintGap is the least time between two warnings about packets.
	complaintGap = time.Minute
	// membersPoll is how often a speaker looks for changes of the cluster's members.
	membersPoll = time.Second
	// tiePatience is how long a node that is no better waits before it preempts a degraded holder.
	// Two nodes lose and regain each other's results at slightly different moments.
	tiePatience = traffic.Poll + traffic.AnswerTime
)

// speaker is this host's part in one virtual router. This file has what it does in a turn of its
// election, whose mutex the callers hold.
type speaker struct {
	host     plugin.Host
	log      *slog.Logger
	election *election
	socket   *socket
	timer    *clock.Timer // the election uses that of its first speaker
	gate     *gate.Gate   // nil if the kernel has none
	keeper   *keeper
	virtual  []netip.Addr // its addresses, which no reload changes
	set      *Set
	holds    atomic.Bool // the outcome for its followers, whose elections have other mutexes

	// The election's mutex guards these.
	config       Config
	addresses    Addresses
	router       vrrp.Router
	route        route
	problem      error           // why this host cannot hold the addresses
	routeFailure string          // why it could not add a route when it last held them
	isolated     bool            // it reaches neither the gateway nor another node
	suspectLink  bool            // its last tenure ended with a lost gateway that only a holder can test
	guarded      bool            // the addresses may be present, so the gate follows the election
	grace        time.Duration   // until then a restarted daemon may not have probed the service
	resumed      bool            // it holds the addresses through a pause, and so is fit during the grace
	verdict      traffic.Verdict // the worse one of the service and of the address itself
	condition    string          // why it is not fit, as last logged
	members      []plugin.Member
	nextPoll     time.Duration // of the members
	complained   time.Duration
	outcome      outcome
}

// outcome is what the election demands of a speaker's keeper.
type outcome struct {
	event.AddressHeld // without the resource
	state             vrrp.State
	announcements     int
	isolated          bool
}

// assess returns how well this host could serve, and logs changes.
func (s *speaker) assess() vrrp.Fitness {
	if now := gate.Now(); now >= s.nextPoll {
		if members := plugin.Members(s.host.Daemon); !slices.EqualFunc(members, s.members, sameMember) {
			s.members = members
			s.keeper.refresh()
		}
		if len(s.members) > 0 { // a daemon that has just started knows none
			s.nextPoll = now + membersPoll
		}
	}
	fitness, condition := s.fitness()
	s.router.Settings = vrrp.Settings{Source: s.route.source, Priority: s.config.priority(s.host.Node, s.members),
		Interval: s.config.advert.Interval, PreemptDelay: s.config.preemptDelay, Foreign: s.config.foreign}
	s.router.Preempt = s.config.preempt && s.verdict == traffic.Passes // after a tie the address stays
	if s.config.follows != "" {
		s.follow()
	}
	if s.verdict == traffic.Ties {
		s.router.Patience = tiePatience
	}
	if condition != s.condition {
		s.condition = condition
		s.log.Info([...]string{vrrp.Unfit: "this node cannot hold the virtual IP", vrrp.Degraded: "this node holds the virtual IP only if no healthy node can",
			vrrp.Fit: "this node can hold the virtual IP"}[fitness], "reason", condition)
	}
	return fitness
}

// follow lets the holder of the followed address outrank and preempt all other nodes. A node that is
// not fit advertises the lowest priority anyway.
func (s *speaker) follow() {
	followed := s.set.get(s.config.follows)
	if followed != nil && followed.holds.Load() {
		s.router.Priority, s.router.Preempt = vrrp.Highest, true
		return
	}
	s.router.Priority = min(s.router.Priority, vrrp.Highest-1)
}

func sameMember(a, b plugin.Member) bool { return a.Name == b.Name && slices.Equal(a.Links, b.Links) }

func (s *speaker) fitness() (vrrp.Fitness, string) {
	service, serviceVerdict := s.health(s.config.serves)
	own, ownVerdict := s.health(s.config.Resource)
	s.verdict = min(serviceVerdict, ownVerdict)
	if min(service, own) == plugin.Healthy {
		s.grace = 0
	}
	noGateway, holderOnly := s.host.GatewayLost(s.config.Resource)
	if s.router.HoldsUntil() != 0 {
		s.suspectLink = holderOnly
	}
	s.isolated = noGateway && s.reachable() == 0
	switch {
	case s.problem != nil:
		return vrrp.Unfit, s.problem.Error()
	case gate.Now() < s.grace && s.resumed && serviceVerdict != traffic.Yields:
	case gate.Now() < s.grace:
		return vrrp.Degraded, "the restarted daemon has not found the service healthy yet"
	case service == plugin.Absent:
		return vrrp.Unfit, s.config.serves + " is not running"
	case service != plugin.Healthy:
		return s.config.unhealthy, s.config.serves + " is not healthy"
	case own != plugin.Healthy:
		return s.config.unhealthy, "the virtual IP is starting, or one of its checks fails"
	case s.addresses.CannotClaim():
		return vrrp.Degraded, "its claim has failed"
	case s.routeFailure != "":
		return vrrp.Degraded, s.routeFailure
	case noGateway:
		return vrrp.Degraded, "the gateway does not answer"
	case s.isLeaving():
		return vrrp.Degraded, "this node is shutting down"
	}
	return vrrp.Fit, ""
}

// isLeaving reports whether this node's daemon was asked to stop. At a shutdown, systemd stops the
// back ends that the cluster does not manage at once, and the order to stop the speaker may take seconds.
func (s *speaker) isLeaving() bool {
	state, local := s.host.Daemon.State()
	m := state.Member(local.Node)
	return m != nil && m.Incarnation == local.Incarnation && m.State == cluster.NodeLeaving
}

// health returns how a resource counts in the election. A failed check does not count while no other
// router is better, unless vrrp_unhealthy = "fault".
func (s *speaker) health(id string) (plugin.Health, traffic.Verdict) {
	if id == "" {
		return plugin.Healthy, traffic.Passes
	}
	health, j := s.host.Health(id), s.host.Compare(id, s.config.Resource)
	switch {
	case health == plugin.Absent && s.host.Configured(s.config.Resource) && !s.host.Configured(id):
		return plugin.Healthy, traffic.Passes // the service has left the cluster, and the new parameters follow
	case health == plugin.Absent:
	case j.Verdict == traffic.Yields:
		health = plugin.Unhealthy
	case j.Verdict == traffic.Unknown && health == plugin.Healthy:
		j.Verdict = traffic.Passes
	case j.Keeps() && s.config.unhealthy != vrrp.Unfit && !s.hasStrangers(j.Speakers):
		health = plugin.Healthy
	}
	return health, j.Verdict
}

// hasStrangers reports whether more routers may take part than the speakers that share their results.
func (s *speaker) hasStrangers(speakers int) bool {
	return s.config.foreign && (s.config.multicast.IsValid() || len(s.route.to) > speakers)
}

// reachable returns the number of other members whose heartbeats arrive.
func (s *speaker) reachable() (count int) {
	for _, m := range plugin.Members(s.host.Daemon) {
		if m.Heard {
			count++
		}
	}
	return count
}

// listen passes the advertisements that have arrived to the router.
func (s *speaker) listen() {
	for range maxBatch {
		p, ok := s.socket.receive()
		if !ok {
			return
		}
		if p.From == s.route.source || !s.route.source.IsValid() {
			continue
		}
		forwarded := s.mayForward(p.From)
		if forwarded || p.From.Is6() && slices.Contains(s.config.peers, p.From) {
			p.TTL = vrrp.TTL // keepalived 2.2 sends IPv6 unicast with the system's default hop limit
		}
		advert, err := vrrp.Parse(p.payload, p.Envelope)
		if err == nil {
			err = s.config.advert.Mismatch(advert)
		}
		if err == nil && !forwarded {
			err = s.config.admits(s.route, p)
		}
		switch {
		case err == nil:
			s.router.Hear(gate.Now(), p.From, advert)
		case errors.Is(err, errOtherInterface), errors.Is(err, vrrp.ErrOtherRouter) && (!s.config.foreign || p.link != s.route.link):
		default:
			s.complain(fmt.Errorf("ignored an advertisement from %v: %w", p.From, err))
		}
	}
}

// send sends those of a step's advertisements that are this speaker's.
func (s *speaker) send(sends []vrrp.Send) {
	for _, send := range sends {
		if send.Router == &s.router {
			s.advertise(send.Priority, s.config.advert.Interval)
		}
	}
}

func (s *speaker) advertise(priority uint8, interval time.Duration) {
	advert := s.config.advert
	advert.Priority, advert.Interval = priority, interval
	for _, to := range s.route.to {
		if err := s.socket.send(advert.Marshal(s.route.source, to), s.route.link, s.route.source, to); err != nil && s.problem == nil {
			s.complain(fmt.Errorf("cannot advertise to %v: %w", to, err))
		}
	}
}

func (s *speaker) complain(err error) {
	if now := gate.Now(); s.complained == 0 || now > s.complained+complaintGap {
		s.complained = now
		s.log.Warn("VRRP advertisements are lost, so two hosts may hold the virtual IP", "error", err)
	}
}

// setGate applies the election to the gate. While the addresses are absent it is open, so that a
// backup can forward the master's packets.
func (s *speaker) setGate() {
	switch {
	case s.gate == nil:
	case s.guarded:
		s.gate.OpenUntil(s.router.HoldsUntil())
	default:
		s.gate.OpenUntil(gate.Forever)
	}
}

// publish wakes the keeper if it has work.
func (s *speaker) publish(state vrrp.State, fitness vrrp.Fitness, noLink bool) {
	hearsMaster := state != vrrp.Master && s.router.HasRival(gate.Now())
	held := event.AddressHeld{
		Holds:     s.router.HoldsUntil() != 0,
		Elsewhere: hearsMaster && s.config.foreign,
		OnMember:  hearsMaster && !s.config.foreign,
		Unfit:     state != vrrp.Master && fitness != vrrp.Fit,
		NoLink:    noLink,
	}
	s.holds.Store(held.Holds)
	if now := (outcome{held, state, s.router.Announcements(), s.isolated}); now != s.outcome {
		s.outcome = now
		s.keeper.wake()
	}
}
