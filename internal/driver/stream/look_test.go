package stream

import (
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"reflect"
	"testing"
	"time"

	"linuxha/internal/core/event"
	"linuxha/internal/driver/keys"
	"linuxha/internal/driver/keys/keystest"
)

func TestLook(t *testing.T) {
	authority := keystest.NewAuthority(t)
	other, err := keys.NewAuthority("other")
	if err != nil {
		t.Fatal(err)
	}
	idle := func(conn *tls.Conn, _ string) { conn.Close() }
	startNode(t, authority, "beta", 1, "127.0.0.2:17720").listener.Handle(ProtocolJoin, idle)
	startNode(t, other, "beta", 1, "127.0.0.3:17720").listener.Handle(ProtocolJoin, idle)
	rude, err := net.Listen("tcp", "127.0.0.4:17720")
	if err != nil {
		t.Fatal(err)
	}
	defer rude.Close()
	go func() { // ends with the listener
		for {
			conn, err := rude.Accept()
			if err != nil {
				return
			}
			conn.Write([]byte("SSH-2.0\r\n"))
			conn.Close()
		}
	}()
	identity := keystest.NewIdentity(t, authority, "alpha")
	for _, x := range []struct {
		what, node string
		addresses  []string
		want       event.Looked
	}{
		{"its own daemon, at the second address", "beta", []string{"127.0.0.9:17720", "127.0.0.2:17720"}, event.Looked{Sign: event.SignOurs}},
		{"another member has the address", "gamma", []string{"127.0.0.2:17720"}, event.Looked{}},
		{"a node of another cluster", "beta", []string{"127.0.0.3:17720"}, event.Looked{Sign: event.SignForeign, Cluster: "other"}},
		{"no daemon", "beta", []string{"127.0.0.9:17720"}, event.Looked{Sign: event.SignRefuses}},
		{"something else", "beta", []string{"127.0.0.4:17720"}, event.Looked{Sign: event.SignRefuses}},
		{"no address", "beta", nil, event.Looked{}},
	} {
		var addresses []netip.AddrPort
		for _, a := range x.addresses {
			addresses = append(addresses, netip.MustParseAddrPort(a))
		}
		x.want.Node = x.node
		if got := Look(t.Context(), identity, x.node, addresses); !reflect.DeepEqual(got, x.want) {
			t.Errorf("%s: got %+v, want %+v", x.what, got, x.want)
		}
	}
}

func TestStalled(t *testing.T) {
	const running, frozen, refusing = "127.0.0.2:17721", "127.0.0.3:17721", "127.0.0.4:17721"
	authority := keystest.NewAuthority(t)
	startNode(t, authority, "beta", 1, running).listener.Handle(ProtocolJoin, func(conn *tls.Conn, _ string) { conn.Close() })
	socket, err := net.Listen("tcp", frozen) // nobody accepts
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	identity := keystest.NewIdentity(t, authority, "alpha")
	for _, x := range []struct {
		addresses []string
		want      bool
	}{
		{[]string{frozen}, true},
		{[]string{refusing, frozen}, true},
		{[]string{frozen, running}, false},
		{[]string{refusing}, false},
		{nil, false},
	} {
		var addresses []netip.AddrPort
		for _, a := range x.addresses {
			addresses = append(addresses, netip.MustParseAddrPort(a))
		}
		limit := time.Hour // a negative answer does not wait for the limit
		if x.want {
			limit = time.Second
		}
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		if got := Stalled(ctx, identity, "beta", addresses); got != x.want {
			t.Errorf("%v: stalled = %v", x.addresses, got)
		}
		cancel()
	}
}
