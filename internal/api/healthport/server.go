package healthport

import (
	"errors"
	"maps"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"linuxha/internal/view/status"
)

// settleTime is how long a request waits for a provisional 503 to turn into a 200.
const settleTime = 2 * time.Second

// Node is the daemon whose status the ports report.
type Node interface {
	View() *status.View
	Changed() <-chan struct{}
}

// Server keeps a node's health ports. Set and Close must be called from one goroutine.
type Server struct {
	node      Node
	inherited Sockets
	ports     map[uint16]*port
	waiting   chan struct{} // bounds the requests that wait, which outlive a dropped connection

	mu        sync.Mutex
	resources map[uint16]string
	failures  map[uint16]error
}

// New returns a server without ports. Connections to the inherited sockets wait for the first Set.
func New(node Node, inherited Sockets) *Server {
	return &Server{node: node, inherited: inherited, ports: map[uint16]*port{}, waiting: make(chan struct{}, 4*maxConnections)}
}

// Set opens the ports of these resources, and closes all others. It reports whether all are open.
func (s *Server) Set(resources map[uint16]string) bool {
	for number, p := range s.ports {
		if resources[number] == "" {
			p.stop()
			p.working.Wait()
			delete(s.ports, number)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.resources, s.failures = resources, map[uint16]error{}
	for _, listener := range s.inherited.listeners() {
		if number := uint16(listener.Addr().(*net.TCPAddr).Port); resources[number] != "" && s.ports[number] == nil {
			s.serve(number, listener)
		} else {
			listener.Close()
		}
	}
	s.inherited = nil
	for number := range resources {
		if s.ports[number] != nil {
			continue
		}
		if listener, err := net.ListenTCP("tcp", &net.TCPAddr{Port: int(number)}); err == nil {
			s.serve(number, listener)
		} else if call, ok := errors.AsType[*os.SyscallError](err); ok {
			s.failures[number] = call.Err
		} else {
			s.failures[number] = err
		}
	}
	return len(s.failures) == 0
}

// Failures returns why ports are not open.
func (s *Server) Failures() map[uint16]error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.failures)
}

func (s *Server) serve(number uint16, listener *net.TCPListener) {
	p := &port{listener: listener, closing: make(chan struct{})}
	p.judge = func(target string) Reply {
		s.mu.Lock()
		resource := s.resources[number]
		s.mu.Unlock()
		return s.settled(resource, target, p.closing)
	}
	s.ports[number] = p
	p.working.Go(p.serve)
}

// settled judges a request, and waits for a moment if the reply is provisional.
func (s *Server) settled(resource, target string, closing <-chan struct{}) Reply {
	reply := s.judge(resource, target)
	if !reply.Provisional {
		return reply
	}
	select {
	case s.waiting <- struct{}{}:
		defer func() { <-s.waiting }()
	default:
		return reply
	}
	for late := time.After(settleTime); ; {
		changed := s.node.Changed()
		if reply = s.judge(resource, target); !reply.Provisional {
			return reply
		}
		select {
		case <-changed:
		case <-late:
			return reply
		case <-closing:
			return reply
		}
	}
}

func (s *Server) judge(resource, target string) Reply {
	v := s.node.View()
	if v.Resource(resource) == nil { // the daemon has dropped its state, or the port is about to close
		return Reply{Code: http.StatusServiceUnavailable}
	}
	return Judge(v, resource, target)
}

// Close answers the open connections, and returns the listening sockets. New connections queue
// there until the caller closes them or passes them on.
func (s *Server) Close() Sockets {
	sockets := s.inherited
	for _, p := range s.ports {
		if file, err := p.listener.File(); err == nil { // otherwise the successor binds the port again
			sockets = append(sockets, file)
		}
		p.stop()
	}
	for _, p := range s.ports {
		p.working.Wait()
	}
	return sockets
}
