package speaker

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"

	"linuxha/internal/policy/vrrp"
)

const (
	networkControl = 0xc0 // the traffic class of routing protocols
	// sendBuffer leaves room beside the packets that wait for a dead peer's hardware address.
	sendBuffer = 8 << 20
)

// socket sends and receives the advertisements of one router ID. No method blocks, so a step can
// first read everything that has arrived.
type socket struct {
	file *os.File
	fd   int
	is4  bool

	joined          int // the interface on which it has joined its group
	buffer, control []byte
}

func openSocket(is4 bool, id uint8) (*socket, error) {
	family, level := unix.AF_INET6, unix.IPPROTO_IPV6
	options := map[int]int{unix.IPV6_UNICAST_HOPS: vrrp.TTL, unix.IPV6_MULTICAST_HOPS: vrrp.TTL, unix.IPV6_MULTICAST_LOOP: 0,
		unix.IPV6_TCLASS: networkControl, unix.IPV6_RECVPKTINFO: 1, unix.IPV6_RECVHOPLIMIT: 1}
	start := unix.SockFilter{Code: unix.BPF_LDX | unix.BPF_IMM} // of the payload
	if is4 {
		family, level = unix.AF_INET, unix.IPPROTO_IP
		options = map[int]int{unix.IP_TTL: vrrp.TTL, unix.IP_MULTICAST_TTL: vrrp.TTL, unix.IP_MULTICAST_LOOP: 0, unix.IP_TOS: networkControl, unix.IP_PKTINFO: 1}
		start.Code = unix.BPF_LDX | unix.BPF_B | unix.BPF_MSH
	}
	fd, err := unix.Socket(family, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, vrrp.Protocol)
	if err != nil {
		return nil, fmt.Errorf("open a raw socket for VRRP: %w", err)
	}
	onlyID := []unix.SockFilter{
		start,
		{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_IND, K: 1},
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: uint32(id), Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: 1 << 16},
		{Code: unix.BPF_RET | unix.BPF_K},
	}
	err = unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(onlyID)), Filter: &onlyID[0]})
	for option, value := range options {
		err = errors.Join(err, unix.SetsockoptInt(fd, level, option, value))
	}
	if err != nil {
		unix.Close(fd)
		return nil, fmt.Errorf("set up the socket for VRRP: %w", err)
	}
	if unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUFFORCE, sendBuffer) != nil { // in a user namespace
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUF, sendBuffer) // takes what it may
	}
	return &socket{file: os.NewFile(uintptr(fd), "vrrp"), fd: fd, is4: is4, buffer: make([]byte, 4200), control: make([]byte, 128)}, nil
}

// watch calls arrived whenever packets arrive, until the socket is closed.
func (s *socket) watch(arrived func()) {
	if conn, err := s.file.SyscallConn(); err == nil {
		_ = conn.Read(func(uintptr) bool { arrived(); return false }) // ends by close
	}
}

// close waits for a running call of watch's function.
func (s *socket) close() { s.file.Close() }

// join receives a multicast group on an interface, and no longer on the previous one.
func (s *socket) join(group netip.Addr, link int) error {
	if !group.IsValid() || link == s.joined {
		return nil
	}
	if s.joined != 0 {
		_ = s.membership(unix.IP_DROP_MEMBERSHIP, unix.IPV6_LEAVE_GROUP, group, s.joined) // the interface may be gone
		s.joined = 0
	}
	if err := s.membership(unix.IP_ADD_MEMBERSHIP, unix.IPV6_JOIN_GROUP, group, link); err != nil {
		return fmt.Errorf("join the multicast group %v: %w", group, err)
	}
	s.joined = link
	return nil
}

func (s *socket) membership(option4, option6 int, group netip.Addr, link int) error {
	if s.is4 {
		return unix.SetsockoptIPMreqn(s.fd, unix.IPPROTO_IP, option4, &unix.IPMreqn{Multiaddr: group.As4(), Ifindex: int32(link)})
	}
	return unix.SetsockoptIPv6Mreq(s.fd, unix.IPPROTO_IPV6, option6, &unix.IPv6Mreq{Multiaddr: group.As16(), Interface: uint32(link)})
}

func (s *socket) send(payload []byte, link int, from, to netip.Addr) (err error) {
	if s.is4 {
		source := unix.PktInfo4(&unix.Inet4Pktinfo{Ifindex: int32(link), Spec_dst: from.As4()})
		_, _, err = transfer(unix.SYS_SENDMSG, s.fd, payload, source, &unix.RawSockaddrInet4{Family: unix.AF_INET, Addr: to.As4()})
	} else {
		source := unix.PktInfo6(&unix.Inet6Pktinfo{Ifindex: uint32(link), Addr: from.As16()})
		_, _, err = transfer(unix.SYS_SENDMSG, s.fd, payload, source, &unix.RawSockaddrInet6{Family: unix.AF_INET6, Addr: to.As16(), Scope_id: uint32(link)})
	}
	return err
}

// transfer sends or receives one packet. It cannot block, so it does not tell the Go runtime, which
// would wake another thread to watch it.
func transfer[A unix.RawSockaddrInet4 | unix.RawSockaddrInet6](call uintptr, fd int, data, control []byte, peer *A) (n, controlSize int, err error) {
	part := unix.Iovec{Base: &data[0]}
	part.SetLen(len(data))
	message := unix.Msghdr{Name: (*byte)(unsafe.Pointer(peer)), Namelen: uint32(unsafe.Sizeof(*peer)), Iov: &part, Iovlen: 1, Control: &control[0]}
	message.SetControllen(len(control))
	size, _, errno := unix.RawSyscall(call, uintptr(fd), uintptr(unsafe.Pointer(&message)), 0)
	if errno != 0 {
		return 0, 0, errno
	}
	return int(size), int(message.Controllen), nil
}

// packet is a received one. Its payload is valid until the next is received.
type packet struct {
	vrrp.Envelope
	link    int
	payload []byte
}

// receive returns the next packet, or false if none is waiting.
func (s *socket) receive() (p packet, ok bool) {
	var from unix.RawSockaddrInet6 // has room for either family
	n, controlSize, err := transfer(unix.SYS_RECVMSG, s.fd, s.buffer, s.control, &from)
	if err != nil {
		return p, false
	}
	p.payload = s.buffer[:n]
	if !s.is4 {
		p.From = netip.AddrFrom16(from.Addr)
	} else { // the kernel has checked the IPv4 header
		header := p.payload
		p.From, p.To, p.TTL = netip.AddrFrom4([4]byte(header[12:])), netip.AddrFrom4([4]byte(header[16:])), int(header[8])
		p.payload = header[4*(header[0]&0xf):]
	}
	messages, _ := unix.ParseSocketControlMessage(s.control[:controlSize]) // without them the packet is refused
	for _, m := range messages {
		switch {
		case s.is4 && m.Header.Type == unix.IP_PKTINFO:
			p.link = int(binary.NativeEndian.Uint32(m.Data))
		case !s.is4 && m.Header.Type == unix.IPV6_PKTINFO:
			p.To, p.link = netip.AddrFrom16([16]byte(m.Data)), int(binary.NativeEndian.Uint32(m.Data[16:]))
		case !s.is4 && m.Header.Type == unix.IPV6_HOPLIMIT:
			p.TTL = int(binary.NativeEndian.Uint32(m.Data))
		}
	}
	return p, true
}
