package process

import (
	"context"
	"net"
	"os"
	"syscall"

	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
)

// A start can span a reload of the daemon. A service sends READY=1 only once, so its socket
// stays open across the exec, and queues the message for the next daemon.

// resumeStart is the start of a process that runs already, but may not be ready yet.
func (a *Agent) resumeStart(ctx context.Context, op event.Operation, c config, s *service, p *spawn.Process) event.Result {
	if rec, _ := a.records.Get(op.Name); rec.Ready {
		return event.Result{}
	}
	a.mu.Lock()
	notify := s.notify
	a.mu.Unlock()
	if notify != nil && !notify.inherited { // READY=1 may have been sent already, so only the checks count
		notify = nil
	}
	return a.completeStart(ctx, op, c, p, notify)
}

// handOver closes the socket. If READY=1 has not come, it returns a duplicate descriptor that
// survives an exec, and otherwise 0.
func (s *notifySocket) handOver() int {
	if s == nil {
		return 0
	}
	kept := -1
	if raw, err := s.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { kept, _ = syscall.Dup(int(fd)) }) // without it the checks decide
	}
	s.end()
	<-s.done
	select {
	case <-s.ready:
		syscall.Close(kept)
		return 0
	default:
		return max(kept, 0)
	}
}

// inherit takes over a process whose socket the previous daemon has handed over.
func (a *Agent) inherit(resource string) {
	rec, _ := a.records.Get(resource)
	notify := inheritNotify(rec.NotifyFD, rec.Notify)
	if notify == nil {
		return
	}
	p, err := spawn.Find(rec.Process, a.o.Boot)
	if p == nil || err != nil {
		notify.end()
		return
	}
	s := a.service(resource)
	defer s.busy.Unlock()
	a.supervise(resource, s, p, rec.Log, notify)
}

// inheritNotify returns nil unless fd is the socket of that name: in a new process it is not.
func inheritNotify(fd int, name string) *notifySocket {
	if fd == 0 {
		return nil
	}
	address, _ := syscall.Getsockname(fd)
	if unix, ok := address.(*syscall.SockaddrUnix); !ok || unix.Name != name {
		return nil
	}
	file := os.NewFile(uintptr(fd), name)
	defer file.Close()
	conn, err := net.FileConn(file)
	if err != nil {
		return nil
	}
	s := readNotify(conn.(*net.UnixConn))
	s.inherited = true
	return s
}
