package protect

import (
	"fmt"
	"net/netip"
	"slices"

	"linuxha/internal/cluster"
)

func (r Request) virtual() netip.Addr {
	if r.Address == "" {
		return netip.IPv4Unspecified()
	}
	address, _ := cluster.ParseAddress(r.Address)
	return address.Addr()
}

// checkPorts refuses a unit that would not answer at the virtual IP in the same way on every node.
func (r Request) checkPorts(p *Proposal, hosts []Host) error {
	virtual := r.virtual()
	var served []uint16 // by some host
	for _, h := range hosts {
		served = append(served, cluster.OpenPorts(h.Listens, virtual)...)
	}
	for _, h := range hosts {
		open := cluster.OpenPorts(h.Listens, virtual)
		for _, l := range h.Listens {
			if slices.Contains(open, l.Port()) {
				continue
			}
			public := !l.Addr().IsLoopback()
			if open == nil || slices.Contains(served, l.Port()) || public && r.Checks == nil && (l.Port() == 80 || l.Port() == 443) {
				return fmt.Errorf("on %s: %s listens on %v, so it would not answer at %v; make it listen on all addresses", h.Name, r.Unit, l, r.Front())
			}
			if public {
				p.warn("port %d will not answer at %v, because %s binds it to another address", l.Port(), r.Front(), r.Unit)
			}
		}
	}
	for _, h := range hosts {
		if err := r.comparePorts(p, h, hosts); err != nil {
			return err
		}
	}
	return nil
}

// comparePorts tests that all hosts can offer the ports of h.
func (r Request) comparePorts(p *Proposal, h Host, hosts []Host) error {
	virtual, sysctl := r.virtual(), "net.ipv4.ip_nonlocal_bind=1"
	if virtual.Is6() {
		sysctl = "net.ipv6.ip_nonlocal_bind=1"
	}
	for _, port := range cluster.OpenPorts(h.Listens, virtual) {
		bound := r.Address != "" && slices.Contains(h.Listens, netip.AddrPortFrom(virtual, port))
		for _, other := range hosts {
			switch {
			case other.Active && r.web(h) && !slices.Contains(cluster.OpenPorts(other.Listens, virtual), port):
				return fmt.Errorf("%s listens on port %d on %s, but not on %s; give it the same configuration on all nodes, and reload it", r.Unit, port, h.Name, other.Name)
			case !bound || other.NonlocalBind:
			case !other.Active:
				return fmt.Errorf("%s binds %v, so it cannot start on %s without that address; make it listen on all addresses, or set the sysctl %s on all nodes", r.Unit, virtual, other.Name, sysctl)
			default: // it has managed to, perhaps with IP_FREEBIND
				p.warn("%s binds %v, so its next start on %s may fail; set the sysctl %s there", r.Unit, virtual, other.Name, sysctl)
			}
		}
		if bound && !slices.ContainsFunc(h.Sites, func(s site) bool { return s.Port == port }) {
			p.warn("port %d is not checked, because %s binds it only to %v; make it listen on the loopback address too", port, r.Unit, virtual)
		}
	}
	return nil
}
