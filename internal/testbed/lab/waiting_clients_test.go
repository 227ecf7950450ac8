package lab_test

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// The servers never answer and keep running when the addresses leave, and the clients have no
// timeout or keepalive. So only the next holder can end their wait.
func TestWaitingClientsAreReset(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, "nft", "socat", "ss")
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 1})
	sh := func(host, script string) string { return labtest.Shell(t, l, host, script) }
	must(t, l.Form(t.Context(), "normal"))
	must(t, l.Apply(t.Context(), l.BaseConfig("normal")+`
resource "v4" {
  agent  = "ha:ip"
  params = { address = "10.77.1.100/24" }
}
resource "v6" {
  agent  = "ha:ip"
  params = { address = "fd00:77:0:1::100/64" }
}
group "site" { members = ["v4", "v6"] }
`))
	for _, fault := range []struct {
		name   string
		inject func(holder string) error
	}{
		{"planned move", func(holder string) error { sh(holder, "ha resource move site"); return nil }},
		{"partition", l.Isolate},
		{"crash", l.Crash},
	} {
		s, err := l.Await(t.Context(), time.Minute, "all nodes and the addresses", func(s *client.Status) bool { return l.AllOnline(s) && lab.PlaceOf(s, "v6") != "" })
		must(t, err)
		holder := lab.PlaceOf(s, "v6")
		for _, host := range append(l.Nodes(), lab.Client) {
			sh(host, `nft 'table inet firewall { chain input { type filter hook input priority 0
				ct state established accept; tcp flags != syn drop; tcp sport 7000 drop; }; }'`)
		}
		labtest.Serve(t, l, holder, "socat", "-u", "TCP6-LISTEN:7000,fork,ipv6only=0", "/dev/null")
		labtest.Eventually(t, time.Minute, "the server", func() bool { return sh(holder, "ss -Htl sport 7000") != "" })

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		ended := make(chan string, 2)
		for _, address := range []netip.Addr{netip.MustParseAddr("10.77.1.100"), lab.ServiceAddress6} {
			go func() {
				_, stderr, err := l.Output(ctx, lab.Client, "bash", "-c", fmt.Sprintf("cat </dev/tcp/%v/7000", address))
				ended <- fmt.Sprint(address, ": ", stderr, err)
			}()
		}
		labtest.Eventually(t, time.Minute, "both connections", func() bool { return strings.Count(sh(lab.Client, "ss -Ht dport 7000"), "ESTAB") == 2 })
		if fault.name != "planned move" { // that one misses no connection, however new
			labtest.Holds(t, 4*time.Second, "the clients wait", func() bool { return len(ended) == 0 })
		}
		began := time.Now()
		must(t, fault.inject(holder))
		for range 2 {
			if how := <-ended; !strings.Contains(how, "reset by peer") {
				t.Fatalf("%s: the client of %s", fault.name, how)
			}
		}
		t.Logf("%s: the clients were reset after %v", fault.name, time.Since(began))
		must(t, l.Heal(holder))
	}
}
