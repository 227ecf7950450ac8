package protect

import (
	"errors"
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

// listeners returns the TCP and UDP sockets of some units, on the nodes that run them.
func listeners(units []Unit) (tcp, udp []netip.AddrPort) {
	for _, u := range units {
		for _, h := range u.Active() {
			tcp, udp = append(tcp, h.Listens...), append(udp, h.ListensUDP...)
		}
	}
	return tcp, udp
}

// checkListeners refuses a service that is certain not to answer at the virtual IP. Some servers bind
// each address as it appears, so JudgeListeners decides the other cases when the address is up.
func (d *draft) checkListeners() error {
	for _, u := range d.units {
		if err := errors.Join(d.checkHealthPort(u), d.checkPorts(d.p, u)); err != nil {
			return err
		}
	}
	all := slices.Concat(listeners(d.units))
	if d.OffersPorts() && len(all) > 0 && !slices.ContainsFunc(all, d.isPublic) {
		return fmt.Errorf("on %s: %s listens on %v, so it would not answer at %v; make it listen on all addresses", d.holder().Name, d.Unit, all[0], d.Front())
	}
	return nil
}

// OffersPorts reports whether clients are to reach the request's units. Units that join a service
// with an address may be its workers.
func (r Request) OffersPorts() bool { return r.Service == "" || r.AddsAddress() }

func (r Request) isPublic(l netip.AddrPort) bool {
	return !l.Addr().IsLoopback() && l.Addr().Is4() == r.virtual().Is4()
}

// JudgeListeners adds to an outcome what the units' sockets show, once the virtual IP is up.
func (r Request) JudgeListeners(units []Unit, o *Outcome) {
	tcp, udp := listeners(units)
	// A server that uses TCP often has a UDP socket only for its own queries.
	served := tcp
	if !slices.ContainsFunc(tcp, r.isPublic) {
		served = udp
	}
	open := cluster.OpenPorts(served, r.virtual())
	for _, l := range served {
		switch {
		case !r.isPublic(l) || slices.Contains(open, l.Port()):
		case open == nil && r.OffersPorts():
			o.Problem = fmt.Sprintf("it listens on %v, and not at %s; make it listen on all addresses", l, r.Front())
		default:
			o.Warnings = append(o.Warnings, fmt.Sprintf("port %d does not answer at %s, because it is bound to %v", l.Port(), r.Front(), l.Addr()))
		}
	}
}

// checkPorts refuses a unit that would not answer at the virtual IP in the same way on every node.
func (r Request) checkPorts(p *Proposal, u Unit) error {
	hosts := u.Hosts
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
			needed := open == nil || !l.Addr().IsLoopback() && r.Checks == nil && (l.Port() == 80 || l.Port() == 443)
			// Unlike a web server, another may bind the address when it appears.
			mayFollow := !u.isWebServer() && r.bindsOwnAddress(h, l.Port())
			if u.isWebServer() && needed || slices.Contains(served, l.Port()) && !mayFollow {
				return fmt.Errorf("on %s: %s listens on %v, so it would not answer at %v; make it listen on all addresses", h.Name, u.Name, l, r.Front())
			}
		}
	}
	for _, h := range hosts {
		if err := r.comparePorts(p, u, h); err != nil {
			return err
		}
	}
	return nil
}

// bindsOwnAddress reports whether a port has a socket for one of the host's own addresses.
func (r Request) bindsOwnAddress(h Host, port uint16) bool {
	return slices.ContainsFunc(h.Listens, func(l netip.AddrPort) bool {
		return l.Port() == port && r.isPublic(l) && !l.Addr().IsUnspecified() && l.Addr() != r.virtual()
	})
}

// comparePorts tests that all hosts can offer the ports of h.
func (r Request) comparePorts(p *Proposal, u Unit, h Host) error {
	virtual, sysctl := r.virtual(), "net.ipv4.ip_nonlocal_bind=1"
	if virtual.Is6() {
		sysctl = "net.ipv6.ip_nonlocal_bind=1"
	}
	for _, port := range cluster.OpenPorts(h.Listens, virtual) {
		bound := r.Address != "" && slices.Contains(h.Listens, netip.AddrPortFrom(virtual, port))
		if !u.isWebServer() && r.bindsOwnAddress(h, port) {
			continue
		}
		for _, other := range u.Hosts {
			switch {
			case other.Active && u.isWebServer() && !slices.Contains(cluster.OpenPorts(other.Listens, virtual), port):
				return fmt.Errorf("%s listens on port %d on %s, but not on %s; give it the same configuration on all nodes, and reload it", u.Name, port, h.Name, other.Name)
			case !bound || other.NonlocalBind || r.bindsVirtualIP(u):
			case !other.Active:
				return fmt.Errorf("%s binds %v, so it cannot start on %s without that address; make it listen on all addresses, or set the sysctl %s on all nodes", u.Name, virtual, other.Name, sysctl)
			default: // it has managed to, perhaps with IP_FREEBIND
				p.warn("%s binds %v, so its next start on %s may fail; set the sysctl %s there", u.Name, virtual, other.Name, sysctl)
			}
		}
		if bound && !slices.ContainsFunc(h.Sites, func(s site) bool { return s.Port == port && s.Check != nil }) {
			p.warn("port %d is not checked, because %s binds it only to %v; make it listen on the loopback address too", port, u.Name, virtual)
		}
	}
	return nil
}
