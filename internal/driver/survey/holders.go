package survey

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"linuxha/internal/driver/gateway"
	"linuxha/internal/driver/neighbor"
)

// Holders follows whether virtual IPs on other nodes answer this one, by ARP or neighbor discovery.
// One goroutine calls Probe, and any may call Lost.
type Holders struct {
	mu      sync.Mutex
	records map[Held]gateway.Record
}

// Held is an address of a resource that another node holds.
type Held struct {
	Resource string
	Address
}

// Probe asks for each address once, and forgets all others. An address in whose network this host has
// none of its own cannot be asked for, and so is never lost.
func (h *Holders) Probe(ctx context.Context, addresses []Held) {
	presences := make([]neighbor.Presence, len(addresses))
	var probes sync.WaitGroup
	for i, a := range addresses {
		probes.Go(func() {
			if device, err := net.InterfaceByName(a.Interface); err == nil { // the speaker reports a missing one
				presences[i], _ = neighbor.Find(ctx, device.Index, []netip.Addr{a.IP}, gateway.Interval)
			}
		})
	}
	probes.Wait()

	h.mu.Lock()
	defer h.mu.Unlock()
	records := map[Held]gateway.Record{}
	for i, a := range addresses {
		if presences[i] != neighbor.Unknown {
			r := h.records[a]
			r.Add(time.Now(), presences[i] == neighbor.Present)
			records[a] = r
		}
	}
	h.records = records
}

// Lost returns the addresses that used to answer, and no longer do, in a stable order.
func (h *Holders) Lost() (lost []Held) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for a, r := range h.records {
		if r.Lost() {
			lost = append(lost, a)
		}
	}
	slices.SortFunc(lost, func(a, b Held) int { return a.IP.Compare(b.IP) })
	return lost
}
