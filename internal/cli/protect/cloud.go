package protect

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// HasFront reports whether the request specifies how clients find the service.
func (r Request) HasFront() bool { return r.Address != "" || r.Claim != "" || r.HealthPort != 0 }

// AddsAddress reports whether a completed request needs a new virtual IP.
func (r Request) AddsAddress() bool { return r.addressID == "" && (r.Address != "" || r.Claim != "") }

// Front names where the clients arrive.
func (r Request) Front() string {
	if r.HealthPort != 0 {
		return "the load balancer's target address"
	}
	address, _, _ := strings.Cut(r.Address, "/")
	return cmp.Or(address, "the claimed address")
}

func (r Request) checkHealthPort(u Unit) error {
	for _, h := range u.Hosts {
		if slices.ContainsFunc(h.Listens, func(l netip.AddrPort) bool { return l.Port() == r.HealthPort }) {
			return fmt.Errorf("%s listens on port %d on %s; --health-port needs an unused port, such as 62500", u.Name, r.HealthPort, h.Name)
		}
	}
	return nil
}

// describeFront returns the sentence about how clients find the service.
func (r Request) describeFront(h Host) string {
	switch {
	case r.HealthPort != 0:
		return fmt.Sprintf("Have your load balancer request http://NODE:%d/ from every node, and use those that return 200.\nFirewalls must open port %[1]d to it, and to the other nodes.", r.HealthPort)
	case r.Claim == "":
		return fmt.Sprintf("%s is free on %s.", r.Address, h.Interface)
	case r.Address == "":
		return "No address is added to the hosts. The claim command redirects the clients now, and after each takeover."
	}
	return fmt.Sprintf("%s goes on %s, and the claim command redirects it now, and after each takeover.", r.Address, h.Interface)
}

// judgeClaims overrides an outcome with what the nodes report about their commands.
func (p *Proposal) judgeClaims(s *cluster.State, o *Outcome) {
	for i := range s.Members {
		switch m, r := &s.Members[i], s.Members[i].Claim(p.Address); {
		case r.Holds && r.Failure != "":
			o.Problem = fmt.Sprintf("%s cannot claim the address: %s; its output is in 'journalctl -u ha' there", m.Name, r.Failure)
		case r.Holds && !r.Delivered:
			o.Problem, o.Claiming = m.Name+" has not claimed the address yet", true
		case r.Unverified != "":
			o.Warnings = append(o.Warnings, fmt.Sprintf("on %s: %s", m.Name, r.Unverified))
		}
	}
}
