package balancer

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/gateway"
	"linuxha/internal/driver/neighbor"
)

// askTime is how long a peer may take to answer a ping, and then ARP or NDP.
const askTime = 400 * time.Millisecond

// paths tests which peers this node reaches on the clients' network. Heartbeats do not show that,
// since they may use other links, and a peer that is not reached would swallow its share.
type paths struct {
	mu     sync.Mutex
	asking map[string]bool
	silent map[string]bool
}

// probe begins to ask each peer that gets packets, unless it is still being asked.
func (p *paths) probe(at attachment, peers map[string]cluster.Backend) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.asking == nil {
		p.asking, p.silent = map[string]bool{}, map[string]bool{}
	}
	for name, peer := range peers {
		if !peer.State.HasConnections() || p.asking[name] {
			continue
		}
		p.asking[name] = true
		go func() {
			silent := isSilent(at.index, peer.Address)
			p.mu.Lock()
			defer p.mu.Unlock()
			p.asking[name], p.silent[name] = false, silent
		}()
	}
}

// lost returns the peers that should get packets and do not answer, in order. It forgets the
// others, so that a node that comes back is not skipped for having been off.
func (p *paths) lost(peers map[string]cluster.Backend) (names []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for name, silent := range p.silent {
		if silent && peers[name].State.HasConnections() {
			names = append(names, name)
		} else {
			delete(p.silent, name)
		}
	}
	slices.Sort(names)
	return names
}

// isSilent pings first, because switches limit ARP. A firewall may drop the ping, but not ARP or NDP.
func isSilent(link int, address netip.Addr) bool {
	ctx, cancel := context.WithTimeout(context.Background(), askTime)
	defer cancel()
	if answered, _ := (gateway.Gateway{Address: address, Interface: link}).Ping(ctx); answered {
		return false
	}
	presence, _ := neighbor.Find(context.Background(), link, []netip.Addr{address}, askTime) // an error is Unknown
	return presence == neighbor.Absent
}
