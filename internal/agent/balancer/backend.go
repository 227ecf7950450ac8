package balancer

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"reflect"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/driver/nft"
	"linuxha/internal/policy/balance"
)

const (
	// hostPoll is how often the interface, lo and the ARP settings are examined, and how soon a
	// failure is retried.
	hostPoll = time.Second
	// prunePoll is how often ended connections leave the kept ones. It is below nft.Memory, so a
	// connection that reuses the port of one is remembered until then.
	prunePoll = nft.Memory * 2 / 3
	// closedAfter is how many examinations must find a port closed. A server without a check counts
	// as healthy before it listens.
	closedAfter = 3
)

// backend is this node's part in one balancer. The Set's mutex guards it.
type backend struct {
	set    *Set
	goal   Goal
	at     attachment
	state  cluster.BackendState
	local  bool // the address is on lo
	sound  bool // the last examination found nothing wrong
	err    error
	report cluster.Backend

	foreign bool // the address was on lo before the balancer

	paths     paths
	unreached []string

	closed        []uint16 // balanced ports without a server
	closedFor     int      // examinations in a row
	stoppedByHand bool     // no balanced port has a server, and no monitor will report that

	installed        layout
	rules            nft.Rules
	examined, pruned time.Time

	stop    time.Time  // when that of its instance began; zero without one
	awaited []nft.Flow // by the drain
	until   time.Time
}

// layout is all that a table depends on, apart from the connections.
type layout struct {
	state cluster.BackendState
	at    attachment
	ports []uint16
	peers map[string]nft.Peer
	nodes []balance.Node
}

// sync makes the host agree with a goal, and returns what the other nodes should know.
func (b *backend) sync(g Goal, stop time.Time) cluster.Backend {
	b.goal, b.stop = g, stop
	due := time.Since(b.examined) >= hostPoll
	if b.err != nil && !due {
		return b.report
	}
	err := b.apply(due)
	b.watchPorts(due)
	if err != nil && (b.err == nil || b.err.Error() != err.Error()) {
		b.set.o.Log.Error("this node cannot take part in a balancer", "resource", g.ID, "error", err)
	}
	next := cluster.Backend{State: b.state, MAC: b.at.mac.String(), Address: b.at.address, Unreached: strings.Join(b.unreached, " ")}
	switch b.err = err; {
	case err != nil:
		b.state, next = cluster.BackendBroken, cluster.Backend{State: cluster.BackendBroken, Reason: err.Error()}
	case b.state == cluster.BackendDraining:
		next.Connections, next.Until = len(b.awaited), b.until
	case b.closedFor >= closedAfter:
		next.Closed = strings.Trim(fmt.Sprint(b.closed), "[]")
	}
	changed := next.State != b.report.State || next.Unreached != b.report.Unreached
	if changed {
		b.set.o.Log.Info("balancer state changed", "resource", g.ID, "state", next.State, "unreached", next.Unreached)
	}
	if due || changed { // the count of connections must not flood the log
		b.report = next
	}
	return b.report
}

// watchPorts counts the examinations in a row at which a serving instance has a closed port.
func (b *backend) watchPorts(due bool) {
	if b.state != cluster.BackendServing && !b.stoppedByHand {
		b.closedFor = 0
	} else if due {
		var err error
		b.closedFor++
		if b.closed, err = closedPorts(b.goal.Balancer); err != nil || len(b.closed) == 0 {
			b.closedFor = 0
		}
		b.stoppedByHand = err == nil && len(b.closed) == len(b.goal.Ports) && b.goal.Health == plugin.Healthy && !b.goal.Monitored()
	}
}

func (b *backend) wantedState() cluster.BackendState {
	stopping := !b.stop.IsZero()
	switch g := b.goal; {
	case g.CutOff:
		return cluster.BackendIdle
	case g.Health == plugin.Unhealthy, b.stoppedByHand && !stopping:
		return cluster.BackendUnhealthy
	case stopping && (g.Health == plugin.Healthy || b.state.HasConnections()): // a graceful stop finishes its requests
		return cluster.BackendDraining
	case g.Health == plugin.Healthy:
		return cluster.BackendServing
	case g.Unprobed.HasConnections():
		return g.Unprobed
	}
	return cluster.BackendIdle
}

func (b *backend) apply(due bool) (err error) {
	g, before := b.goal, b.state
	if due {
		b.examined = time.Now()
		err := b.examine()
		// One failure may be a short loss of carrier, and being broken costs the connections.
		spared := b.sound && b.installed.state != ""
		if b.sound = err == nil; err != nil && !spared {
			// The first error is the one to report.
			if b.state = cluster.BackendBroken; b.installed.state != "" {
				_ = b.keepTable() // a holder must go on forwarding
			} else if b.err != nil && nft.Installed(g.Address) {
				_ = nft.Remove(g.Address) // an outdated table would forward to dead nodes
			}
			return err
		}
		b.paths.probe(b.at, g)
	}
	b.state, b.unreached = b.wantedState(), b.paths.lost(g.Peers)
	// A server may bind to the address at its start. A node without one must reach the others there.
	if local := g.Health != plugin.Absent || b.state.HasConnections() || !g.Vacated || b.foreign; due || local != b.local {
		if err := setLocal(g.Address, local); err != nil {
			return err
		}
		b.local = local
	}
	if err := b.keepTable(); err != nil {
		if b.err != nil { // an outdated table would forward to dead nodes; without one this node serves
			_ = nft.Remove(g.Address) // it is tried again with the next failure
		}
		return err
	}
	switch {
	case b.state != cluster.BackendDraining:
		b.awaited = nil
	case before != cluster.BackendDraining:
		b.until = b.stop.Add(g.Drain)
		b.awaited, err = connections(g.Balancer)
	case len(b.awaited) > 0:
		b.awaited = stillOpen(g.Balancer, b.awaited)
	}
	return err
}

