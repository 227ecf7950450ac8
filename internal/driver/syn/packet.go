package syn

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"
)

const (
	ipv6Size, tcpSize = 40, 20
	ackOffset         = 8 // in the TCP header

	flagSYN, flagRST, flagACK = 0x02, 0x04, 0x10
)

// packet builds an IP packet with an empty TCP segment.
func packet(from, to netip.AddrPort, hops byte, sequence uint32, flags byte) []byte {
	tcp := make([]byte, tcpSize, tcpSize+4)
	binary.BigEndian.PutUint16(tcp, from.Port())
	binary.BigEndian.PutUint16(tcp[2:], to.Port())
	binary.BigEndian.PutUint32(tcp[4:], sequence)
	if flags == flagSYN { // some firewalls drop a SYN without a usual window and MSS
		binary.BigEndian.PutUint16(tcp[14:], 64240)
		tcp = binary.BigEndian.AppendUint16(append(tcp, 2, 4), 1220)
	}
	size := byte(len(tcp))
	tcp[12], tcp[13] = size/4<<4, flags
	addresses := slices.Concat(from.Addr().AsSlice(), to.Addr().AsSlice())
	binary.BigEndian.PutUint16(tcp[16:], checksum(slices.Concat(addresses, []byte{0, unix.IPPROTO_TCP, 0, size}, tcp)))
	if to.Addr().Is6() {
		return slices.Concat([]byte{0x60, 0, 0, 0, 0, size, unix.IPPROTO_TCP, hops}, addresses, tcp)
	}
	return slices.Concat([]byte{0x45, 0, 0, 0, 0, 0, 0x40, 0, hops, unix.IPPROTO_TCP, 0, 0}, addresses, tcp) // the kernel adds length and checksum
}

func checksum(data []byte) uint16 {
	var sum uint32
	for word := range slices.Chunk(data, 2) {
		sum += uint32(binary.BigEndian.Uint16(word))
	}
	sum = sum>>16 + sum&0xffff
	return ^uint16(sum + sum>>16)
}

// flow is the two ends of a probe, without this host's address.
type flow struct {
	remote netip.AddrPort
	port   uint16
}

// parse reads a packet that has passed the filter.
func parse(p []byte) (flow, Reply) {
	if len(p) < ipv6Size { // which is also the least of IPv4 with TCP
		return flow{}, None
	}
	header, from := int(p[0]&0x0f)*4, netip.AddrFrom4([4]byte(p[12:]))
	if p[0]>>4 == 6 {
		header, from = ipv6Size, netip.AddrFrom16([16]byte(p[8:]))
	}
	if len(p) < header+tcpSize {
		return flow{}, None
	}
	tcp := p[header:]
	f := flow{netip.AddrPortFrom(from, binary.BigEndian.Uint16(tcp)), binary.BigEndian.Uint16(tcp[2:])}
	switch tcp[13] & (flagSYN | flagRST | flagACK) {
	case flagSYN | flagACK:
		return f, Accepted
	case flagRST | flagACK:
		return f, Reset
	}
	return f, None
}

// filter passes only TCP segments that acknowledge a sequence number, so that the kernel copies
// none of the host's other traffic.
func filter(ipv6 bool, sequence uint32) []unix.SockFilter {
	protocolAt, headerSize := uint32(9), unix.SockFilter{Code: unix.BPF_LDX | unix.BPF_B | unix.BPF_MSH}
	if ipv6 {
		protocolAt, headerSize = 6, unix.SockFilter{Code: unix.BPF_LDX | unix.BPF_IMM, K: ipv6Size}
	}
	return []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: protocolAt},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.IPPROTO_TCP, Jf: 4},
		headerSize,
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_IND, K: ackOffset},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: sequence + 1, Jf: 1},
		{Code: unix.BPF_RET, K: maxHeaders},
		{Code: unix.BPF_RET},
	}
}

const maxHeaders = 128
