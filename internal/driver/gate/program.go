package gate

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"
)

// instruction is one eBPF instruction (RFC 9669).
type instruction struct {
	op        uint8
	registers uint8
	offset    int16
	value     int32
}

const (
	r0, r1, r2, r6, r7 = 0, 1, 2, 6, 7

	networkHeader  = -0x100000 // SKF_NET_OFF: makes a load independent of the link's header
	protocolOffset = 16        // of the field protocol in struct __sk_buff
	lengthOffset   = 0         // of the field len
	pullData       = 39        // the helper bpf_skb_pull_data
	bootClock      = 125       // the helper bpf_ktime_get_boot_ns
	drop, proceed  = 2, -1     // TC_ACT_SHOT, and TC_ACT_UNSPEC, which runs the next filter
	// discard is TC_ACT_STOLEN, which looks like a loss in the network. A drop is reported to the
	// sender, and TCP gives up a connection after a few seconds of that.
	discard = 4

	// Offsets in the headers.
	fragment4, protocol4, source4, destination4 = 6, 9, 12, 16
	nextHeader, source6, destination6, size6    = 6, 8, 24, 40
	icmpType, target                            = size6, size6 + 8
	sourcePort, destinationPort                 = 0, 2

	solicitation, advertisement = 135, 136 // ICMPv6 types
)

// assembler builds a program whose jumps go forward to labels.
type assembler struct {
	code    []instruction
	pending map[string][]int // the jumps to each label that is not placed yet
}

func (a *assembler) emit(op, destination, source uint8, offset int16, value int32) {
	registers := source<<4 | destination
	if binary.NativeEndian.Uint16([]byte{0, 1}) == 1 { // big-endian
		registers = destination<<4 | source
	}
	a.code = append(a.code, instruction{op, registers, offset, value})
}

func (a *assembler) jump(op, destination, source uint8, value int32, label string) {
	a.pending[label] = append(a.pending[label], len(a.code))
	a.emit(op, destination, source, 0, value)
}

// when jumps if r0 compares to a value as condition says.
func (a *assembler) when(condition uint8, value uint32, label string) {
	a.jump(unix.BPF_JMP32|condition|unix.BPF_K, r0, 0, int32(value), label)
}

func (a *assembler) label(name string) {
	for _, from := range a.pending[name] {
		a.code[from].offset = int16(len(a.code) - from - 1)
	}
	delete(a.pending, name)
}

// rename sends the jumps so far to another label, so that the next match can use the first one again.
func (a *assembler) rename(from, to string) {
	a.pending[to] = append(a.pending[to], a.pending[from]...)
	delete(a.pending, from)
}

// load reads from the network header into r0, in host byte order.
func (a *assembler) load(size uint8, offset int32) {
	a.emit(unix.BPF_LD|unix.BPF_ABS|size, 0, 0, 0, networkHeader+offset)
}

// unlessProtocol jumps if r7, the packet's protocol in network byte order, is not the given one.
func (a *assembler) unlessProtocol(protocol uint16, label string) {
	wire := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, protocol))
	a.jump(unix.BPF_JMP32|unix.BPF_JNE|unix.BPF_K, r7, 0, int32(wire), label)
}

// match4 jumps to "guarded" if r0 is one of the IPv4 addresses.
func (a *assembler) match4(addresses []netip.Addr) {
	for _, addr := range addresses {
		if addr.Is4() {
			a.when(unix.BPF_JEQ, binary.BigEndian.Uint32(addr.AsSlice()), "guarded")
		}
	}
}

// match6 jumps to "guarded" if one of the IPv6 addresses is at an offset.
func (a *assembler) match6(offset int32, addresses []netip.Addr) {
	for _, addr := range addresses {
		if !addr.Is6() {
			continue
		}
		for i, word := range slices.Backward(slices.Collect(slices.Chunk(addr.AsSlice(), 4))) {
			a.load(unix.BPF_W, offset+int32(4*i))
			if i > 0 {
				a.when(unix.BPF_JNE, binary.BigEndian.Uint32(word), "next address")
			} else {
				a.when(unix.BPF_JEQ, binary.BigEndian.Uint32(word), "guarded")
			}
		}
		a.label("next address")
	}
}

func newAssembler() *assembler {
	a := &assembler{pending: map[string][]int{}}
	a.emit(unix.BPF_ALU64|unix.BPF_MOV|unix.BPF_X, r6, r1, 0, 0) // loads read the packet in r6
	a.emit(unix.BPF_LDX|unix.BPF_MEM|unix.BPF_W, r7, r6, protocolOffset, 0)
	return a
}

// program returns an egress filter that drops what the scope covers while the gate is closed.
func program(addresses []netip.Addr, scope Scope, deadline int) []instruction {
	a := newAssembler()
	a.matchSender(addresses, scope)
	a.exit(proceed)
	a.label("guarded")
	a.proceedIfOpen(deadline)
	return a.finish(drop)
}

// serverProgram returns a filter that discards a server's requests (ingress) or answers (egress)
// while the gate is closed. The host's connections to other servers pass.
func serverProgram(s Server, hook uint32, deadline int) []instruction {
	a := newAssembler()
	a.proceedIfOpen(deadline)
	a.pullHeaders()
	if hook == egress {
		a.matchPort(sourcePort, s.Port)
		a.matchSender(s.Addresses, Everything)
	} else {
		a.matchPort(destinationPort, s.Port)
		a.matchRecipient(s.Addresses)
	}
	a.exit(proceed)
	a.label("guarded")
	return a.finish(discard)
}

