package check

import (
	"context"
	"net/netip"

	"linuxha/internal/cluster"
)

// probe runs a check of a resource once. Docker's proxy accepts a connection while nothing listens behind it, so
// a forwarded port passes only if its target does too.
func (s *Supervisor) probe(ctx context.Context, resource string, c cluster.Check, take func(outcome)) {
	report := func(o outcome) {
		o.restarted = s.o.LastRestart(resource)
		take(o)
	}
	s.o.probe(ctx, c, func(o outcome) {
		target := s.targetOf(resource, c)
		if o.verdict != passed || !target.IsValid() {
			report(o)
			return
		}
		behind := c
		behind.TCP = target.String()
		s.o.probe(ctx, behind, report)
	})
}

// targetOf returns the zero value unless a check connects to a forwarded port.
func (s *Supervisor) targetOf(resource string, c cluster.Check) netip.AddrPort {
	if c.TCP == "" {
		return netip.AddrPort{}
	}
	host, _ := netip.ParseAddr(c.Target()) // A name matches the ports that are published on all addresses.
	return s.o.Forwarded(resource, netip.AddrPortFrom(host, uint16(cluster.CheckPort(c))))
}
