package link

import (
	"errors"
	"net/netip"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/driver/clock"
)

// poller waits for datagrams on all links at once, or for the time to collect them.
type poller struct {
	file     *os.File
	fd       int
	sockets  []socket
	alarm    clock.Alarm
	collects bool // the alarm wakes it, and no datagram does
}

func newPoller(sockets []socket) (*poller, error) {
	alarm, err := clock.NewAlarm()
	if err != nil {
		return nil, err
	}
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, errors.Join(err, unix.Close(int(alarm)))
	}
	err = unix.SetNonblock(fd, true) // makes the runtime's poller wait for ours
	p := &poller{file: os.NewFile(uintptr(fd), "links"), fd: fd, sockets: sockets, alarm: alarm}
	err = errors.Join(err, p.watch(unix.EPOLL_CTL_ADD, int(alarm), unix.EPOLLIN), p.watchSockets(unix.EPOLL_CTL_ADD, unix.EPOLLIN))
	if err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

func (p *poller) watch(operation, fd int, events uint32) error {
	return unix.EpollCtl(p.fd, operation, fd, &unix.EpollEvent{Events: events, Fd: int32(fd)})
}

func (p *poller) watchSockets(operation int, events uint32) (err error) {
	for _, s := range p.sockets {
		err = errors.Join(err, p.watch(operation, int(s.fd), events))
	}
	return err
}

// Close waits for a running call of readAll's functions.
func (p *poller) Close() error { return errors.Join(p.file.Close(), unix.Close(int(p.alarm))) }

// readAll gives every datagram to handle, with the number of its link, until p is closed. pause says
// for how long the next ones may wait. Between the waits it does not tell the Go scheduler of its system
// calls, which therefore wakes no other thread: at rest that would cost more than the heartbeats themselves.
func (p *poller) readAll(handle func(link int, datagram []byte, from func() netip.AddrPort), pause func() time.Duration) error {
	raw, err := p.file.SyscallConn()
	if err != nil {
		return err
	}
	buffer := make([]byte, maxDatagram+1)
	var sender unix.RawSockaddrAny
	from := func() netip.AddrPort { return addrPort(&sender) }
	return raw.Read(func(uintptr) (done bool) {
		for i, s := range p.sockets {
			for n, ok := s.receive(buffer, &sender); ok; n, ok = s.receive(buffer, &sender) {
				handle(i, buffer[:n], from)
			}
		}
		p.wakeAfter(pause())
		return false
	})
}

// wakeAfter sets what ends the next wait: a pause or, if that is 0, a datagram.
func (p *poller) wakeAfter(pause time.Duration) {
	collects := pause > 0
	if collects {
		p.alarm.Set(clock.Mono() + pause)
	}
	if collects == p.collects {
		return
	}
	events := uint32(unix.EPOLLIN)
	if p.collects = collects; collects {
		events = 0
	}
	_ = p.watchSockets(unix.EPOLL_CTL_MOD, events) // changing a registered descriptor needs no resources
}
