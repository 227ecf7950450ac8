package acceptance

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// provider is the host outside the routers. Behind it is a server that sends numbered lines.
const provider = "host3"

// vrrpPair is host1 and host2, which share the lab's service address.
type vrrpPair struct{ filesLab }

func peerOf(host string) string { return map[string]string{"host1": "host2", "host2": "host1"}[host] }

// hasOneBackup succeeds once the election is over.
const hasOneBackup = "ha status | grep -q 'backup: host.$'"

// settled waits until the cluster is healthy, and returns the holder.
func (p vrrpPair) settled() string {
	p.t.Helper()
	p.await("host1", filesSettled+" && "+hasOneBackup)
	if _, err := shell(p.t.Context(), p.Lab, "host1", holdsAddress); err != nil {
		return "host2"
	}
	return "host1"
}

func (p vrrpPair) form() {
	p.run("host1", "ha init --name router --link 10.77.1.1")
	p.run("host2", "ha join 10.77.1.1 --token TOKEN")
}

// apply configures these resources, and requires texts in the command's output.
func (p vrrpPair) apply(resources string, want ...string) {
	p.t.Helper()
	p.must(p.WriteFile(p.t.Context(), "host1", "/root/cluster.hcl", "cluster \"router\" { fencing = false }\n"+resources))
	p.run("host1", "ha apply --yes /root/cluster.hcl", want...)
}

// upRouters returns routers that have yet to be set up, between the client and the provider.
func upRouters(t *testing.T) vrrpPair {
	Need(t, "nftables", "conntrackd", "conntrack", "socat", "iputils-ping")
	p := vrrpPair{filesLab{labtest.UpWithSystemd(t, lab.Spec{Nodes: 3, Links: 3}), t}}
	p.run(provider, `ip link set link1 down; ip link set link3 down; ip address flush dev link2
		ip address add 192.0.2.1/30 dev link2; ip address add 198.51.100.1/32 dev lo
		systemd-run --quiet socat TCP-LISTEN:80,fork,reuseaddr 'SYSTEM:while seq 1000; do sleep 0.02; done'`)
	p.run(lab.Client, "ip route replace default via 10.77.1.100")
	for _, host := range []string{"host1", "host2"} {
		p.run(host, "ip address flush dev link2")
	}
	return p
}

func TestRouterRecipe(t *testing.T) {
	tier.Release(t)
	p := upRouters(t)
	Follow(t, p.Lab, "router.md")
	const routed = "ping -c 1 -W 1 198.51.100.1"
	holder := p.settled()
	p.await(lab.Client, routed)

	// One download must outlast every fault. It never reconnects.
	labtest.Serve(t, p.Lab, lab.Client, "sh", "-c", "socat -u TCP:198.51.100.1:80 - >/tmp/download")
	downloads := func() {
		t.Helper()
		p.await(lab.Client, "size=$(stat -c %s /tmp/download); sleep 0.5; test $(stat -c %s /tmp/download) -gt $size")
	}
	failsOver := func(fault, repair func(host string)) {
		t.Helper()
		p.await(peerOf(holder), "conntrack -L -d 198.51.100.1 -p tcp --state ESTABLISHED | grep -q .")
		fault(holder)
		p.await(peerOf(holder), holdsAddress)
		downloads()
		repair(holder)
		holder = p.settled()
		downloads()
	}
	running := func(commands string) func(string) {
		return func(host string) { p.run(host, strings.ReplaceAll(commands, "HOST", host)) }
	}
	downloads()

	t.Log("a power cut")
	failsOver(func(host string) { p.must(p.Crash(host)) }, func(host string) {
		p.must(p.Start(host))
		p.await(host, "systemctl is-active nftables && systemctl is-active conntrackd")
		p.run(host, "sysctl --load /etc/sysctl.d/router.conf") // a lab host does not do that at boot
	})

	t.Log("a standby keeps the firewall, and the host that has rebooted carries the download")
	failsOver(running("ha node standby HOST"), running("nft list chain inet filter input; test -z \"$(ip route show default)\"; ha node online HOST"))

	t.Log("a silent outside link, after which a former holder carries the download")
	failsOver(func(host string) { p.must(p.Cut(lab.Cut{Host: host, Link: 2, Direction: lab.Both})) }, func(string) { p.must(p.Heal("")) })

	t.Log("the holder restores what a restart of its network removes")
	for _, command := range []string{"ip address flush dev link2", "ip route del default"} {
		p.run(holder, command)
		p.await(lab.Client, routed)
		downloads()
	}

	t.Log("the provider is silent for both")
	p.must(p.Cut(lab.Cut{Host: provider, Link: 2, Direction: lab.Both}))
	p.await("host1", "ha status | grep 'no answer from the gateway 192.0.2.1, and knows no node that does'")
	p.await(lab.Client, "ping -c 1 -W 1 10.77.1.100")
	p.must(p.Heal(""))
	holder = p.settled()

	t.Log("a silent inside link needs the administrator")
	p.must(p.Cut(lab.Cut{Host: holder, Link: 1, Direction: lab.Both}))
	p.await("host1", "ha status | grep 'gateway is held by host1 and host2 at once'")
	p.run("host1", "ha node standby "+holder)
	p.await(lab.Client, routed)
	p.must(p.Heal(""))
	p.run("host1", "ha node online "+holder)
	holder = p.settled()

	t.Log("the holder loses its rules")
	p.run(holder, "systemctl stop nftables")
	p.await(peerOf(holder), holdsAddress)
	p.await(lab.Client, routed)
}