// examine finds the interface, and prepares the host for the address on lo.
func (b *backend) examine() error {
	s, g := b.set, b.goal
	link, err := s.o.InterfaceFor(g.Address, g.Link)
	if err != nil {
		return err
	}
	at, err := locate(link, g.Address)
	if err != nil {
		return err
	}
	old, recorded := s.records.Get(g.ID)
	if recorded && (old.Link != link || b.at.index != 0 && b.at.index != at.index) {
		if err := nft.Remove(old.Address); err != nil {
			return err
		}
	}
	b.at, b.foreign = at, old.Foreign || !recorded && isLocal(g.Address)
	r := record{Boot: s.o.Boot, Address: g.Address, Link: link, Foreign: b.foreign}
	var unsuitable map[string]string
	if g.Address.Is4() {
		if unsuitable, err = unsuitableARP(); err != nil {
			return err
		}
		r.ARP = maps.Clone(unsuitable)
		for _, id := range s.records.Names() {
			other, _ := s.records.Get(id)
			maps.Copy(r.ARP, other.ARP)
		}
	}
	if !recorded || old.Link != link || !maps.Equal(old.ARP, r.ARP) {
		err = s.records.Put(g.ID, r)
	} else {
		_, _ = s.records.Repair() // forwarding does not depend on it, and it is repeated
	}
	for name := range unsuitable {
		if err == nil {
			err = setARP(name, arpSettings[name][0])
		}
	}
	return err
}

// keepTable installs the table when it has to change, or when another program has flushed it.
func (b *backend) keepTable() (err error) {
	g, want := b.goal, b.layout()
	switch {
	case !reflect.DeepEqual(want, b.installed) || !nft.Installed(g.Address):
		b.rules = nft.Rules{Address: g.Address, Ports: g.Ports, Link: b.at.link, MAC: b.at.mac, Peers: want.peers,
			Table: balance.NewTable(b.set.o.Node, want.nodes), Accepts: b.state == cluster.BackendServing, Forgets: !b.state.HasConnections()}
		if !b.rules.Forgets {
			if b.rules.Kept, err = connections(g.Balancer); err != nil {
				return err
			}
		}
	case len(b.rules.Kept) > 0 && time.Since(b.pruned) > prunePoll:
		before := len(b.rules.Kept)
		if b.rules.Kept, b.pruned = stillOpen(g.Balancer, b.rules.Kept), time.Now(); len(b.rules.Kept) == before {
			return nil
		}
	default:
		return nil
	}
	b.installed, b.pruned = layout{}, time.Now()
	if err = nft.Install(&b.rules); err == nil {
		b.installed = want
	}
	return err
}

func (b *backend) layout() layout {
	l := layout{state: b.state, at: b.at, ports: b.goal.Ports, peers: map[string]nft.Peer{}}
	add := func(name string, state cluster.BackendState) {
		if state.HasConnections() {
			l.nodes = append(l.nodes, balance.Node{Name: name, Accepts: state == cluster.BackendServing})
		}
	}
	add(b.set.o.Node, b.state)
	restarts := false
	for _, name := range slices.Sorted(maps.Keys(b.goal.Peers)) {
		p := b.goal.Peers[name]
		if mac, _ := net.ParseMAC(p.MAC); len(mac) == len(b.at.mac) && p.Address.Is4() == b.goal.Address.Is4() && p.Address.Zone() == "" {
			l.peers[name] = nft.Peer{MAC: mac, Address: p.Address}
			if !slices.Contains(b.unreached, name) {
				add(name, p.State)
				restarts = restarts || name == b.goal.RollsAt && p.State == cluster.BackendIdle && !p.Gone
			}
		}
	}
	// Packets keep visiting a node whose instance restarts: a table without it could take effect after
	// it has accepted new connections. But if no node accepts any, it would get a share without a server.
	if restarts && slices.ContainsFunc(l.nodes, func(n balance.Node) bool { return n.Accepts }) {
		add(b.goal.RollsAt, cluster.BackendDraining)
	}
	return l
}

// remove undoes all that was done to the host for a balancer. After an error its record stays.
func (s *Set) remove(id string) {
	r, recorded := s.records.Get(id)
	if !recorded {
		return
	}
	err := errors.Join(setLocal(r.Address, r.Foreign), nft.Remove(r.Address))
	needsARP := func(other string) bool {
		o, _ := s.records.Get(other)
		return other != id && o.Address.Is4()
	}
	if err == nil && !r.Foreign && !slices.ContainsFunc(s.records.Names(), needsARP) {
		for name, value := range r.ARP {
			err = errors.Join(err, setARP(name, value))
		}
	}
	if err == nil {
		err = s.records.Remove(id)
	}
	if err != nil && !s.complained {
		s.o.Log.Error("cannot remove a balancer", "resource", id, "error", err)
	}
	s.complained = err != nil
}
