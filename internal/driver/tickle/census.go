package tickle

import (
	"net/netip"
	"time"

	"github.com/vishvananda/netlink"

	"linuxha/internal/driver/sockets"
	"linuxha/internal/driver/syn"
)

const (
	// socketCost spaces the listings of a busy host, which bounds their CPU time and traffic.
	socketCost = time.Second / 2500
	// idleInterval is the time between listings without new connections. They only find the closed ones.
	idleInterval = time.Minute

	// awaited are the states in which the client may not have seen the server's FIN.
	awaited = 1<<netlink.TCP_ESTABLISHED | 1<<netlink.TCP_CLOSE_WAIT | 1<<netlink.TCP_FIN_WAIT1 | 1<<netlink.TCP_CLOSING | 1<<netlink.TCP_LAST_ACK
)

// census lists this host's connections. Its fields describe the last listing.
type census struct {
	at       time.Time
	accepted uint64
	sockets  int
	matches  int // also those above maxConnections
}

func (c *census) due(now time.Time) bool {
	age := now.Sub(c.at)
	if age < time.Duration(c.sockets)*socketCost {
		return false
	}
	accepted, known := sockets.Accepted()
	return !known || accepted != c.accepted || c.matches > 0 && age > idleInterval
}

func (c *census) take(now time.Time, watches func(netip.Addr) bool) (Lists, error) {
	*c = census{at: now}
	c.accepted, _ = sockets.Accepted()
	found := Lists{}
	return found, sockets.Each(awaited, func(s sockets.Socket) {
		c.sockets++
		if ip := s.Local.Addr(); watches(ip) && s.Remote.Addr() != ip {
			if c.matches++; c.matches <= maxConnections {
				found[ip] = append(found[ip], syn.Connection{Port: s.Local.Port(), Client: s.Remote})
			}
		}
	})
}
