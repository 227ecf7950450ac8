package acceptance

import (
	"fmt"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// pagerProgram writes the body of each request on a line.
const pagerProgram = `
import http.server, socketserver
class Pager(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open("/tmp/pages", "ab") as pages:
            pages.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\n")
        self.send_response(200)
        self.end_headers()
socketserver.TCPServer(("198.51.100.1", 8080), Pager).serve_forever()
`

// forwardZone stands in for the Internet's name servers. The provider answers for the zone, unsigned.
const forwardZone = `server:
  domain-insecure: example.org
forward-zone:
  name: example.org
  forward-addr: 198.51.100.1
`

// TestRouterRecipeWithServices follows the whole recipe. The name server and the pager are outside.
func TestRouterRecipeWithServices(t *testing.T) {
	tier.Release(t)
	Need(t, "unbound", "dnsmasq", "bind9-host", "busybox-static", "python3")
	p := upRouters(t)
	p.addOutsideAddresses()
	p.run(provider, "touch /tmp/pages")
	labtest.Serve(t, p.Lab, provider, "python3", "-c", pagerProgram)
	labtest.Serve(t, p.Lab, provider, "dnsmasq", "--no-daemon", "--no-resolv", "--local=/example.org/", "--address=/example.org/198.51.100.1")
	for _, host := range routers {
		p.must(p.WriteFile(t.Context(), host, "/etc/unbound/unbound.conf.d/outside.conf", forwardZone))
	}
	Follow(t, p.Lab, "router.md")
	p.run(lab.Client, `printf '#!/bin/sh\necho "$1 $router $dns"\n' >/root/lease; chmod +x /root/lease`)

	const holdsDNS = "ip address | grep -q 10.77.1.53/"
	servedBy := func(host string) {
		t.Helper()
		p.await(host, holdsAddress+" && "+holdsDNS)
		p.await(lab.Client, "host -t A -W 1 uncached-$(date +%s%N).example.org 10.77.1.53")
		p.await(lab.Client, "ping -c 1 -W 1 198.51.100.1")
		p.await(lab.Client, "busybox udhcpc -i link1 -f -n -q -s /root/lease | grep 'bound 10.77.1.100 10.77.1.53'")
	}
	// isPaged waits until the newest message about a service reports a state.
	isPaged := func(service, state string) {
		t.Helper()
		p.await(provider, fmt.Sprintf(`grep '"object":"%s"' /tmp/pages | tail -1 | grep -o ': %[1]s is %[2]s[^"]*'`, service, state))
	}
	holder := p.settled()
	servedBy(holder)
	p.run(holder, "ha alert test; ha explain unbound", "it follows gateway")
	p.run(peerOf(holder), "! ha alert test")

	t.Log("DNS moves with the gateway, and not without it")
	p.run("host1", "! ha resource move unbound "+peerOf(holder), "it follows gateway")
	holder = peerOf(holder)
	p.run("host1", "ha resource move gateway "+holder)
	servedBy(holder)

	t.Log("a restart of the daemon moves neither")
	p.settled()
	p.run(holder, "systemctl reload ha")
	p.holds(peerOf(holder), 5*time.Second, "! "+holdsDNS)
	servedBy(holder)

	t.Log("DNS returns after a drill")
	p.settled()
	p.run("host1", "ha drill unbound --yes --watch 2s", "Passed")
	servedBy(holder)

	t.Log("a hung resolver does not take the gateway along")
	p.settled()
	p.run(holder, "systemctl kill --signal STOP unbound")
	p.await(peerOf(holder), holdsDNS)
	p.await(lab.Client, "host -t A -W 1 resolver.home.arpa 10.77.1.53")
	p.await(holder, holdsAddress+" && host -t A -W 1 resolver.home.arpa 127.0.0.1")
	servedBy(holder)

	t.Log("the leader gives up the addresses, and with them its route to the pager")
	p.settled()
	status, err := p.StatusOn(t.Context(), "host1")
	p.must(err)
	p.run("host1", "ha resource move gateway "+status.Leader)
	servedBy(status.Leader)
	p.run(status.Leader, "sysctl net.ipv4.ip_forward=0")
	holder = peerOf(status.Leader)
	servedBy(holder)
	isPaged("uplink", "at risk")
	p.run(status.Leader, "sysctl net.ipv4.ip_forward=1")
	isPaged("uplink", "up")

	t.Log("a power cut")
	p.settled()
	p.must(p.Crash(holder))
	survivor := peerOf(holder)
	servedBy(survivor)
	for _, service := range []string{"gateway", "unbound"} {
		isPaged(service, "at risk")
	}

	t.Log("the host that returns ends those alerts, because their sender no longer reaches the pager")
	p.run(survivor, "nft 'add table ip mute; add chain ip mute out { type filter hook output priority 0; }; add rule ip mute out tcp dport 8080 reject'")
	p.must(p.Start(holder))
	p.await(holder, "systemctl is-active nftables && systemctl is-active conntrackd")
	p.run(holder, "sysctl --load /etc/sysctl.d/router.conf") // a lab host does not do that at boot
	p.addOutsideAddresses()
	p.await(survivor, "ha alert list | grep 'fails: ' && ha resource move gateway "+holder)
	for _, service := range []string{"gateway", "unbound"} {
		isPaged(service, "up")
	}
	servedBy(p.settled())
}