func TestARouterThatCannotAddItsRouteYields(t *testing.T) {
	tier.Release(t)
	p := upRouters(t)
	p.form()
	p.run("host2", "ip address add 192.0.2.3/29 dev link2")
	p.apply(`resource "gateway" {
  agent  = "ha:ip"
  params = { address = "10.77.1.100/24", takeover = "vrrp", vrrp_preempt = true, routes = "default via 192.0.2.1" }
}`, "is in no network of this host")
	p.await("host1", `ha status | grep 'host1 has given up gateway, because it cannot add the route "default via 192.0.2.1"'`)
	p.await("host2", holdsAddress+" && ip route show default | grep -q 192.0.2.1")
	p.run("host1", "! ha node standby --if-safe host2", "no node could run gateway")
	p.run("host1", "! ha ready", "cannot add the route")

	t.Log("the last node keeps the address")
	p.run("host1", "ha node standby host2")
	p.await("host1", holdsAddress+" && ha status | grep 'host1 holds gateway, but cannot add'")
	p.run("host1", "ha node online host2")
	p.await("host2", holdsAddress)

	p.run("host1", "ip address add 192.0.2.2/29 dev link2; ha resource cleanup gateway")
	p.await("host1", holdsAddress+" && ip route show default | grep -q 192.0.2.1")
	p.settled()
}

func TestASilentLinkWithoutAGatewayIsReported(t *testing.T) {
	tier.Release(t)
	p := vrrpPair{filesLab{labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 2}), t}}
	p.form()
	p.apply(`resource "gateway" {
  agent  = "ha:ip"
  params = { address = "10.77.1.100/24", takeover = "vrrp", vrrp_addresses = "10.77.2.100/24" }
}`)
	holder := p.settled()
	p.await(holder, "ip neighbor show dev link2 | grep -q 10.77.2.") // the backup has asked
	p.must(p.Cut(lab.Cut{Host: holder, Link: 2, Direction: lab.Both}))
	p.await(holder, "ha status | grep '"+peerOf(holder)+" gets no answer from the virtual IP 10.77.2.100 on link2'")
	p.run(holder, holdsAddress)
	p.must(p.Heal(""))
	p.settled()
}

// TestAFirewallIsNoStatelessService also hands back a unit that was stored as one.
func TestAFirewallIsNoStatelessService(t *testing.T) {
	tier.Release(t)
	Need(t, "nftables")
	p := vrrpPair{filesLab{labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1}), t}}
	for _, host := range p.Nodes() {
		p.run(host, "systemctl enable --now --quiet nftables")
	}
	p.form()
	p.run("host1", "! ha protect nftables --stateless --address 10.77.1.100 --takeover vrrp --check true --yes 2>&1", "has no process", `resource "nftables-ip"`)

	p.apply(`resource "nftables" { agent = "systemd:nftables" }
clone "firewalls" {
  resource = "nftables"
  meta     = { stateless = true }
}
resource "LAN" {
  agent  = "ha:ip"
  params = { address = "10.77.1.100/24", takeover = "vrrp", serves = "firewalls", vrrp_notify = "sh -c 'echo $2 >>/run/states'" }
}`)
	p.await("host1", "ha status | grep 'nftables is a stateless service without a process' && "+hasOneBackup+" && { ! "+holdsAddress+" || grep MASTER /run/states; }")
	p.await("host2", "! "+holdsAddress+" || grep MASTER /run/states")
	states := func() string { return p.run("host1", "cat /run/states") + p.run("host2", "cat /run/states") }
	before := states()
	p.run("host1", "ha unprotect nftables --yes", "LAN stays in the cluster")
	p.settled()
	if after := states(); after != before {
		t.Errorf("the speakers' states were\n%sand are\n%s", before, after)
	}
}
