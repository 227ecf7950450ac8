package stream

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"linuxha/internal/core/event"
	"linuxha/internal/driver/keys"
)

// lookTime bounds one look: a host that is up answers at once.
const lookTime = 3 * time.Second

// Look tries a node's port at all its addresses, and tells what answers there. It takes
// no part in anything: where TLS has shown whose daemon it is, it goes.
func Look(ctx context.Context, identity *keys.Identity, node string, addresses []netip.AddrPort) event.Looked {
	ctx, cancel := context.WithTimeout(ctx, lookTime)
	defer cancel()
	found := make([]event.Looked, len(addresses))
	var tries sync.WaitGroup
	for i, address := range addresses {
		tries.Go(func() { found[i], _ = lookAt(ctx, identity, node, address) })
	}
	tries.Wait()
	best := event.Looked{Node: node}
	for _, x := range found {
		if telling[x.Sign] > telling[best.Sign] {
			best = x
		}
	}
	return best
}

// telling orders signs by how much they say.
var telling = map[event.Sign]int{event.SignRefuses: 1, event.SignForeign: 2, event.SignOurs: 3}

// Stalled tells whether a node's kernel accepts a connection at one of its addresses while its
// daemon answers at none before ctx ends. Such a daemon is frozen or starved; its host is up.
func Stalled(ctx context.Context, identity *keys.Identity, node string, addresses []netip.AddrPort) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan progress, len(addresses))
	for _, address := range addresses {
		go func() { // ends with ctx
			_, reached := lookAt(ctx, identity, node, address)
			results <- reached
		}()
	}
	furthest := notConnected
	for i := 0; i < len(addresses) && furthest != answered; i++ {
		furthest = max(furthest, <-results)
	}
	return furthest == connected
}

// progress is how far a connection attempt got.
type progress int

const (
	notConnected progress = iota
	connected             // the kernel accepted it
	answered              // a program responded to the TLS handshake, or closed the connection
)

func lookAt(ctx context.Context, identity *keys.Identity, node string, address netip.AddrPort) (event.Looked, progress) {
	looked := event.Looked{Node: node}
	raw, err := (&net.Dialer{Control: control(smallSegments)}).DialContext(ctx, "tcp", address.String())
	if err != nil {
		if errors.Is(err, syscall.ECONNREFUSED) {
			looked.Sign = event.SignRefuses
		}
		return looked, notConnected
	}
	defer raw.Close()
	stop := context.AfterFunc(ctx, func() { raw.Close() })
	defer stop()
	known := false // whose daemon it is
	conn := tls.Client(raw, &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{ProtocolJoin}, Certificates: []tls.Certificate{identity.Certificate()},
		InsecureSkipVerify: true, // who it is shows in what follows
		VerifyConnection: func(state tls.ConnectionState) error {
			known = true
			looked.Sign, looked.Cluster = judge(identity, node, state.PeerCertificates)
			return nil
		},
	})
	// What the other side makes of our certificate does not matter. Something else than a
	// daemon of ha may have the port; of one that stands still nothing is known.
	if err := conn.HandshakeContext(ctx); err != nil && !known {
		if ctx.Err() != nil {
			return looked, connected
		}
		looked.Sign = event.SignRefuses
	}
	return looked, answered
}

// judge tells whose daemon shows these certificates.
func judge(identity *keys.Identity, node string, shown []*x509.Certificate) (event.Sign, string) {
	name, err := identity.Verify(shown)
	switch {
	case err == nil && name == node:
		return event.SignOurs, ""
	case err == nil:
		return event.SignNone, "" // another member has this address now
	}
	if cluster, ok := keys.ClusterOf(shown); ok {
		return event.SignForeign, cluster
	}
	return event.SignRefuses, "" // no daemon of ha
}
