package suspicion

import (
	"cmp"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/fencing"
)

// Contender is one of two voters, as both of them know it from the committed state.
type Contender struct {
	Name string
	// OnlyCopy: it has the only current copy of a database, so the other could not take over.
	OnlyCopy bool
	Standby  bool
	Stake    Stake
	// Delay is what the configuration makes it wait before it calls the device, and Random the
	// most that chance adds to that.
	Delay, Random time.Duration
}

// ContenderOf describes a node with a stake that would fence target.
func ContenderOf(s *cluster.State, node string, stake Stake, target string) Contender {
	routes := fencing.EndingBoot(fencing.Configured(s, target))
	delay, random := fencing.Delay(s, routes, target)
	return Contender{Name: node, OnlyCopy: s.HasOnlyCopy(node), Standby: s.Standby(node), Stake: stake, Delay: delay + s.PriorityDelay(node, target), Random: random}
}

// Outranks tells whether c should survive rather than o if both reach the clients' network.
// A configured delay is the administrator's choice, so it counts more than which node serves.
func (c Contender) Outranks(o Contender) bool {
	return cmp.Or(
		prefer(c.OnlyCopy, o.OnlyCopy),
		prefer(!c.Standby, !o.Standby),
		cmp.Compare(c.Delay, o.Delay),
		prefer(c.Stake.Exclusive, o.Stake.Exclusive),
		cmp.Compare(c.Name, o.Name),
	) < 0
}

// Irreplaceable tells whether c should survive even if only o reaches the clients' network.
func (c Contender) Irreplaceable(o Contender) bool { return c.OnlyCopy && !o.OnlyCopy }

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
// (SAFETY.md#fencing-race).
type Race struct {
	Self, Peer Contender
	Evidence        // about the peer; its Stake may be awaited for reasons that only Self knows
	Isolated   bool // Self does not reach the clients' network
	Stalled    bool // the peer is known not to take part in the race
	// Absent: the peer is gone from a network on which Self reaches the gateway. So it is paused,
	// down, or knows that it is isolated; only on a split network does it race.
	Absent bool
	// Waited is for how long Self has let its turns pass. New evidence does not bring those back.
	Waited time.Duration
	// PeerWaits is until when the peer may put its turn off, and then call at any moment.
	PeerWaits time.Duration
}

// lateness is by how much a node may miss its turn. The gap between two turns allows for it.
const lateness = 250 * time.Millisecond

// yields tells whether a serving node lets its turn pass. It hurries only to get ahead of an idle
// peer, and an absent one does not race. A configured wait or delay is the administrator's choice.
func (p Policy) yields(r Race) bool {
	if !r.Absent || r.Isolated {
		return false
	}
	isRankedByAdministrator := r.Self.Standby || r.Peer.Standby || r.Self.Delay != r.Peer.Delay || p.Fixed != settings.AutomaticWait
	servesBesideIdlePeer := r.Self.Stake.Exclusive && !r.Peer.Stake.Awaited
	return servesBesideIdlePeer && !isRankedByAdministrator
}

// turns are the moments at which the two may begin: alternately, and each only when a call of the
// other has taken effect. Given the same device time, both nodes compute the same turns however
// differently they see the network.
type turns struct {
	first    time.Duration // the winner's
	toLoser  time.Duration // from a turn of the winner to the next of the loser
	toWinner time.Duration // and back
}

func (p Policy) turns(winner, loser Contender, device time.Duration) turns {
	lead := device + device/5 + max(300*time.Millisecond, 2*p.Interval)
	gap := func(first, next Contender) time.Duration { return max(0, first.Delay+first.Random+lead-next.Delay) }
	return turns{first: p.opening(winner, loser, device), toLoser: gap(winner, loser), toWinner: gap(loser, winner)}
}

// next returns the winner's or the loser's first turn that is not before earliest.
func (t turns) next(wins bool, earliest time.Duration) time.Duration {
	turn, round := t.first, t.toLoser+t.toWinner
	if !wins {
		turn += t.toLoser
	}
	return turn + (max(earliest-turn, 0)+round-1)/round*round
}

// Turn returns for how long the peer must be silent before Self begins to fence it.
func (p Policy) Turn(r Race) time.Duration {
	if r.NoPower && !r.Rebooting { // in the middle of a power cycle, another call would hit the next boot
		return 0
	}
	turn, opening := p.turn(r)
	if opening || r.Agreed <= r.Device {
		return turn
	}
	r.Device = r.Agreed // Only the opening turns may rest on a time that each node has measured itself.
	turn, _ = p.turn(r)
	return turn
}

// turn also tells whether that is one of the opening turns, or none is needed.
func (p Policy) turn(r Race) (turn time.Duration, opening bool) {
	own, settled := p.patience(r.Evidence), p.settled(r.Evidence)
	if r.Stalled && !r.Isolated {
		return max(own, settled), true
	}
	wins := r.Self.Outranks(r.Peer)
	winner, loser := r.Self, r.Peer
	if !wins {
		winner, loser = loser, winner
	}
	t := p.turns(winner, loser, r.Device)
	if wins && !r.Isolated && !r.Rebooting && !p.yields(r) {
		if own = min(own, t.first); max(settled, r.Waited-lateness) <= t.first {
			return max(own, settled), true // before every turn of the loser
		}
	}
	round := max(settled, t.first) // a network that returns does so for both: keep the order
	if r.Isolated {
		// It goes after a peer that is not, and gains nothing by winning: so it sits out a reboot of the switch.
		peer := max(t.next(false, round+t.toLoser), p.patience(Evidence{Stake: winner.Stake, Device: r.Device}))
		round = max(peer+t.toWinner+settleTime, p.patience(Evidence{}))
	}
	if !wins {
		round += t.toLoser
	}
	if r.PeerWaits > 0 {
		round = max(round, r.PeerWaits+t.toLoser+t.toWinner)
	}
	turn = t.next(wins, max(round, own, r.Waited-lateness))
	// A peer that takes the device for slow calls at LongestWait: an opening turn is over by then.
	return turn, turn == t.next(wins, 0) || turn+max(t.toLoser, t.toWinner) <= LongestWait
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
