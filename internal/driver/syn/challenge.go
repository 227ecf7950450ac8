package syn

import (
	"fmt"
	"math/rand/v2"
	"net/netip"

	"golang.org/x/sys/unix"
)

// Connection is a TCP connection as its server sees it.
type Connection struct {
	Port   uint16         `json:"port"`
	Client netip.AddrPort `json:"client"`
}

// Challenge makes clients acknowledge their connections to an address of this host. The kernel
// answers with a reset if it does not know a connection; one that it knows is unaffected.
// The error is that of the last client that could not be sent to.
//
// TCP answers any segment outside its window, but stateful firewalls drop a plain ACK of that
// kind. A SYN makes this host's firewall expect the answer, and a SYN-ACK passes the client's.
func Challenge(server netip.Addr, connections []Connection) (failure error) {
	domain := unix.AF_INET
	if server.Is6() {
		domain = unix.AF_INET6
	}
	fd, err := unix.Socket(domain, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.IPPROTO_RAW)
	if err != nil {
		return fmt.Errorf("open a raw socket: %w", err)
	}
	defer unix.Close(fd)
	if err := unix.Bind(fd, socketAddress(server)); err != nil { // routes may depend on the source
		return fmt.Errorf("send from %v: %w", server, err)
	}
	for _, c := range connections {
		sequence := rand.Uint32()
		for _, flags := range []byte{flagSYN, flagSYN | flagACK} {
			p := packet(netip.AddrPortFrom(server, c.Port), c.Client, 64, sequence, flags)
			if err := unix.Sendto(fd, p, 0, socketAddress(c.Client.Addr())); err != nil {
				failure = fmt.Errorf("send to %v: %w", c.Client, err)
			}
		}
	}
	return failure
}

func socketAddress(a netip.Addr) unix.Sockaddr {
	if a.Is4() {
		return &unix.SockaddrInet4{Addr: a.As4()}
	}
	return &unix.SockaddrInet6{Addr: a.As16()}
}
