package httpstore

import (
	"context"
	"net"
	"sync"
	"time"
)

// servers has a *server for each host name. It outlives the clients, which last for one request.
var servers sync.Map

// server remembers the addresses of a host name, so that a failover needs no name server.
type server struct {
	name string

	mu        sync.Mutex
	addresses []string      // of the last lookup that succeeded
	err       error         // of the last lookup
	lookup    chan struct{} // closed when the running lookup ends; nil if none runs
}

func serverNamed(name string) *server {
	s, _ := servers.LoadOrStore(name, &server{name: name})
	return s.(*server)
}

func (s *server) last() ([]string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.addresses, s.err
}

// refresh starts a lookup unless one is running. It outlasts the request, to serve the next one.
func (s *server) refresh() (done <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lookup == nil {
		s.lookup = make(chan struct{})
		go func() {
			addresses, err := net.LookupHost(s.name)
			s.mu.Lock()
			defer s.mu.Unlock()
			if s.err = err; err == nil {
				s.addresses = addresses
			}
			close(s.lookup)
			s.lookup = nil
		}()
	}
	return s.lookup
}

// resolve returns the current addresses, or after wait the last known ones. The resolver takes 5 s
// to give up on a name server, which is more than a failover has.
func (s *server) resolve(ctx context.Context, wait time.Duration) ([]string, error) {
	var enough <-chan time.Time
	if known, _ := s.last(); known != nil {
		enough = time.After(wait)
	}
	select {
	case <-s.refresh():
	case <-enough:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	addresses, err := s.last()
	if addresses == nil {
		return nil, err
	}
	return addresses, nil
}

// dial returns the first connection that any address accepts. net.Dialer would spend the whole
// timeout on a first address that does not respond.
func (s *server) dial(ctx context.Context, port string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	// A read and a write share one timeout. Each may lose this much to the lookup, and again to
	// addresses that do not respond.
	wait := timeout / 15
	addresses, err := s.resolve(ctx, wait)
	if err != nil {
		return nil, err
	}
	connected, failed := make(chan net.Conn), make(chan error, len(addresses))
	for i, address := range addresses {
		attempt := time.AfterFunc(wait*time.Duration(i)/time.Duration(len(addresses)), func() {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(address, port))
			if err != nil {
				failed <- err
				return
			}
			select {
			case connected <- conn:
			case <-ctx.Done():
				_ = conn.Close()
				failed <- ctx.Err()
			}
		})
		defer attempt.Stop()
	}
	for range addresses {
		select {
		case conn := <-connected:
			return conn, nil
		case err = <-failed:
		}
	}
	return nil, err
}
