package lab

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mdlayher/ndp"
	"github.com/mdlayher/packet"
	"golang.org/x/sys/unix"
)

const (
	faceHolders = "ha-lab-holders"
	// holdersWindow is how many requests later the answers to a request are counted.
	holdersWindow = 10
)

// Holders follows which hosts answer the client's ARP or NDP requests for an address. The client
// sends one every ProbeInterval.
type Holders struct {
	stop func()

	mu      sync.Mutex
	current string
	shared  []Sharing
}

// Sharing is a moment at which several hosts began to answer the same request.
type Sharing struct {
	At    time.Time
	Hosts string
}

// WatchHolders starts to ask for an address, and returns after the first request.
func (l *Lab) WatchHolders(ctx context.Context, addr netip.Addr) (*Holders, error) {
	output, input, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	started, ended := make(chan struct{}), make(chan struct{})
	h := &Holders{stop: func() { cancel(); <-ended }}
	go func() {
		defer input.Close()
		_ = l.Run(ctx, Command{Host: Client, Path: "/usr/sbin/ha", Args: []string{faceHolders, addr.String()}, Stdout: input, Stderr: os.Stderr}) // it ends by being killed
	}()
	go func() {
		defer close(ended)
		defer output.Close()
		defer h.note("")
		first := sync.OnceFunc(func() { close(started) })
		for lines := bufio.NewScanner(output); lines.Scan(); first() {
			h.note(lines.Text())
		}
	}()
	select {
	case <-started:
		return h, nil
	case <-ended:
		cancel()
		return nil, fmt.Errorf("the client cannot ask for %v", addr)
	}
}

func (h *Holders) note(hosts string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.current = hosts; strings.Contains(hosts, " ") {
		h.shared = append(h.shared, Sharing{time.Now(), hosts})
	}
}

// Current returns the hosts that answered the latest request, sorted and separated by blanks.
func (h *Holders) Current() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.current
}

// Shared returns those moments since the last call.
func (h *Holders) Shared() []Sharing {
	h.mu.Lock()
	defer h.mu.Unlock()
	shared := h.shared
	h.shared = nil
	return shared
}

// Stop ends the requests.
func (h *Holders) Stop() { h.stop() }

// holdersMain prints the hosts that answer a request whenever they change.
func holdersMain(args []string) int {
	addr, err := netip.ParseAddr(args[len(args)-1])
	if err == nil {
		err = printHolders(addr)
	}
	fmt.Fprintf(os.Stderr, "%s: %v\n", faceHolders, err)
	return 1
}

// asker is the hardware address to which the answers to a request go. It carries the request's
// number, so that a late answer is not counted for the next request, nor for another address.
func asker(addr netip.Addr, request uint32) net.HardwareAddr {
	return binary.BigEndian.AppendUint32([]byte{0x7a, addr.As16()[15]}, request)
}

func printHolders(addr netip.Addr) error {
	link, err := net.InterfaceByName(LinkInterface(1))
	if err != nil {
		return err
	}
	protocol, request := unix.ETH_P_ARP, arpRequest
	if addr.Is6() {
		protocol, request = unix.ETH_P_IPV6, neighborSolicitation
	}
	conn, err := packet.Listen(link, packet.Raw, protocol, nil)
	if err != nil {
		return err
	}
	answers, printed, frame := map[string][]string{}, "-", make([]byte, 1514)
	for n := uint32(1); ; n++ {
		to, payload := request(asker(addr, n), addr)
		if _, err := conn.WriteTo(slices.Concat(to, link.HardwareAddr, []byte{byte(protocol >> 8), byte(protocol)}, payload), &packet.Addr{HardwareAddr: to}); err != nil && !errors.Is(err, unix.ENOBUFS) {
			return err
		}
		for err = conn.SetReadDeadline(time.Now().Add(ProbeInterval)); err == nil; {
			if _, _, err = conn.ReadFrom(frame); err == nil && bytes.HasPrefix(frame, asker(addr, 0)[:2]) {
				answers[string(frame[:6])] = append(answers[string(frame[:6])], NodeName(int(frame[11]))) // see hostID.mac
			}
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
		if n > holdersWindow {
			key := string(asker(addr, n-holdersWindow))
			if hosts := strings.Join(slices.Compact(slices.Sorted(slices.Values(answers[key]))), " "); hosts != printed {
				printed = hosts
				fmt.Println(hosts)
			}
			delete(answers, key)
		}
	}
}

// arpRequest is a probe (RFC 5227), from which no host learns anything.
func arpRequest(from net.HardwareAddr, addr netip.Addr) (to, payload []byte) {
	return bytes.Repeat([]byte{0xff}, 6), slices.Concat([]byte{0, 1, 8, 0, 6, 4, 0, 1}, from, make([]byte, 4+6), addr.AsSlice())
}

// neighborSolicitation comes from an address that no host has.
func neighborSolicitation(from net.HardwareAddr, addr netip.Addr) (to, payload []byte) {
	source := netip.AddrFrom16([16]byte{0xfe, 0x80, 12: 0x78, 15: addr.As16()[15]})
	group, _ := ndp.SolicitedNodeMulticast(addr) // neither fails for an IPv6 address
	message, _ := ndp.MarshalMessageChecksum(&ndp.NeighborSolicitation{TargetAddress: addr,
		Options: []ndp.Option{&ndp.LinkLayerAddress{Direction: ndp.Source, Addr: from}}}, source, group)
	return append([]byte{0x33, 0x33}, group.AsSlice()[12:]...),
		slices.Concat([]byte{0x60, 0, 0, 0, 0, byte(len(message)), unix.IPPROTO_ICMPV6, 255}, source.AsSlice(), group.AsSlice(), message)
}
