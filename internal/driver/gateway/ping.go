package gateway

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"syscall"
	"time"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
	"golang.org/x/sys/unix"
)

const (
	requests = 3                      // at most, so that a lost packet does not count
	maxPause = 200 * time.Millisecond // between two of them
)

// Ping tells whether the gateway answers an echo request, sent through its interface, before ctx
// ends. An error means that this host cannot ask, for example without CAP_NET_RAW.
func (g Gateway) Ping(ctx context.Context) (bool, error) {
	network, request, reply := "ip4:1", icmp.Type(ipv4.ICMPTypeEcho), icmp.Type(ipv4.ICMPTypeEchoReply)
	if g.Address.Is6() {
		network, request, reply = "ip6:58", ipv6.ICMPTypeEchoRequest, ipv6.ICMPTypeEchoReply
	}
	conn, err := (&net.ListenConfig{Control: g.bind}).ListenPacket(context.WithoutCancel(ctx), network, "")
	if err != nil {
		return false, fmt.Errorf("ping gateway %s: %w", g.Address, err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	pause := maxPause
	if deadline, ok := ctx.Deadline(); ok {
		pause = min(pause, time.Until(deadline)/(requests+1))
	}
	// A raw socket receives all ICMP messages of the interface. The payload identifies ours.
	echo := &icmp.Echo{ID: rand.N(math.MaxUint16), Data: fmt.Appendf(nil, "ha %016x", rand.Uint64())}
	for echo.Seq = 1; echo.Seq <= requests && ctx.Err() == nil; echo.Seq++ {
		packet, err := (&icmp.Message{Type: request, Body: echo}).Marshal(nil)
		if err != nil {
			return false, fmt.Errorf("ping gateway %s: %w", g.Address, err)
		}
		conn.WriteTo(packet, &net.IPAddr{IP: g.Address.AsSlice()}) // a failure is a lost packet
		var next time.Time                                         // none after the last request
		if echo.Seq < requests {
			next = time.Now().Add(pause)
		}
		conn.SetReadDeadline(next)
		if awaitReply(conn, reply, echo.Data) {
			return true, nil
		}
	}
	return false, nil
}

// bind ties a socket to the gateway's interface, which is also the zone of a link-local address.
func (g Gateway) bind(_, _ string, raw syscall.RawConn) error {
	device, err := net.InterfaceByIndex(g.Interface)
	if err != nil {
		return err
	}
	var failed error
	err = raw.Control(func(fd uintptr) { failed = unix.BindToDevice(int(fd), device.Name) })
	return errors.Join(err, failed)
}

// awaitReply reads until the reply with this payload arrives (true), or the read fails.
func awaitReply(conn net.PacketConn, reply icmp.Type, payload []byte) bool {
	buffer := make([]byte, 256)
	for {
		n, _, err := conn.ReadFrom(buffer)
		if err != nil {
			return false
		}
		m, err := icmp.ParseMessage(reply.Protocol(), buffer[:n])
		if err != nil || m.Type != reply {
			continue
		}
		if echo, ok := m.Body.(*icmp.Echo); ok && bytes.Equal(echo.Data, payload) {
			return true
		}
	}
}
