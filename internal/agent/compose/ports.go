package compose

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// publishedPort is a port of the host that leads to a container.
type publishedPort struct {
	outside netip.AddrPort
	inside  netip.AddrPort // zero if the container has no address
	isTCP   bool
}

func (c container) publishedPorts() (ports []publishedPort) {
	for name, bindings := range c.NetworkSettings.Ports {
		number, protocol, _ := strings.Cut(name, "/")
		for _, b := range bindings {
			host, _ := netip.ParseAddr(cmp.Or(b.HostIP, "0.0.0.0")) // withPort notices the error.
			if outside := withPort(host, b.HostPort); outside.IsValid() {
				ports = append(ports, publishedPort{outside, withPort(c.address(), number), protocol == "tcp"})
			}
		}
	}
	return ports
}

// withPort returns the zero value unless both parts are valid.
func withPort(address netip.Addr, port string) netip.AddrPort {
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil || !address.IsValid() {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(address, uint16(number))
}

// address returns the one to which Docker forwards: that in the first network which has a gateway.
func (c container) address() netip.Addr {
	networks := c.NetworkSettings.Networks
	for _, name := range slices.Sorted(maps.Keys(networks)) {
		if networks[name].Gateway.IsValid() {
			return networks[name].IPAddress
		}
	}
	return netip.Addr{}
}

// receives reports whether the TCP connections to an address arrive at the port.
func (p publishedPort) receives(address netip.AddrPort) bool {
	hasHost := p.outside.Addr().IsUnspecified() || p.outside.Addr() == address.Addr()
	return p.isTCP && hasHost && p.outside.Port() == address.Port()
}

// leadsNowhere reports whether only Docker's proxy listens, as on the port of a debugger that is turned off. A port
// on one of the host's other addresses is never left out, because the project needs that address.
func (p publishedPort) leadsNowhere(ctx context.Context) bool {
	isProxied := p.outside.Addr().IsUnspecified() || p.outside.Addr().IsLoopback()
	if !isProxied || !p.inside.IsValid() {
		return false
	}
	dialer := net.Dialer{Timeout: time.Second}
	conn, err := dialer.DialContext(ctx, "tcp", p.inside.String())
	if err == nil {
		conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// Forwarded returns the port of a project's container that receives the connections to an address, or the zero value.
func (a *Agent) Forwarded(id string, address netip.AddrPort) netip.AddrPort {
	var ports []publishedPort
	a.withRunOf(id, func(r *run) {
		for _, m := range r.members {
			ports = append(ports, m.publishedPorts()...)
		}
	})
	for _, port := range ports {
		if port.receives(address) {
			return port.inside
		}
	}
	return netip.AddrPort{}
}
