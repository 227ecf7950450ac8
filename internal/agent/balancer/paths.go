package balancer

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/gateway"
	"linuxha/internal/driver/neighbor"
)

const (
	// askTime is how long a peer may take to answer a ping, and then ARP or NDP.
	askTime = 400 * time.Millisecond
	// Skipping a peer resets its connections, which would outlast a short stall. So it takes several
	// probes in a row to lose a path, and to trust it again.
	lostAfter, backAfter = 3, 2
)

// path is what the probes of one peer have shown.
type path struct {
	asking, lost bool
	contrary     int // results in a row that contradict lost
}

func (p *path) add(silent bool) {
	if p.contrary++; silent == p.lost {
		p.contrary = 0
	} else if silent && p.contrary == lostAfter || !silent && p.contrary == backAfter {
		p.lost, p.contrary = silent, 0
	}
}

// paths tests which peers this node reaches on the clients' network. Heartbeats do not show that,
// since they may use other links, and a peer that is not reached would swallow its share.
type paths struct {
	mu sync.Mutex
	to map[string]*path
}

// probe begins to ask each peer, unless it is still being asked. The first call continues from
// what an earlier daemon has reported.
func (p *paths) probe(at attachment, g Goal) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.to == nil {
		p.to = map[string]*path{}
		for name := range strings.FieldsSeq(g.Unreached) {
			p.to[name] = &path{lost: true}
		}
	}
	for name, peer := range g.Peers {
		if !answers(peer) {
			continue
		}
		if p.to[name] == nil {
			p.to[name] = &path{}
		}
		if to := p.to[name]; !to.asking {
			to.asking = true
			go func() {
				silent := isSilent(at.index, peer.Address)
				p.mu.Lock()
				defer p.mu.Unlock()
				to.asking = false
				to.add(silent)
			}()
		}
	}
}

// answers reports whether a peer is expected to.
func answers(peer cluster.Backend) bool { return !peer.Gone && peer.Address.IsValid() }

// lost returns the peers that should answer and do not, in order. It forgets those that are gone,
// so that a node that comes back is not skipped for having been off.
func (p *paths) lost(peers map[string]cluster.Backend) (names []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for name, to := range p.to {
		if !answers(peers[name]) {
			delete(p.to, name)
		} else if to.lost {
			names = append(names, name)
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
