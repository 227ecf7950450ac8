package check

import (
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

func listenUDP(t *testing.T, address string) *net.UDPConn {
	conn, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.MustParseAddrPort(address)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

// startDNSMasq returns the address of a server that knows only the domain "test".
func startDNSMasq(t *testing.T) string {
	if _, err := exec.LookPath("dnsmasq"); err != nil {
		t.Skip("dnsmasq is not installed")
	}
	free := listenUDP(t, "127.0.0.1:0")
	address := netip.MustParseAddrPort(free.LocalAddr().String())
	free.Close()
	args := []string{
		"--keep-in-foreground", "--conf-file=/dev/null", "--pid-file=", "--no-resolv", "--no-hosts",
		"--bind-interfaces", "--listen-address=127.0.0.1", fmt.Sprint("--port=", address.Port()),
		"--local=/test/", "--host-record=a.test,192.0.2.1", "--cname=www.test,a.test",
	}
	for i := range 100 {
		args = append(args, fmt.Sprint("--host-record=many.test,192.0.2.", i))
	}
	server := exec.CommandContext(t.Context(), "dnsmasq", args...)
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Wait() })
	ready := cluster.Check{DNS: fmt.Sprintf("dns://%v/a.test", address)}
	for began := time.Now(); Try(t.Context(), ready) != ""; time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatal(Try(t.Context(), ready))
		}
	}
	return address.String()
}

func TestDNSChecks(t *testing.T) {
	server := startDNSMasq(t)
	for query, want := range map[string]string{
		"a.test":           "",
		"www.test.":        "",
		"many.test":        "",
		"a.test?type=AAAA": "the DNS query for a.test returned no AAAA record",
		"b.test":           "the DNS query for b.test returned NXDOMAIN",
		"example.org":      "the DNS query for example.org returned REFUSED",
	} {
		c := cluster.Check{DNS: "dns://" + server + "/" + query, Timeout: time.Minute}
		if got := Try(t.Context(), c); got != want {
			t.Errorf("%s: %q, want %q", query, got, want)
		}
	}
}

func TestAQueryIgnoresWhatIsNoReplyAndIsRepeated(t *testing.T) {
	server, other := listenUDP(t, "127.0.0.1:0"), listenUDP(t, "127.0.0.2:0")
	go func() {
		buffer := make([]byte, maxReply)
		for _, from := range []*net.UDPConn{other, server} {
			n, client, _ := server.ReadFromUDPAddrPort(buffer)
			server.WriteToUDPAddrPort(buffer[:n], client) // the query itself
			server.WriteToUDPAddrPort([]byte("x"), client)
			buffer[2] |= 0x80 // a reply
			if from == other {
				buffer[3] = 5 // REFUSED
			}
			from.WriteToUDPAddrPort(buffer[:n], client)
		}
	}()
	c := cluster.Check{DNS: fmt.Sprintf("dns://%v/a.test", server.LocalAddr()), Timeout: time.Minute}
	if got, want := Try(t.Context(), c), "the DNS query for a.test returned no A record"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	c.Timeout = 100 * time.Millisecond
	if got, want := Try(t.Context(), c), "the DNS query for a.test timed out after 100ms"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestEachQueryTypeHasANumber(t *testing.T) {
	for _, name := range settings.QueryTypes {
		if recordTypes[name].String() != "Type"+name {
			t.Errorf("%s is %v", name, recordTypes[name])
		}
	}
}
