// Package tickle resets the TCP connections that a virtual IP leaves behind when it moves.
// A client that waits for an answer sends nothing, so it would never learn of the move.
//
// The holder of an address sends the list of its connections to the other nodes, and the next
// holder challenges each client. A wrong or outdated list is harmless, because a challenge ends
// only connections that the holder's kernel does not know. So the lists stay outside the log.
package tickle

import (
	"context"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/syn"
	"linuxha/internal/host/cadence"
)

const (
	maxConnections = 10_000
	maxPeers       = 16

	interval = time.Second // between listings
	sendTime = 3 * time.Second

	// Challenges leave in bursts that fit into the socket's buffer.
	burst      = 50
	burstPause = 2 * time.Millisecond
)

// Options connect a Tickler to its daemon.
type Options struct {
	Node string
	// State returns the current state, and a channel that is closed when it changes.
	State func() (*cluster.State, <-chan struct{})
	// Send delivers lists to another node's Receive.
	Send func(context.Context, *cluster.Member, Lists) error
	Log  *slog.Logger
}

// Tickler is one node's part.
type Tickler struct {
	o     Options
	inbox chan message

	// Only Run uses these.
	view       view
	ledger     ledger
	census     census
	deliveries map[cluster.Incarnation]*delivery
	sending    sync.WaitGroup
	warned     map[string]time.Time
}

type message struct {
	node  string
	lists Lists
}

// delivery is how far a peer has this node's lists.
type delivery struct {
	busy    atomic.Bool // guards version
	version int
}

// New returns a Tickler that does nothing before Run.
func New(o Options) *Tickler {
	return &Tickler{o: o, inbox: make(chan message), ledger: ledger{node: o.Node, addresses: map[netip.Addr]*address{}}, warned: map[string]time.Time{}}
}

// Receive takes the lists of another node. It returns false if ctx ends first.
func (t *Tickler) Receive(ctx context.Context, node string, lists Lists) bool {
	select {
	case t.inbox <- message{node, lists}:
		return true
	case <-ctx.Done():
		return false
	}
}

// Run works until ctx ends. A node without a virtual IP sets no timer between moves.
func (t *Tickler) Run(ctx context.Context) {
	defer t.sending.Wait()
	var tick <-chan time.Time
	for {
		state, changed := t.o.State()
		t.view.update(state, t.o.Node)
		if t.ledger.follow(time.Now(), t.view.holders) {
			t.list()
			t.share(ctx)
		}
		stale, next := t.ledger.advance(time.Now())
		t.challenge(stale)
		var round <-chan time.Time
		if !next.IsZero() {
			round = time.After(time.Until(next))
		}
		holds := slices.Contains(slices.Collect(maps.Values(t.view.holders)), t.o.Node)
		if tick == nil && (holds || len(t.ledger.own()) > 0) {
			tick = cadence.Next(interval)
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-round:
		case m := <-t.inbox:
			t.ledger.receive(m.node, m.lists)
		case <-tick:
			if tick = nil; holds && t.census.due(time.Now()) {
				t.list()
			}
			t.share(ctx)
		}
	}
}

func (t *Tickler) list() {
	found, err := t.census.take(time.Now(), t.ledger.watches)
	if err != nil {
		t.warn("waiting clients will not be reset if a virtual IP moves", "error", err)
		return
	}
	if t.census.matches > maxConnections {
		t.warn("not all waiting clients will be reset if a virtual IP moves", "connections", t.census.matches, "limit", maxConnections)
	}
	t.ledger.note(found)
}

// share sends this node's lists to the peers that lack them. A slow peer delays no other.
func (t *Tickler) share(ctx context.Context) {
	before, lists, version := t.deliveries, t.ledger.own(), t.ledger.version
	t.deliveries = map[cluster.Incarnation]*delivery{}
	for _, peer := range t.view.peers {
		d := before[peer.Incarnation]
		if d == nil {
			d = &delivery{}
		}
		if t.deliveries[peer.Incarnation] = d; d.busy.Load() || d.version == version {
			continue
		}
		d.busy.Store(true)
		t.sending.Go(func() {
			defer d.busy.Store(false)
			ctx, cancel := context.WithTimeout(ctx, sendTime)
			defer cancel()
			if err := t.o.Send(ctx, peer, lists); err != nil {
				t.o.Log.Debug("cannot send the list of clients", "to", peer.Name, "error", err)
				return
			}
			d.version = version
		})
	}
}

func (t *Tickler) challenge(stale Lists) {
	for ip, list := range stale {
		for part := range slices.Chunk(list, burst) {
			if err := syn.Challenge(ip, part); err != nil {
				t.warn("a waiting client of a virtual IP cannot be reset", "address", ip, "error", err)
			}
			time.Sleep(burstPause)
		}
	}
}

// warn logs each message at most once an hour.
func (t *Tickler) warn(message string, details ...any) {
	if time.Since(t.warned[message]) > time.Hour {
		t.warned[message] = time.Now()
		t.o.Log.Warn(message, details...)
	}
}
