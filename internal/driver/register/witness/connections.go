package witness

import (
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"sync"
)

// The limits on open connections. A node has one, for the time of a request.
const (
	MaxConnections = 512
	MaxPerAddress  = 64
)

// connections closes those beyond the limits, so that memory is bounded and one host cannot
// shut out the others.
type connections struct {
	log    *slog.Logger
	logged throttle

	mu        sync.Mutex
	open      map[net.Conn]bool
	byAddress map[string]int
}

func newConnections(log *slog.Logger) *connections {
	return &connections{log: log, open: map[net.Conn]bool{}, byAddress: map[string]int{}}
}

// track is an http.Server's ConnState.
func (c *connections) track(conn net.Conn, state http.ConnState) {
	address, _, _ := net.SplitHostPort(conn.RemoteAddr().String())
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case state == http.StateNew && (len(c.open) >= MaxConnections || c.byAddress[address] >= MaxPerAddress):
		_ = conn.(*tls.Conn).NetConn().Close()
		if c.logged.due() {
			c.log.Warn("too many connections; closing new ones", "from", address, "open", len(c.open))
		}
	case state == http.StateNew:
		c.open[conn] = true
		c.byAddress[address]++
	case state == http.StateClosed && c.open[conn]:
		delete(c.open, conn)
		if c.byAddress[address]--; c.byAddress[address] == 0 {
			delete(c.byAddress, address)
		}
	}
}
