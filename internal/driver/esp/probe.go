package esp

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// Size is that of a probe.
type Size int

const (
	// Small has only headers.
	Small Size = iota
	// Full fills the route's MTU, as the packets of a busy connection do. A router that answers it with
	// a lower MTU makes the next one smaller.
	Full
)

// family has what differs between the sockets of IPv4 and IPv6.
type family struct {
	number       uint16
	rawTCP       string
	headerSize   int
	level        int
	policyOption int
	mtuOption    int
}

func (p Path) family() family {
	if p.Own.Is4() {
		return family{unix.AF_INET, "ip4:6", 20, unix.SOL_IP, unix.IP_XFRM_POLICY, unix.IP_MTU}
	}
	return family{unix.AF_INET6, "ip6:6", 40, unix.SOL_IPV6, unix.IPV6_XFRM_POLICY, unix.IPV6_MTU}
}

// Probe sends a packet with the current key, and leaves all connections as they are. HasReceived shows
// on the peer whether it has arrived. The packet is a SYN for the port, so that this host's firewall
// treats it as it would treat a real connection. Only a raw socket can pad a SYN to the full size.
func (p Path) Probe(size Size) error {
	conn, err := p.dialRaw(p.encryptSocket)
	if err != nil {
		return fmt.Errorf("open a socket for ESP: %w", err)
	}
	defer conn.Close()
	length := tcpHeaderSize
	if size == Full {
		// The kernel has already subtracted what ESP adds.
		mtu, err := p.mtuOf(conn)
		if err != nil {
			return err
		}
		length = mtu - p.family().headerSize
	}
	_, err = conn.Write(syn(p.Port, length))
	isDroppedByFirewall := errors.Is(err, unix.EPERM)
	if err != nil && !isDroppedByFirewall {
		return fmt.Errorf("send a packet with ESP: %w", err)
	}
	return nil
}

// MTU returns that of the route to the peer.
func (p Path) MTU() (int, error) {
	conn, err := p.dialRaw(nil)
	if err != nil {
		return 0, fmt.Errorf("find the route for ESP: %w", err)
	}
	defer conn.Close()
	return p.mtuOf(conn)
}

func (p Path) dialRaw(prepare func(network, address string, socket syscall.RawConn) error) (*net.IPConn, error) {
	dialer := net.Dialer{LocalAddr: ipAddress(p.Own), Control: prepare}
	conn, err := dialer.Dial(p.family().rawTCP, p.Peer.String())
	if err != nil {
		return nil, err
	}
	return conn.(*net.IPConn), nil
}

func ipAddress(address netip.Addr) *net.IPAddr {
	return &net.IPAddr{IP: address.AsSlice(), Zone: address.Zone()}
}

// encryptSocket gives a socket a policy of its own, because the rules of a port match no raw socket.
func (p Path) encryptSocket(_, _ string, socket syscall.RawConn) error {
	f := p.family()
	policy := nl.XfrmUserpolicyInfo{Sel: nl.XfrmSelector{Family: f.number}, Dir: uint8(netlink.XFRM_DIR_OUT)}
	template := nl.XfrmUserTmpl{
		XfrmId: nl.XfrmId{Proto: unix.IPPROTO_ESP},
		Family: f.number,
		Mode:   uint8(netlink.XFRM_MODE_TRANSPORT),
		Reqid:  uint32(p.requestID()),
	}
	option := string(policy.Serialize()) + string(template.Serialize())
	var optionErr error
	err := socket.Control(func(fd uintptr) {
		optionErr = unix.SetsockoptString(int(fd), f.level, f.policyOption, option)
	})
	return errors.Join(err, optionErr)
}

func (p Path) mtuOf(conn *net.IPConn) (mtu int, err error) {
	socket, err := conn.SyscallConn()
	if err != nil {
		return 0, err
	}
	f := p.family()
	var optionErr error
	err = socket.Control(func(fd uintptr) {
		mtu, optionErr = unix.GetsockoptInt(int(fd), f.level, f.mtuOption)
	})
	if err := errors.Join(err, optionErr); err != nil {
		return 0, fmt.Errorf("read the MTU for ESP: %w", err)
	}
	return mtu, nil
}

const tcpHeaderSize = 20

// syn returns a TCP segment of this length. It has no checksum, so the peer discards it after ESP has
// counted it, and a program that listens on the port notices nothing.
func syn(port uint16, length int) []byte {
	const headerWords, synFlag = tcpHeaderSize / 4, 0x02
	segment := make([]byte, length)
	binary.BigEndian.PutUint16(segment[0:], port)
	binary.BigEndian.PutUint16(segment[2:], port)
	segment[12] = headerWords << 4
	segment[13] = synFlag
	return segment
}
