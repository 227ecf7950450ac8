package check

import (
	"context"
	"net/netip"
	"slices"
	"strconv"

	"linuxha/internal/cluster"
)

// mostSuggested bounds the ports that are tried.
const mostSuggested = 4

// Suggest returns the most telling check that a server with these sockets passes now, or nil. It
// connects over the loopback interface in the family of the virtual IP. Unless the server is known
// to speak HTTP, only the usual ports get a request: others may log one as an attack.
func Suggest(ctx context.Context, listens []netip.AddrPort, virtual netip.Addr, web bool) *cluster.Check {
	loopback := netip.IPv6Loopback()
	if virtual.Is4() {
		loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	var ports []uint16
	for _, l := range listens {
		if l.Addr().IsUnspecified() && !slices.Contains(ports, l.Port()) && len(ports) < mostSuggested {
			ports = append(ports, l.Port())
		}
	}
	var requests, connections []cluster.Check
	for _, port := range ports {
		address := netip.AddrPortFrom(loopback, port).String()
		url := "http://" + address + "/"
		if virtual.Is4() {
			address = strconv.Itoa(int(port))
		}
		if virtual.Is4() && port == 80 {
			url = "/"
		}
		if web || slices.Contains([]uint16{80, 8000, 8080}, port) {
			// A server that answers 403 or 404 works, although it has no front page.
			requests = append(requests, cluster.Check{HTTP: url}, cluster.Check{HTTP: url, Status: "200-499"})
		}
		connections = append(connections, cluster.Check{TCP: address})
	}
	for _, c := range append(requests, connections...) {
		if Try(ctx, c) == "" && ctx.Err() == nil {
			return &c
		}
	}
	return nil
}
