package link

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// networkControl is TC_PRIO_CONTROL of linux/pkt_sched.h.
const networkControl = 7

// A socket is one end of a link. It is not known to the Go runtime's poller,
// which would wake a thread for each datagram that has left.
type socket struct {
	*os.File
	fd uintptr // asking the file for it is a system call each time
}

// socketOf returns a socket with a copy of the descriptor. Only one that blocks stays unknown
// to the runtime's poller, so each call says by itself that it does not wait.
func socketOf(original uintptr) (socket, error) {
	if err := unix.SetNonblock(int(original), false); err != nil {
		return socket{}, err
	}
	fd, err := unix.FcntlInt(original, unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return socket{}, err
	}
	return socket{os.NewFile(uintptr(fd), "link"), uintptr(fd)}, nil
}

// listen binds one link. The address may come later or go away for a while: the
// socket stays.
func listen(local netip.AddrPort) (socket, error) {
	config := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) error {
		var failed error
		err := raw.Control(func(fd uintptr) {
			failed = errors.Join(
				unix.SetsockoptInt(int(fd), unix.SOL_IP, unix.IP_FREEBIND, 1),
				// Network control traffic (CS6) goes first where there is a queue.
				unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_PRIORITY, networkControl),
			)
			if local.Addr().Is4() {
				failed = errors.Join(failed, unix.SetsockoptInt(int(fd), unix.SOL_IP, unix.IP_TOS, 0xc0),
					// Whatever ip_no_pmtu_disc says, packets up to the path's MTU have DF set.
					unix.SetsockoptInt(int(fd), unix.SOL_IP, unix.IP_MTU_DISCOVER, unix.IP_PMTUDISC_WANT))
			} else {
				failed = errors.Join(failed, unix.SetsockoptInt(int(fd), unix.SOL_IPV6, unix.IPV6_TCLASS, 0xc0))
			}
		})
		return errors.Join(err, failed)
	}}
	conn, err := config.ListenPacket(context.Background(), "udp", local.String())
	if err != nil {
		return socket{}, err
	}
	defer conn.Close()
	file, err := conn.(*net.UDPConn).File()
	if err != nil {
		return socket{}, err
	}
	defer file.Close()
	return socketOf(file.Fd())
}

// send gives one datagram to the kernel, or drops it where that would wait. A
// link that is down refuses: silence is what the peer is to see then.
func (s socket) send(datagram []byte, to netip.AddrPort) {
	address, size := sockaddr(to)
	unix.RawSyscall6(unix.SYS_SENDTO, s.fd, uintptr(unsafe.Pointer(&datagram[0])), uintptr(len(datagram)), // see readAll
		unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL, uintptr(address), size)
}

// sockaddr returns an address as the kernel reads it, and its size.
func sockaddr(a netip.AddrPort) (unsafe.Pointer, uintptr) {
	port := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, a.Port()))
	if a.Addr().Is4() {
		return unsafe.Pointer(&unix.RawSockaddrInet4{Family: unix.AF_INET, Port: port, Addr: a.Addr().As4()}), unix.SizeofSockaddrInet4
	}
	v6 := &unix.RawSockaddrInet6{Family: unix.AF_INET6, Port: port, Addr: a.Addr().As16()}
	if zone := a.Addr().Zone(); zone != "" {
		if i, err := net.InterfaceByName(zone); err == nil {
			v6.Scope_id = uint32(i.Index)
		}
	}
	return unsafe.Pointer(v6), unix.SizeofSockaddrInet6
}

// receive takes one datagram, if there is one.
func (s socket) receive(buffer []byte, sender *unix.RawSockaddrAny) (n int, ok bool) {
	size := uint32(unix.SizeofSockaddrAny)
	for {
		n, _, err := unix.RawSyscall6(unix.SYS_RECVFROM, s.fd, uintptr(unsafe.Pointer(&buffer[0])), uintptr(len(buffer)),
			unix.MSG_DONTWAIT, uintptr(unsafe.Pointer(sender)), uintptr(unsafe.Pointer(&size)))
		switch err {
		case 0:
			return int(n), true
		case unix.EINTR, unix.ECONNREFUSED, unix.EHOSTUNREACH, unix.ENETUNREACH: // the last ones are what a heartbeat of ours met
			continue
		}
		return 0, false
	}
}

// addrPort reads what the kernel wrote of a sender.
func addrPort(s *unix.RawSockaddrAny) netip.AddrPort {
	port := func(p *uint16) uint16 { return binary.BigEndian.Uint16((*[2]byte)(unsafe.Pointer(p))[:]) }
	switch s.Addr.Family {
	case unix.AF_INET:
		v4 := (*unix.RawSockaddrInet4)(unsafe.Pointer(s))
		return netip.AddrPortFrom(netip.AddrFrom4(v4.Addr), port(&v4.Port))
	case unix.AF_INET6:
		v6 := (*unix.RawSockaddrInet6)(unsafe.Pointer(s))
		return netip.AddrPortFrom(netip.AddrFrom16(v6.Addr).Unmap(), port(&v6.Port))
	}
	return netip.AddrPort{}
}

// makeRoom lets the socket hold a few heartbeats of each peer, since news make all of them send
// at the same moment. Without the right to more, the system's limit holds.
func (s socket) makeRoom(peers int) {
	fd, size := int(s.fd), peers*(4<<10)
	for _, option := range [][2]int{{unix.SO_RCVBUF, unix.SO_RCVBUFFORCE}, {unix.SO_SNDBUF, unix.SO_SNDBUFFORCE}} {
		if has, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, option[0]); err != nil || has >= size {
			continue
		}
		if unix.SetsockoptInt(fd, unix.SOL_SOCKET, option[1], size) != nil {
			unix.SetsockoptInt(fd, unix.SOL_SOCKET, option[0], size)
		}
	}
}
