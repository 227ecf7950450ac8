package stream

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
)

// maxCallers bounds the connections on which somebody has shown a right to use the API.
const maxCallers = 1024

// Web is the share of the port that speaks HTTPS: every connection that asks for none of the
// cluster's own protocols. It is a net.Listener.
type Web struct {
	listener *Listener
	config   func(*tls.ClientHelloInfo) (*tls.Config, error)
	callers  places
	conns    chan net.Conn
	closed   chan struct{}
	closing  sync.Once
}

// Web begins to take such connections; config says how TLS is spoken on each.
func (l *Listener) Web(config func(*tls.ClientHelloInfo) (*tls.Config, error)) *Web {
	w := &Web{listener: l, config: config, callers: places{limit: maxCallers}, conns: make(chan net.Conn), closed: make(chan struct{})}
	l.web.Store(w)
	return w
}

// Accept returns the next connection, after its handshake.
func (w *Web) Accept() (net.Conn, error) {
	select {
	case conn := <-w.conns:
		return conn, nil
	case <-w.closed:
		return nil, net.ErrClosed
	}
}

// Close ends Accept; the port stays open for the cluster.
func (w *Web) Close() error {
	w.closing.Do(func() { close(w.closed) })
	return nil
}

// Addr is that of the first link.
func (w *Web) Addr() net.Addr { return w.listener.sockets[0].Addr() }

// Known says that conn is not a stranger's, so that strangers cannot crowd it out.
func (w *Web) Known(conn *tls.Conn) {
	if w.listener.places.leave(conn.NetConn()) {
		w.callers.take(conn.NetConn())
	}
}

// serve hands conn to Accept, and returns when it is closed.
func (w *Web) serve(conn *tls.Conn, raw *accepted) {
	defer w.callers.leave(raw)
	select {
	case w.conns <- conn:
		<-raw.closed
	case <-raw.closed:
	case <-w.closed:
		conn.Close()
	}
}

// accepted is a connection whose end can be waited for.
type accepted struct {
	quietConn
	closed  chan struct{}
	closing sync.Once
}

func (c *accepted) Close() error {
	c.closing.Do(func() { close(c.closed) })
	return c.TCPConn.Close()
}

// ours tells whether any of the protocols is one between nodes, of whichever version.
func ours(protocols ...string) bool {
	return slices.ContainsFunc(protocols, func(p string) bool { return strings.HasPrefix(p, "ha-") })
}

// answerPlain tells who has come without TLS what is wrong.
func answerPlain(handshake error) {
	if e, is := errors.AsType[tls.RecordHeaderError](handshake); is && e.Conn != nil {
		io.WriteString(e.Conn, "HTTP/1.0 400 Bad Request\r\nContent-Length: 35\r\n\r\nThis port speaks TLS: use https://\n")
	}
}
