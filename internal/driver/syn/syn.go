// Package syn tests TCP ports with half-open connections, which the server's program never sees.
//
// It sends through a raw socket with a fixed interface, so a SYN uses the kernel's routes and
// neighbour cache as a client's would, and leaves the host even if lo has the address. It receives
// through a packet socket, because the kernel discards a reply from such an address.
package syn

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// Reply is what a SYN has caused.
type Reply int

const (
	None Reply = iota
	Accepted
	Reset
	NotSent // this host has no route, or its firewall forbids it
	Local   // this host has answered, because it has the address on that interface
)

// Target is a port to test.
type Target struct {
	From Source
	To   netip.AddrPort
	Via  netip.Addr // the packet is routed as if it were for this address
	// OneHop sets a hop limit of 1, with which a balancer takes the packet instead of forwarding it.
	OneHop bool
}

// Scanner holds the sockets, which it opens on first use. It is for one goroutine.
type Scanner struct {
	sequence uint32
	families map[bool]*family // by whether it is IPv6
	files    []int
}

type family struct {
	domain, out, in int
	ports           []uint16 // reserved, so that no real connection has the same ones
}

// Close closes the sockets. The Scanner can be used again.
func (s *Scanner) Close() {
	for _, fd := range s.files {
		unix.Close(fd)
	}
	*s = Scanner{}
}

// Scan returns the reply of each target. It repeats a SYN that has none after half of the limit.
func (s *Scanner) Scan(targets []Target, limit time.Duration) ([]Reply, error) {
	s.receive(func(flow, Reply, bool) {}) // late replies to an earlier scan
	replies, local, err := s.exchange(targets, 2, limit/2)
	for _, i := range local {
		replies[i] = Local
	}
	return replies, err
}

// Sample is Scan for a rapid series with the same targets. It sends once, and counts late replies
// and those of this host.
func (s *Scanner) Sample(targets []Target, limit time.Duration) ([]Reply, error) {
	replies, _, err := s.exchange(targets, 1, limit)
	return replies, err
}

// exchange also returns the indexes of the replies that came from this host.
func (s *Scanner) exchange(targets []Target, tries int, wait time.Duration) (replies []Reply, local []int, err error) {
	flows, err := s.flows(targets)
	if err != nil {
		s.Close()
		return nil, nil, fmt.Errorf("open the sockets for probes: %w", err)
	}
	replies = make([]Reply, len(targets))
	take := func(f flow, r Reply, loopback bool) {
		if i := slices.Index(flows, f); i >= 0 {
			if loopback {
				local = append(local, i)
			}
			if replies[i] = r; r == Accepted {
				_ = s.send(targets[i], f, s.sequence+1, flagRST) // without it the server's entry expires
			}
		}
	}
	for range tries {
		for i, t := range targets {
			if replies[i] == None && s.send(t, flows[i], s.sequence, flagSYN) != nil {
				replies[i] = NotSent
			}
		}
		// Reading comes last, so a stall of this process loses no reply.
		for end, left := time.Now().Add(wait), wait; left > 0 && slices.Contains(replies, None); {
			s.await(left)
			left = time.Until(end)
			s.receive(take)
		}
	}
	return replies, local, nil
}

// flows gives targets with the same destination different source ports.
func (s *Scanner) flows(targets []Target) ([]flow, error) {
	flows, used := make([]flow, len(targets)), map[netip.AddrPort]int{}
	for i, t := range targets {
		f, err := s.open(t.To.Addr().Is6())
		if err == nil && used[t.To] == len(f.ports) {
			err = s.reservePort(f)
		}
		if err != nil {
			return nil, err
		}
		flows[i] = flow{t.To, f.ports[used[t.To]]}
		used[t.To]++
	}
	return flows, nil
}

func (s *Scanner) socket(domain, kind, protocol int) (int, error) {
	fd, err := unix.Socket(domain, kind|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, protocol)
	if err == nil {
		s.files = append(s.files, fd)
	}
	return fd, err
}

func (s *Scanner) open(ipv6 bool) (f *family, err error) {
	if s.families == nil {
		s.families, s.sequence = map[bool]*family{}, rand.Uint32()
	}
	if f = s.families[ipv6]; f != nil {
		return f, nil
	}
	f, etherType := &family{domain: unix.AF_INET}, uint16(unix.ETH_P_IP)
	if ipv6 {
		f.domain, etherType = unix.AF_INET6, unix.ETH_P_IPV6
	}
	if f.out, err = s.socket(f.domain, unix.SOCK_RAW, unix.IPPROTO_RAW); err != nil {
		return nil, err
	}
	if f.in, err = s.socket(unix.AF_PACKET, unix.SOCK_DGRAM, 0); err != nil {
		return nil, err
	}
	program := filter(ipv6, s.sequence)
	if err := unix.SetsockoptSockFprog(f.in, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]}); err != nil {
		return nil, err
	}
	s.families[ipv6] = f
	return f, unix.Bind(f.in, &unix.SockaddrLinklayer{Protocol: binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, etherType))})
}

func (s *Scanner) reservePort(f *family) error {
	fd, err := s.socket(f.domain, unix.SOCK_STREAM, 0)
	if err != nil {
		return err
	}
	var address unix.Sockaddr = &unix.SockaddrInet4{}
	if f.domain == unix.AF_INET6 {
		address = &unix.SockaddrInet6{}
	}
	if err := unix.Bind(fd, address); err != nil {
		return err
	}
	address, err = unix.Getsockname(fd)
	switch a := address.(type) {
	case *unix.SockaddrInet4:
		f.ports = append(f.ports, uint16(a.Port))
	case *unix.SockaddrInet6:
		f.ports = append(f.ports, uint16(a.Port))
	}
	return err
}

func (s *Scanner) send(t Target, f flow, sequence uint32, flags byte) error {
	hops := byte(64)
	if t.OneHop {
		hops = 1
	}
	p := packet(netip.AddrPortFrom(t.From.Address, f.port), t.To, hops, sequence, flags)
	if t.Via.Is6() { // with a source address, the interface would only be a preference
		info := unix.PktInfo6(&unix.Inet6Pktinfo{Ifindex: uint32(t.From.Interface)})
		return unix.Sendmsg(s.families[true].out, p, info, &unix.SockaddrInet6{Addr: t.Via.As16()}, 0)
	}
	info := unix.PktInfo4(&unix.Inet4Pktinfo{Ifindex: int32(t.From.Interface), Spec_dst: t.From.Address.As4()})
	return unix.Sendmsg(s.families[false].out, p, info, &unix.SockaddrInet4{Addr: t.Via.As4()}, 0)
}

func (s *Scanner) await(limit time.Duration) {
	var files []unix.PollFd
	for _, f := range s.families {
		files = append(files, unix.PollFd{Fd: int32(f.in), Events: unix.POLLIN})
	}
	_, _ = unix.Poll(files, int(limit.Milliseconds())+1) // the caller repeats an interrupted wait
}

// receive reads the replies that have arrived.
func (s *Scanner) receive(take func(f flow, r Reply, loopback bool)) {
	const most = 4096 // a flood must not hold the caller
	var buffer [maxHeaders]byte
	for _, f := range s.families {
		for range most {
			n, sender, err := unix.Recvfrom(f.in, buffer[:], 0)
			if err != nil {
				break
			}
			if from, reply := parse(buffer[:n]); reply != None {
				link, ok := sender.(*unix.SockaddrLinklayer)
				take(from, reply, ok && link.Hatype == unix.ARPHRD_LOOPBACK)
			}
		}
	}
}
