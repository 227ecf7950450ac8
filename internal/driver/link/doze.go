package link

import (
	"net/netip"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"linuxha/internal/core/event"
	"linuxha/internal/driver/clock"
)

// When a crowd of datagrams has waited on one socket, its buffer might overflow the next time.
// The links then do not doze for a while.
const (
	crowd      = 32
	crowdPause = time.Minute
)

// doze belongs to the one goroutine that calls Doze and Collect.
type doze struct {
	on        bool
	notBefore time.Duration
	buffer    []byte
}

// Doze says whether heartbeats may wait in the kernel until Collect is called, instead of
// waking the daemon one by one.
func (l *Links) Doze(on bool) {
	d := &l.doze
	if on == d.on || on && clock.Mono() < d.notBefore {
		return
	}
	d.on = on
	if d.buffer == nil {
		d.buffer = make([]byte, maxDatagram+1)
	}
	for _, s := range l.sockets {
		interest := unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(s.fd)}
		if on {
			interest.Events = 0
			s.age() // the kernel notes times of arrival once it was asked for one
		}
		if err := unix.EpollCtl(l.poller.fd, unix.EPOLL_CTL_MOD, int(s.fd), &interest); err != nil {
			d.on = true // so Collect still reads this socket
		}
	}
}

// Collect gives take the heartbeats that have waited while the links doze.
func (l *Links) Collect(take func(event.HeartbeatReceived)) {
	d := &l.doze
	if !d.on {
		return
	}
	var sender unix.RawSockaddrAny
	from := func() netip.AddrPort { return addrPort(&sender) }
	for i, s := range l.sockets {
		count := 0
		for ; count < crowd; count++ {
			n, ok := s.receive(d.buffer, &sender)
			if !ok {
				break
			}
			if h, ok := l.open(i, d.buffer[:n], from); ok {
				h.Age = s.age()
				take(h)
			}
		}
		if count == crowd {
			d.notBefore = clock.Mono() + crowdPause
			l.Doze(false)
		}
	}
}

// age returns how long ago the datagram came that was read last, 0 if that is not known. The
// kernel tells it by the wall clock, so it is wrong if that was set meanwhile.
func (s socket) age() time.Duration {
	var came unix.Timespec
	if _, _, err := unix.RawSyscall(unix.SYS_IOCTL, s.fd, unix.SIOCGSTAMPNS, uintptr(unsafe.Pointer(&came))); err != 0 {
		return 0
	}
	return max(time.Since(time.Unix(came.Unix())), 0)
}
