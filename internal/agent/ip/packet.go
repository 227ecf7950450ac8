package ip

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"unsafe"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// announce sends gratuitous ARP or an unsolicited neighbour advertisement. Of ARP there
// are two forms, which take turns: some systems learn from requests only, some from
// replies only.
func announce(p *place, addr netip.Addr, round int) error {
	var err error
	if addr.Is4() {
		err = sendARP(p, addr, round%2 == 1)
	} else {
		err = sendAdvertisement(p, addr)
	}
	if err != nil {
		return fmt.Errorf("announce %v on %s: %w", addr, p.name, err)
	}
	return nil
}

// hardware is what a link's frames need: the kind of its addresses (ARPHRD_*), and that
// of everybody.
type hardware struct {
	kind      uint16
	broadcast net.HardwareAddr
}

// hardwareOf asks the kernel for it where the link is no Ethernet.
func hardwareOf(p *place) (hardware, error) {
	if len(p.mac) == len(broadcast) {
		return hardware{unix.ARPHRD_ETHER, broadcast}, nil
	}
	request := nl.NewNetlinkRequest(unix.RTM_GETLINK, 0)
	question := nl.NewIfInfomsg(unix.AF_UNSPEC)
	question.Index = int32(p.index)
	request.AddData(question)
	answers, err := request.Execute(unix.NETLINK_ROUTE, unix.RTM_NEWLINK)
	if err != nil || len(answers) == 0 {
		return hardware{}, fmt.Errorf("query the link type: %w", err)
	}
	info := nl.DeserializeIfInfomsg(answers[0])
	h := hardware{kind: info.Type}
	attrs, err := nl.ParseRouteAttr(answers[0][info.Len():])
	for _, attr := range attrs {
		if attr.Attr.Type == unix.IFLA_BROADCAST {
			h.broadcast = attr.Value
		}
	}
	return h, err
}

// sendARP sends gratuitous ARP to everybody. The socket receives nothing (protocol 0),
// and the kernel writes the frame's header, of whatever kind of link.
func sendARP(p *place, addr netip.Addr, reply bool) error {
	h, err := hardwareOf(p)
	if err != nil {
		return err
	}
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return os.NewSyscallError("socket", err)
	}
	defer func() { go unix.Close(fd) }() // see closeLater
	packet, to := gratuitousARP(h, p.mac, addr, reply), linkAddress(p, h)
	_, _, errno := unix.Syscall6(unix.SYS_SENDTO, uintptr(fd), uintptr(unsafe.Pointer(&packet[0])), uintptr(len(packet)), 0,
		uintptr(unsafe.Pointer(&to[0])), uintptr(len(to)))
	if errno != 0 {
		return os.NewSyscallError("sendto", errno)
	}
	return nil
}

// linkAddress is the sockaddr_ll of everybody on the link. That of the system's package
// has room for 8 bytes; InfiniBand has 20.
func linkAddress(p *place, h hardware) []byte {
	b := binary.NativeEndian.AppendUint16(nil, unix.AF_PACKET)
	b = binary.BigEndian.AppendUint16(b, unix.ETH_P_ARP)
	b = binary.NativeEndian.AppendUint32(b, uint32(p.index))
	b = binary.NativeEndian.AppendUint16(b, h.kind)
	b = append(b, 0, byte(len(h.broadcast)))
	b = append(b, h.broadcast...)
	return append(b, make([]byte, max(0, unix.SizeofSockaddrLinklayer-len(b)))...)
}

// sendAdvertisement sends from the address itself to all nodes on the link.
func sendAdvertisement(p *place, addr netip.Addr) error {
	h, err := hardwareOf(p)
	if err != nil {
		return err
	}
	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.IPPROTO_ICMPV6)
	if err != nil {
		return os.NewSyscallError("socket", err)
	}
	defer unix.Close(fd)
	// RFC 4861 wants 255: proof that no router passed it on.
	if err := unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_HOPS, 255); err != nil {
		return os.NewSyscallError("setsockopt", err)
	}
	if err := unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_IF, p.index); err != nil {
		return os.NewSyscallError("setsockopt", err)
	}
	from := &unix.SockaddrInet6{Addr: addr.As16()}
	if addr.IsLinkLocalUnicast() {
		from.ZoneId = uint32(p.index)
	}
	if err := unix.Bind(fd, from); err != nil {
		return os.NewSyscallError("bind", err)
	}
	all := &unix.SockaddrInet6{Addr: [16]byte{0xff, 2, 15: 1}, ZoneId: uint32(p.index)}
	return os.NewSyscallError("sendto", unix.Sendto(fd, advertisement(h.kind, p.mac, addr, isRouter(p)), 0, all))
}

// isRouter tells whether the host passes packets on from the link: those who learn
// otherwise from an advertisement take it off their default routers.
func isRouter(p *place) bool { return kernelSetting("ipv6", p.name, "forwarding") == "1" }

// kernelSetting returns what the kernel has set for a link, "" if it does not tell.
func kernelSetting(family, link, name string) string {
	data, err := os.ReadFile("/proc/sys/net/" + family + "/conf/" + link + "/" + name)
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(data))
}
