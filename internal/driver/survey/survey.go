// Package survey tells whether this host reaches the clients' network: the interfaces of the
// virtual IPs or, without any, those of the cluster links.
package survey

import (
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/internal/core/event"
	"linuxha/internal/driver/neighbor"
)

// Address is an IP address with the interface that it uses on this host.
type Address struct {
	IP        netip.Addr
	Interface string // "": none at present
}

// Surveyor surveys the clients' network. Its methods may be called from any goroutine.
type Surveyor struct {
	links      []netip.Addr
	virtualIPs func() ([]Address, error)
	log        *slog.Logger
	lastError  atomic.Value // string

	reading sync.Mutex               // held while the kernel is asked; guards seen
	seen    map[netip.Addr]uplink    // the addresses that have had an interface
	latest  atomic.Pointer[[]uplink] // those of the clients' network, at least one; nil before the first reading
}

// New returns a Surveyor for a node with these link addresses. virtualIPs is called for each survey.
func New(links []netip.Addr, virtualIPs func() ([]Address, error), log *slog.Logger) *Surveyor {
	return &Surveyor{links: links, virtualIPs: virtualIPs, log: log}
}

// Survey fills in everything but Stalled. peer has the link addresses of a silent peer, if there is
// one. It returns when the answer is known, or ctx ends.
func (s *Surveyor) Survey(ctx context.Context, peer []netip.Addr) event.Surveyed {
	if !slices.ContainsFunc(s.links, func(a netip.Addr) bool { return !a.IsLoopback() }) {
		return event.Surveyed{} // all nodes are on this host, so the network favours none
	}
	s.refresh(ctx)
	uplinks := s.latest.Load()
	if uplinks == nil {
		return event.Surveyed{}
	}
	answer := event.Surveyed{NoCarrier: !slices.ContainsFunc(*uplinks, func(u uplink) bool { return u.carrier })}
	best := slices.MaxFunc(*uplinks, func(a, b uplink) int { return a.rank() - b.rank() })
	if best.hasGateway() {
		answer.Gateway = best.gateway.Address.String()
	}
	if best.hasGateway() && best.carrier {
		found := make(chan neighbor.Presence, 1)
		go func() { found <- s.find(ctx, best.gateway.Interface, peer) }()
		var err error
		answer.Answered, err = best.gateway.Ping(ctx)
		s.report(err)
		select {
		case p := <-found:
			answer.Present, answer.Absent = p == neighbor.Present, p == neighbor.Absent
		case <-ctx.Done():
		}
	}
	return answer
}

// find looks for the peer on an interface, for most of the time that ctx has left.
func (s *Surveyor) find(ctx context.Context, index int, peer []netip.Addr) neighbor.Presence {
	deadline, limited := ctx.Deadline()
	if len(peer) == 0 || !limited {
		return neighbor.Unknown
	}
	presence, err := neighbor.Find(ctx, index, peer, time.Until(deadline)*3/4)
	s.report(err)
	return presence
}

// refresh updates latest. It leaves half of ctx's time for the gateway: netlink can block for
// seconds, and a routing table can be huge. The previous reading stands in meanwhile.
func (s *Surveyor) refresh(ctx context.Context) {
	if !s.reading.TryLock() {
		return
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer s.reading.Unlock()
		s.report(s.read())
	}()
	var half <-chan time.Time
	if deadline, ok := ctx.Deadline(); ok {
		half = time.After(time.Until(deadline) / 2)
	}
	select {
	case <-done:
	case <-half:
	case <-ctx.Done():
	}
}

// report logs an error, unless it repeats the previous one.
func (s *Surveyor) report(err error) {
	if err != nil && s.lastError.Swap(err.Error()) != err.Error() {
		s.log.Warn("cannot test whether this node reaches the clients' network", "error", err)
	}
}
