// Package stream carries everything but heartbeats: TLS 1.3 between nodes that
// know each other by the cluster's own authority, over whichever link works.
// One TCP port serves all protocols; ALPN tells them apart.
package stream

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/internal/driver/keys"
)

// Protocols on the port, as ALPN names them.
const (
	ProtocolNode  = "ha-node/1"
	ProtocolJoin  = "ha-join/1"
	ProtocolCheck = "ha-check/1" // a member asks what this host could run
	ProtocolReach = "ha-reach/1" // a member asks whether this host reaches a gateway or disk
	ProtocolHost  = "ha-host/1"  // a member passes on what people ask of this host

	ProtocolClients = "ha-clients/1" // a member lists the connections to its virtual IPs
	ProtocolMember  = "ha-member/1"  // a node asks whether it is still a member
	ProtocolMigrate = "ha-migrate/1" // a live migration from a member to this node
	ProtocolVolume  = "ha-volume/1"  // the two nodes of a mirrored volume ask about each other's disk
	ProtocolFiles   = "ha-files/1"   // members compare and copy the files of files blocks

	// ProtocolKeys has members share keys. Its handler gets certificates that nobody has checked.
	ProtocolKeys = "ha-keys/1"
)

const handshakeTime = 5 * time.Second

// Handler serves one connection and closes it. Peer is the node whose
// certificate opened it, "" where none was shown.
type Handler func(conn *tls.Conn, peer string)

// Listener accepts connections on every link.
type Listener struct {
	identity *keys.Identity
	log      *slog.Logger
	sockets  []net.Listener
	places   places
	web      atomic.Pointer[Web]
	done     sync.WaitGroup

	mu       sync.Mutex // guards what follows
	handlers map[string]Handler
	foreign  func(from netip.Addr, cluster string)
	open     map[net.Conn][]*x509.Certificate // with what a node has shown there
	holders  []string
	closed   bool
}

// Listen binds the port on each of the addresses. Nothing is served before Handle.
func Listen(identity *keys.Identity, local []netip.AddrPort, log *slog.Logger) (*Listener, error) {
	l := &Listener{
		identity: identity, log: log, handlers: map[string]Handler{}, open: map[net.Conn][]*x509.Certificate{},
	}
	config := net.ListenConfig{Control: control(freeBind, smallSegments)}
	config.SetMultipathTCP(false) // most kernels refuse smallSegments for it
	for i, address := range local {
		if slices.Contains(local[:i], address) {
			continue // a link has two numbers while it gets another one
		}
		socket, err := config.Listen(context.Background(), "tcp", address.String())
		if err != nil {
			return nil, errors.Join(fmt.Errorf("listen on %s: %w", address, err), l.Close())
		}
		l.sockets = append(l.sockets, socket)
	}
	for _, socket := range l.sockets {
		l.done.Go(func() { l.accept(socket) })
	}
	return l, nil
}

// Handle says who serves a protocol.
func (l *Listener) Handle(protocol string, h Handler) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.handlers[protocol] = h
}

// HandleForeign says who is told of nodes of other clusters that come here.
func (l *Listener) HandleForeign(told func(from netip.Addr, cluster string)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.foreign = told
}

// SetHolders names the members' keys after a rotation. Whoever else has connected under an
// authority that counts no more loses the connection.
func (l *Listener) SetHolders(hashes []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.holders = hashes
	for conn, shown := range l.open {
		if len(shown) == 0 || slices.Contains(hashes, keys.Hash(shown[0])) {
			continue
		}
		if _, err := l.identity.Verify(shown); err != nil {
			conn.Close()
		}
	}
}

// refused notes a handshake that failed: perhaps it was a node of another cluster.
func (l *Listener) refused(conn *tls.Conn, err error) {
	l.log.Debug("connection refused", "from", conn.RemoteAddr().String(), "error", err)
	l.mu.Lock()
	told, shown := l.foreign, conn.ConnectionState().PeerCertificates
	if len(shown) > 0 && slices.Contains(l.holders, keys.Hash(shown[0])) {
		told = nil // a member that has missed a rotation
	}
	l.mu.Unlock()
	from, isIP := conn.RemoteAddr().(*net.TCPAddr)
	if cluster, ok := keys.ClusterOf(shown); ok && isIP && told != nil {
		told(from.AddrPort().Addr().Unmap(), cluster)
	}
}

func (l *Listener) accept(socket net.Listener) {
	for {
		tcp, err := socket.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			l.log.Warn("accept connection", "on", socket.Addr().String(), "error", err)
			time.Sleep(50 * time.Millisecond) // out of file descriptors: let some go
			continue
		}
		conn := &accepted{quietConn: quietConn{tcp.(*net.TCPConn)}, closed: make(chan struct{})}
		if !l.track(conn, nil) {
			conn.Close()
			continue
		}
		l.places.take(conn)
		l.done.Go(func() {
			defer l.untrack(conn)
			l.serve(conn)
		})
	}
}

func (l *Listener) track(conn net.Conn, shown []*x509.Certificate) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return false
	}
	l.open[conn] = shown
	return true
}

func (l *Listener) untrack(conn net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.open, conn)
}

func (l *Listener) serve(raw *accepted) {
	defer l.places.leave(raw)
	conn := tls.Server(raw, l.config())
	conn.SetDeadline(time.Now().Add(handshakeTime))
	err := conn.Handshake()
	if err != nil {
		l.refused(conn, err)
		answerPlain(err)
		conn.Close()
		return
	}
	conn.SetDeadline(time.Time{})
	state := conn.ConnectionState()
	if web := l.web.Load(); web != nil && !ours(state.NegotiatedProtocol) {
		web.serve(conn, raw)
		return
	}
	peer := ""
	if len(state.PeerCertificates) > 0 && state.NegotiatedProtocol != ProtocolKeys {
		l.track(raw, state.PeerCertificates)
		if peer, err = l.identity.Verify(state.PeerCertificates); err != nil {
			conn.Close()
			return
		}
		l.places.leave(raw) // this is no stranger
	}
	l.mu.Lock()
	handler := l.handlers[state.NegotiatedProtocol]
	l.mu.Unlock()
	if handler == nil {
		conn.Close()
		return
	}
	handler(conn, peer)
}

// config asks nodes for their certificate, and lets others come without.
func (l *Listener) config() *tls.Config {
	base := &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{l.identity.Certificate()},
		ClientAuth: tls.RequestClientCert, SessionTicketsDisabled: true,
	}
	l.mu.Lock()
	for protocol := range l.handlers {
		base.NextProtos = append(base.NextProtos, protocol)
	}
	l.mu.Unlock()
	base.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if web := l.web.Load(); web != nil && !ours(hello.SupportedProtos...) {
			return web.config(hello)
		}
		return nil, nil
	}
	base.VerifyConnection = func(state tls.ConnectionState) error {
		if len(state.PeerCertificates) > 0 && state.NegotiatedProtocol != ProtocolKeys {
			_, err := l.identity.Verify(state.PeerCertificates)
			return err
		}
		if state.NegotiatedProtocol == ProtocolNode {
			return errors.New("a node has to show its certificate")
		}
		return nil
	}
	return base
}

// Close ends listening and every connection, and waits for their handlers.
func (l *Listener) Close() error {
	l.mu.Lock()
	l.closed = true
	var errs []error
	for _, socket := range l.sockets {
		errs = append(errs, socket.Close())
	}
	for conn := range l.open {
		conn.Close()
	}
	l.mu.Unlock()
	l.done.Wait()
	return errors.Join(errs...)
}
