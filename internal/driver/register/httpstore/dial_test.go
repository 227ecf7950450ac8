package httpstore

import (
	"context"
	"crypto/rand"
	"net"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/driver/register"
	"linuxha/internal/testbed/lab/labtest"
)

// nameServer answers all lookups of the process with the addresses 127.0.0.N that hosts returns.
func nameServer(t *testing.T, hosts func() []byte) {
	socket, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	before := net.DefaultResolver
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("udp", socket.LocalAddr().String())
	}}
	t.Cleanup(func() { net.DefaultResolver, _ = before, socket.Close() })
	go func() {
		for buffer := make([]byte, 1500); ; {
			var m dnsmessage.Message
			n, peer, err := socket.ReadFrom(buffer)
			if err != nil || m.Unpack(buffer[:n]) != nil {
				return
			}
			m.Response, m.Authoritative = true, true
			for _, host := range hosts() {
				if q := m.Questions[0]; q.Type == dnsmessage.TypeA {
					m.Answers = append(m.Answers, dnsmessage.Resource{
						Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: &dnsmessage.AResource{A: [4]byte{127, 0, 0, host}},
					})
				}
			}
			reply, _ := m.Pack()
			_, _ = socket.WriteTo(reply, peer)
		}
	}()
}

func TestAStoreOutlivesItsNameServer(t *testing.T) {
	server := httptest.NewServer(ignoring(""))
	defer server.Close()
	store := tiebreaker.S3{URL: strings.Replace(server.URL, "127.0.0.1", rand.Text()+".test.", 1)}
	open := func() register.Register { return OpenS3(store, nil, 4*time.Second) }
	read := func() error { _, _, err := open().Read(t.Context(), "r"); return err }
	var answer atomic.Value
	respond := func(hosts ...byte) { answer.Store(func() []byte { return hosts }) }
	respond()
	nameServer(t, func() []byte { return answer.Load().(func() []byte)() })

	if err := read(); err == nil || !strings.Contains(err.Error(), "cannot resolve") {
		t.Fatalf("an unknown name: %v", err)
	}
	respond(2)
	if read() == nil {
		t.Fatal("the store answers at a wrong address")
	}
	respond(2, 1)
	labtest.Eventually(t, time.Minute, "the new, second address is used", func() bool { return read() == nil })

	resumed := make(chan []byte)
	answer.Store(func() []byte { return <-resumed })
	err := read()
	if close(resumed); err != nil {
		t.Fatalf("while the name server hangs: %v", err)
	}
	labtest.Eventually(t, time.Minute, "a deleted name works, and is reported", func() bool {
		return read() == nil && open().(register.Redundant).Degraded() != ""
	})
}
