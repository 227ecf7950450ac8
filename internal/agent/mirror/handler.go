package mirror

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// When a primary loses its peer, the kernel freezes its writes and runs the fence-peer handler. That
// handler is this binary. It sends the volume's name to the daemon, and exits with the byte that it gets back.

// HandlerCommand makes this binary the handler.
const HandlerCommand = "agent-volume"

// The handler's exit codes. DRBD also thaws the writes after 3, 5 and 7, so no other code may be used.
const (
	exitUnchanged    = 1
	exitPeerOutdated = 4
)

const (
	handlerPause = 200 * time.Millisecond
	// maxNameLength bounds what the daemon reads from a handler.
	maxNameLength = 1024
)

// CallDaemon is the handler, and returns its exit code. It waits without a limit, because the daemon
// may be restarting or lack quorum.
func CallDaemon(socket, id string) int {
	for ; ; time.Sleep(handlerPause) {
		answer, err := askDaemon(socket, id)
		switch {
		case err == nil && answer == exitPeerOutdated:
			return exitPeerOutdated
		case err == nil:
			return exitUnchanged
		}
	}
}

func askDaemon(socket, id string) (byte, error) {
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: socket, Net: "unix"})
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, id); err != nil {
		return 0, err
	}
	if err := conn.CloseWrite(); err != nil {
		return 0, err
	}
	var answer [1]byte
	_, err = io.ReadFull(conn, answer[:])
	return answer[0], err
}

// handlerSocket accepts the calls for all volumes. Its directory admits only root.
type handlerSocket struct {
	path string
	// deliver takes over a call, or returns false if the volume is unknown.
	deliver func(id string, call net.Conn) bool

	mu       sync.Mutex
	listener *net.UnixListener
}

// open listens, unless it does already and the socket's file exists. It reports whether it has begun to.
func (s *handlerSocket) open() (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := os.Stat(s.path); err == nil && s.listener != nil {
		return false, nil
	}
	if s.listener != nil {
		s.listener.Close()
	}
	if err := os.MkdirAll(filepath.Dir(s.path), 0o700); err != nil {
		return false, err
	}
	_ = os.Remove(s.path) // An earlier daemon may have left it. Otherwise the next call fails.
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: s.path, Net: "unix"})
	if err != nil {
		return false, err
	}
	s.listener = listener
	go s.accept(listener)
	return true, nil
}

func (s *handlerSocket) accept(listener net.Listener) {
	for {
		call, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			time.Sleep(handlerPause)
			continue
		}
		go func() {
			id, err := io.ReadAll(io.LimitReader(call, maxNameLength))
			if err != nil || !s.deliver(string(id), call) {
				call.Close() // The handler calls again.
			}
		}()
	}
}

func (s *handlerSocket) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.listener != nil {
		s.listener.Close()
	}
}

// handlerCalls are the calls of one volume that wait for their exit code.
type handlerCalls struct {
	mu      sync.Mutex
	waiting []net.Conn
	// promoting is true while a promotion runs, whose WriteAlone the log has just accepted.
	promoting bool
}

func (c *handlerCalls) add(call net.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.promoting {
		answer(call, exitPeerOutdated)
		return
	}
	c.waiting = append(c.waiting, call)
}

func (c *handlerCalls) any() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.waiting) > 0
}

func (c *handlerCalls) end(code byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, call := range c.waiting {
		answer(call, code)
	}
	c.waiting = nil
}

// abandon leaves the calls to the next daemon, which the handlers then call.
func (c *handlerCalls) abandon() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, call := range c.waiting {
		call.Close()
	}
	c.waiting = nil
}

func (c *handlerCalls) setPromoting(promoting bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.promoting = promoting
}

func answer(call net.Conn, code byte) {
	_, _ = call.Write([]byte{code}) // If the handler was killed, the driver finds the writes still frozen.
	call.Close()
}
