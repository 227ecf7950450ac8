package mirror

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/host/cadence"
)

// portTime is how long the two nodes try to connect to each other.
const portTime = 4 * time.Second

// portTest connects the two nodes of a new volume in both directions, as DRBD will.
type portTest struct {
	Link int `json:"link"`
	Port int `json:"port"`
	// Encrypted adds a test of ESP.
	Encrypted bool `json:"encrypted,omitempty"`
	// IsInUse leaves only that test, because an existing volume has the port.
	IsInUse bool `json:"is_in_use,omitempty"`
}

// checkPort runs the test on this node and on its peer at once.
func checkPort(ctx context.Context, host plugin.Host, peer string, test portTest) error {
	answered := make(chan error, 1)
	go func() {
		_, err := ask(ctx, host, peer, question{About: aboutPort, Port: test})
		answered <- err
	}()
	own := test.run(ctx, host, peer)
	if other := <-answered; own == nil {
		return other
	}
	return own
}

// run tests the direction from this node to the peer.
func (t portTest) run(ctx context.Context, host plugin.Host, peer string) error {
	own, ownErr := linkAddress(host.State(), host.Node, t.Link, t.Port)
	other, otherErr := linkAddress(host.State(), peer, t.Link, t.Port)
	if err := errors.Join(ownErr, otherErr); err != nil {
		return err
	}
	path := linkEnds{own, other}.path()
	if t.IsInUse {
		path.IsTrial = true
		return t.explain(tryESP(ctx, host, peer, path), "")
	}
	if err := releasePort(host, own.Port()); err != nil {
		return err
	}
	if err := t.tryTCP(ctx, host.Node, peer, own, other); err != nil || !t.Encrypted {
		return err
	}
	return t.explain(tryESP(ctx, host, peer, path), " (for 'ha protect': --encryption none)")
}

// explain adds advice to the failure of tryESP.
func (t portTest) explain(err error, remark string) error {
	if err == nil || errors.As(err, new(noAnswer)) {
		return err
	}
	return fmt.Errorf("the replication cannot be encrypted: %w; %s%s", err, volume.ESPAdvice(t.Link), remark)
}

// tryTCP listens until the peer has connected, and fails if this node cannot connect to the peer.
func (t portTest) tryTCP(ctx context.Context, node, peer string, own, other netip.AddrPort) error {
	listener, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(own))
	if err != nil {
		return err
	}
	defer listener.Close()
	ctx, cancel := context.WithTimeout(ctx, portTime)
	defer cancel()
	if !connects(ctx, own.Addr(), other) {
		return fmt.Errorf("%s cannot connect to %s at %s; open TCP port %d between the two nodes, in both directions", node, peer, other, t.Port)
	}
	// The peer reports its own failure.
	listener.SetDeadline(time.Now().Add(portTime))
	if conn, err := listener.Accept(); err == nil {
		conn.Close()
	}
	return nil
}

func connects(ctx context.Context, from netip.Addr, to netip.AddrPort) bool {
	dialer := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0))}
	err := cadence.Poll(ctx, func() (bool, error) {
		conn, err := dialer.DialContext(ctx, "tcp", to.String())
		if err == nil {
			conn.Close()
		}
		return err == nil, nil
	})
	return err == nil
}
