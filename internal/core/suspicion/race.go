package suspicion

import (
	"cmp"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/fencing"
	"linuxha/internal/settings"
)

// Contender is one of two voters, as both of them know it from the committed state.
type Contender struct {
	Name    string
	Standby bool
	Stake   Stake
	// Delay is what the configuration makes it wait before it calls the device, and Random the
	// most that chance adds to that.
	Delay, Random time.Duration
}

// ContenderOf describes a node with a stake that would fence target.
func ContenderOf(s *cluster.State, node string, stake Stake, target string) Contender {
	routes := fencing.EndingBoot(fencing.Configured(s, target))
	delay, random := fencing.Delay(s, routes, target)
	return Contender{Name: node, Standby: s.Standby(node), Stake: stake, Delay: delay + s.PriorityDelay(node, target), Random: random}
}

// Outranks tells whether c should survive rather than o if both reach the clients' network.
// A configured delay is the administrator's choice, so it counts before who serves.
func (c Contender) Outranks(o Contender) bool {
	return cmp.Or(
		prefer(!c.Standby, !o.Standby),
		cmp.Compare(c.Delay, o.Delay),
		prefer(c.Stake.Exclusive, o.Stake.Exclusive),
		cmp.Compare(c.Name, o.Name),
	) < 0
}

// prefer sorts what has a property before what has not.
func prefer(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// Race is the view of one of two voters that has lost the other. The other may be alive and
// about to fence too, so each works out when the other would, and the worse one goes later
// (SAFETY.md 6).
type Race struct {
	Self, Peer Contender
	Evidence        // about the peer; its Stake may be awaited for reasons that only Self knows
	Isolated   bool // Self does not reach the clients' network
	Stalled    bool // the peer is known not to take part in the race
	// Absent: the peer is gone from a network on which Self reaches the gateway. So it is paused,
	// down, or knows that it is isolated; only on a split network does it race.
	Absent bool
}

// yields tells whether a serving node lets its turn pass. It hurries only to get ahead of an idle
// peer, and an absent one does not race. A configured wait or delay is the administrator's choice.
func (p Policy) yields(r Race) bool {
	equals := !r.Self.Standby && !r.Peer.Standby && r.Self.Delay == r.Peer.Delay && p.Fixed == settings.AutomaticWait
	return r.Absent && !r.Isolated && equals && r.Self.Stake.Exclusive && !r.Peer.Stake.Awaited
}

// Turn returns for how long the peer must be silent before Self begins to fence it.
func (p Policy) Turn(r Race) time.Duration {
	if r.NoPower && !r.Rebooting { // in the middle of a power cycle, another call would hit the next boot
		return 0
	}
	own := p.patience(r.Evidence)
	if r.Stalled && !r.Isolated {
		return max(own, p.settled(r.Evidence))
	}
	wins := r.Self.Outranks(r.Peer)
	winner, loser := r.Self, r.Peer
	if !wins {
		winner, loser = loser, winner
	}
	// after is when next may begin, so that it calls only when a call of first has taken effect.
	after := func(begins time.Duration, first, next Contender) time.Duration {
		lead := r.Device + r.Device/5 + max(300*time.Millisecond, 2*p.Interval)
		return begins + max(0, first.Delay+first.Random+lead-next.Delay)
	}
	first := p.opening(winner, loser, r.Device)
	turn := first
	if !wins || r.Isolated {
		turn = after(turn, winner, loser)
	}
	if p.yields(r) { // The peer keeps its turn, so the calls cannot overlap even if it does race.
		peer := max(after(turn, winner, loser), p.patience(Evidence{Stake: winner.Stake, Device: r.Device}))
		turn = after(peer, loser, winner)
	}
	if r.Isolated { // It gains nothing by winning, so it can sit out a reboot of the switch.
		turn = max(turn, p.patience(Evidence{Stake: winner.Stake, Device: r.Device}))
		if turn = max(after(turn, loser, winner)+settleTime, p.patience(Evidence{})); !wins {
			turn = after(turn, winner, loser)
		}
	}
	if settled := p.settled(r.Evidence); settled > first {
		turn += settled - first // a network that returns does so for both: keep the order
	}
	if wins && !r.Isolated && !r.Rebooting && !p.yields(r) {
		return min(turn, max(own, p.settled(r.Evidence)))
	}
	return max(turn, own)
}

// opening is when the winner begins at the latest. It would wait long for an idle peer, but
// not if that peer has a reason to fence first.
func (p Policy) opening(winner, loser Contender, device time.Duration) time.Duration {
	wait := p.patience(Evidence{Stake: loser.Stake, Device: device})
	if loser.Standby || !winner.Stake.Awaited {
		return wait
	}
	contested := Stake{Exclusive: winner.Stake.Exclusive, Awaited: true}
	return min(wait, p.patience(Evidence{Stake: contested, Device: device}))
}