// matchSender jumps to "guarded" if the scope covers the packet. It may jump to "proceed" otherwise.
func (a *assembler) matchSender(addresses []netip.Addr, scope Scope) {
	a.unlessProtocol(unix.ETH_P_ARP, "not ARP")
	a.load(unix.BPF_B, 4) // the length of the hardware address, which precedes the sender's IP
	a.emit(unix.BPF_LD|unix.BPF_IND|unix.BPF_W, 0, r0, 0, networkHeader+8)
	a.match4(addresses)
	a.label("not ARP")

	if scope == Everything {
		a.unlessProtocol(unix.ETH_P_IP, "not IPv4")
		a.load(unix.BPF_W, source4)
		a.match4(addresses)
		a.label("not IPv4")
	}

	a.unlessProtocol(unix.ETH_P_IPV6, "proceed")
	if scope == Everything {
		a.match6(source6, addresses)
	}
	a.load(unix.BPF_B, nextHeader)
	a.when(unix.BPF_JNE, unix.IPPROTO_ICMPV6, "proceed")
	a.load(unix.BPF_B, icmpType)
	a.when(unix.BPF_JEQ, solicitation, "sender") // neighbours learn from its source address
	a.when(unix.BPF_JNE, advertisement, "proceed")
	a.match6(target, addresses)
	a.label("sender")
	a.match6(source6, addresses)
}

// matchRecipient is matchSender for the packets to the addresses.
func (a *assembler) matchRecipient(addresses []netip.Addr) {
	a.unlessProtocol(unix.ETH_P_IP, "not IPv4")
	a.load(unix.BPF_W, destination4)
	a.match4(addresses)
	a.label("not IPv4")
	a.unlessProtocol(unix.ETH_P_IPV6, "proceed")
	a.match6(destination6, addresses)
}

// matchPort jumps to "guarded" if the packet has a TCP header with the port at an offset.
func (a *assembler) matchPort(offset int32, port uint16) {
	a.unlessProtocol(unix.ETH_P_IP, "not IPv4")
	a.load(unix.BPF_B, protocol4)
	a.when(unix.BPF_JNE, unix.IPPROTO_TCP, "no port")
	a.load(unix.BPF_H, fragment4)
	a.when(unix.BPF_JSET, 0x1fff, "no port") // only the first fragment has one
	a.load(unix.BPF_B, 0)                    // the header's length in words is in the low four bits
	a.emit(unix.BPF_ALU|unix.BPF_AND|unix.BPF_K, r0, 0, 0, 0xf)
	a.emit(unix.BPF_ALU|unix.BPF_LSH|unix.BPF_K, r0, 0, 0, 2)
	a.emit(unix.BPF_LD|unix.BPF_IND|unix.BPF_H, 0, r0, 0, networkHeader+offset)
	a.when(unix.BPF_JEQ, uint32(port), "guarded")
	a.label("not IPv4")

	a.unlessProtocol(unix.ETH_P_IPV6, "no port")
	a.load(unix.BPF_B, nextHeader)
	a.when(unix.BPF_JNE, unix.IPPROTO_TCP, "no port")
	a.load(unix.BPF_H, size6+offset)
	a.when(unix.BPF_JEQ, uint32(port), "guarded")
	a.label("no port")
}

// pullHeaders moves the headers into the packet's linear part. Some drivers leave them outside,
// where a load fails and so lets the packet pass.
func (a *assembler) pullHeaders() {
	const headers = 128
	a.emit(unix.BPF_LDX|unix.BPF_MEM|unix.BPF_W, r2, r6, lengthOffset, 0)
	a.jump(unix.BPF_JMP|unix.BPF_JLE|unix.BPF_K, r2, 0, headers, "pull")
	a.emit(unix.BPF_ALU64|unix.BPF_MOV|unix.BPF_K, r2, 0, 0, headers)
	a.label("pull")
	a.emit(unix.BPF_ALU64|unix.BPF_MOV|unix.BPF_X, r1, r6, 0, 0)
	a.emit(unix.BPF_JMP|unix.BPF_CALL, 0, 0, 0, pullData)
}

// proceedIfOpen jumps to "proceed" until the boot clock reaches the deadline, which is the only
// value of the map with that descriptor.
func (a *assembler) proceedIfOpen(deadline int) {
	a.emit(unix.BPF_JMP|unix.BPF_CALL, 0, 0, 0, bootClock)
	a.emit(unix.BPF_LD|unix.BPF_IMM|unix.BPF_DW, r1, unix.BPF_PSEUDO_MAP_VALUE, 0, int32(deadline))
	a.emit(0, 0, 0, 0, 0)
	a.emit(unix.BPF_LDX|unix.BPF_MEM|unix.BPF_DW, r1, r1, 0, 0)
	a.jump(unix.BPF_JMP|unix.BPF_JLT|unix.BPF_X, r0, r1, 0, "proceed")
}

// finish ends the program with a verdict, and places the label "proceed".
func (a *assembler) finish(verdict int32) []instruction {
	a.exit(verdict)
	a.label("proceed")
	a.exit(proceed)
	return a.code
}

func (a *assembler) exit(verdict int32) {
	a.emit(unix.BPF_ALU64|unix.BPF_MOV|unix.BPF_K, r0, 0, 0, verdict)
	a.emit(unix.BPF_JMP|unix.BPF_EXIT, 0, 0, 0, 0)
}
