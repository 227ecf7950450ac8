package link

import (
	"math/rand/v2"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/core/event"
)

const (
	maxProbe = 9216 // bytes: the largest jumbo frame; only loopback and InfiniBand carry more
	// The pause between probes varies, so that a periodic fault cannot hit all of them.
	probePause  = 700 * time.Millisecond
	probeJitter = 200 * time.Millisecond
)

// mtuProbe is what a heartbeat says about the MTU probes on its path. A probe is an additional
// heartbeat that is padded to the path's MTU.
type mtuProbe struct {
	size   int    // of a probe's IP packet; 0: the sender sends none
	number uint64 // of the latest probe
	padded bool   // this heartbeat is that probe
}

// prober decides when probes are sent, and how large they are. It belongs to the sending thread.
type prober struct {
	due    time.Duration
	number uint64
	sizes  map[destination]int // of the latest probes
}

type destination struct {
	link int
	to   netip.AddrPort
}

// begin tells whether a round of probes is due. A large cluster sends none: its voters have
// hundreds of peers.
func (p *prober) begin(now time.Duration, content *event.Heartbeat) bool {
	if now < p.due {
		return false
	}
	p.due = now + probePause + rand.N(probeJitter)
	p.number++
	p.sizes = map[destination]int{}
	return len(content.Notes) == 0
}

// latest returns what an ordinary heartbeat says on a path.
func (p *prober) latest(link int, to netip.AddrPort) mtuProbe {
	return mtuProbe{size: p.sizes[destination{link, to}], number: p.number}
}

// next returns this round's probe for a path. Its size is 0 if there is no route.
func (p *prober) next(link int, from netip.Addr, to netip.AddrPort) mtuProbe {
	size := min(pathMTU(from, to), maxProbe)
	p.sizes[destination{link, to}] = size
	return mtuProbe{size: size, number: p.number, padded: true}
}

// headers returns the size of the IP and UDP headers of a datagram.
func headers(to netip.AddrPort) int {
	if to.Addr().Is4() {
		return 20 + 8
	}
	return 40 + 8
}

// pathMTU returns the MTU that the kernel assumes for a path, or 0. It includes what routers have
// reported by ICMP: a narrow path that says so is no black hole.
func pathMTU(from netip.Addr, to netip.AddrPort) int {
	family, level, option := unix.AF_INET6, unix.SOL_IPV6, unix.IPV6_MTU
	if to.Addr().Is4() {
		family, level, option = unix.AF_INET, unix.SOL_IP, unix.IP_MTU
	}
	fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0
	}
	defer unix.Close(fd)
	for _, step := range []struct {
		call    uintptr
		address netip.AddrPort
	}{{unix.SYS_BIND, netip.AddrPortFrom(from, 0)}, {unix.SYS_CONNECT, to}} {
		address, size := sockaddr(step.address)
		if _, _, errno := unix.RawSyscall(step.call, uintptr(fd), uintptr(address), size); errno != 0 {
			return 0
		}
	}
	mtu, err := unix.GetsockoptInt(fd, level, option)
	if err != nil {
		return 0
	}
	return mtu
}
