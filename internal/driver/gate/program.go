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
	r0, r1, r6, r7 = 0, 1, 6, 7

	networkHeader  = -0x100000 // SKF_NET_OFF: makes a load independent of the link's header
	protocolOffset = 16        // of the field protocol in struct __sk_buff
	bootClock      = 125       // the helper bpf_ktime_get_boot_ns
	drop, proceed  = 2, -1     // TC_ACT_SHOT, and TC_ACT_UNSPEC, which runs the next filter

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

// program returns an egress filter. It drops what the scope covers once the boot clock has
// reached the deadline, which is the only value of the map with that descriptor.
func program(addresses []netip.Addr, scope Scope, deadline int) []instruction {
	const source4, source6, nextHeader, icmpType, target = 12, 8, 6, 40, 48
	a := &assembler{pending: map[string][]int{}}
	a.emit(unix.BPF_ALU64|unix.BPF_MOV|unix.BPF_X, r6, r1, 0, 0) // loads read the packet in r6
	a.emit(unix.BPF_LDX|unix.BPF_MEM|unix.BPF_W, r7, r6, protocolOffset, 0)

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
	a.jump(unix.BPF_JMP|unix.BPF_JA, 0, 0, 0, "proceed")

	a.label("guarded")
	a.emit(unix.BPF_JMP|unix.BPF_CALL, 0, 0, 0, bootClock)
	a.emit(unix.BPF_LD|unix.BPF_IMM|unix.BPF_DW, r1, unix.BPF_PSEUDO_MAP_VALUE, 0, int32(deadline))
	a.emit(0, 0, 0, 0, 0)
	a.emit(unix.BPF_LDX|unix.BPF_MEM|unix.BPF_DW, r1, r1, 0, 0)
	a.jump(unix.BPF_JMP|unix.BPF_JLT|unix.BPF_X, r0, r1, 0, "proceed")
	a.exit(drop)
	a.label("proceed")
	a.exit(proceed)
	return a.code
}

func (a *assembler) exit(verdict int32) {
	a.emit(unix.BPF_ALU64|unix.BPF_MOV|unix.BPF_K, r0, 0, 0, verdict)
	a.emit(unix.BPF_JMP|unix.BPF_EXIT, 0, 0, 0, 0)
}
