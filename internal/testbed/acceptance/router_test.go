package acceptance

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// provider is the host outside the routers. Behind it is a server that sends numbered lines.
const provider = "host3"

var routers = []string{"host1", "host2"}

// routingSections are those of the recipe that every router needs.
var routingSections = []string{"1. The firewall", "2. conntrackd", "3. The cluster"}

// vrrpPair is host1 and host2, which share the lab's service address.
type vrrpPair struct{ filesLab }

func peerOf(host string) string { return map[string]string{"host1": "host2", "host2": "host1"}[host] }

// hasOneBackup succeeds once the election is over.
const hasOneBackup = "ha status | grep -q 'backup: host.$'"

// settled waits until the cluster is healthy, and returns the holder.
func (p vrrpPair) settled() string {
	p.t.Helper()
	p.await("host1", filesSettled+" && "+hasOneBackup)
	return p.holder()
}

func (p vrrpPair) holder() string {
	if _, err := shell(p.t.Context(), p.Lab, "host1", holdsAddress); err != nil {
		return "host2"
	}
	return "host1"
}

// holds requires a command to keep succeeding for a while.
func (p vrrpPair) holds(host string, period time.Duration, command string) {
	p.t.Helper()
	labtest.Holds(p.t, period, host+": "+command, func() bool {
		_, err := shell(p.t.Context(), p.Lab, host, command)
		return err == nil
	})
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
	p.run(provider, `ip link set link1 down; ip link set link3 down; ip address flush dev link2 scope global
		ip address add 192.0.2.1/30 dev link2; ip address add 198.51.100.1/32 dev lo
		systemd-run --quiet socat TCP-LISTEN:80,fork,reuseaddr 'SYSTEM:while seq 1000; do sleep 0.02; done'`)
	p.run(lab.Client, "ip route replace default via 10.77.1.100")
	for _, host := range routers {
		p.run(host, "ip address flush dev link2 scope global")
	}
	return p
}

// addOutsideAddresses gives the routers the addresses for their advertisements on the outside.
func (p vrrpPair) addOutsideAddresses() {
	p.run("host1", "ip address replace 10.77.2.1/24 dev link2")
	p.run("host2", "ip address replace 10.77.2.2/24 dev link2")
}

func TestRouterRecipe(t *testing.T) {
	tier.Release(t)
	p := upRouters(t)
	p.addOutsideAddresses()
	Follow(t, p.Lab, "router.md", routingSections...)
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

	t.Log("an address or a route that no host could have is refused, also beside a host in standby")
	p.run("host1", "ha node standby "+peerOf(holder))
	for edit, why := range map[string]string{
		`s|= "link2"|&\nvrrp_addresses = "10.9.0.1/24@vlan9"|`: "there is no interface vlan9",
		`s|link2|vlan9|`:                 "there is no interface vlan9",
		"s|via 192.0.2.1|via 192.0.3.1|": "is in no network",
	} {
		p.run("host1", "ha config show | sed '"+edit+"' >/root/wrong.hcl; ! ha apply --yes /root/wrong.hcl", why)
	}
	p.run("host1", "ha node online "+peerOf(holder))
	p.settled()
	downloads()

	t.Log("the checks do not depend on the wording of a rule")
	for _, host := range routers {
		p.run(host, "sed -i 's/ accept$/ counter accept/' /etc/nftables.conf; systemctl reload nftables; check-router")
	}

	t.Log("a power cut")
	failsOver(func(host string) { p.must(p.Crash(host)) }, func(host string) {
		p.must(p.Start(host))
		p.await(host, "systemctl is-active nftables && systemctl is-active conntrackd")
		p.run(host, "sysctl --load /etc/sysctl.d/router.conf") // a lab host does not do that at boot
	})

	t.Log("a standby keeps the firewall, and the host that has rebooted carries the download")
	failsOver(running("ha node standby HOST"), running("nft list chain inet filter input; test -z \"$(ip route show default)\"; ha node online HOST"))

	t.Log("a silent outside link, after which a former holder carries the download")
	failsOver(func(host string) { p.must(p.Cut(lab.Cut{Host: host, Link: 2, Direction: lab.Both})) }, func(host string) {
		p.await("host1", "ha status | grep '"+host+" has given up uplink, because it got no answer from its gateway'")
		p.run("host1", "! ha node standby --if-safe "+peerOf(host))
		p.run(host, "systemctl reload ha; ha wait") // an upgrade must not hand the addresses to the dead link
		p.await("host1", hasOneBackup)
		p.run(peerOf(host), "systemctl reload ha")
		p.holds(host, 5*time.Second, "! "+holdsAddress)
		downloads()
		p.must(p.Heal(""))
		p.run("host1", "ha resource cleanup uplink")
	})

	t.Log("the holder restores an address or a route that another program removes")
	for _, command := range []string{"ip address del 192.0.2.2/30 dev link2", "ip route del default"} {
		p.run(holder, command)
		p.await(holder, holdsAddress+" && "+routed)
		p.await(lab.Client, routed)
		downloads()
	}

	t.Log("a restart of its network also removes the source of its advertisements, so it resigns")
	failsOver(running("ip address flush dev link2"), func(string) { p.addOutsideAddresses() })

	t.Log("the provider is silent for both")
	p.must(p.Cut(lab.Cut{Host: provider, Link: 2, Direction: lab.Both}))
	p.await("host1", "ha status | grep 'no answer from the gateway 192.0.2.1, and knows no node that does'")
	p.await(lab.Client, "ping -c 1 -W 1 10.77.1.100")
	p.must(p.Heal(""))
	p.await(lab.Client, routed)
	p.await("host1", "ha resource cleanup uplink && sleep 2 && "+filesSettled) // the holder may still be giving way
	holder = p.settled()

	t.Log("without a carrier on both, nobody has the inside address")
	for _, host := range routers {
		p.run(host, "ip link set link2 down")
	}
	for _, host := range routers {
		p.await(host, "! "+holdsAddress)
	}
	for _, host := range routers {
		p.run(host, "ip link set link2 up")
	}
	holder = p.settled()

	t.Log("a host with a silent inside link gives up the addresses, as the backup and as the holder")
	for _, faulty := range []string{peerOf(holder), holder} {
		p.must(p.Cut(lab.Cut{Host: faulty, Link: 1, Direction: lab.Both}))
		p.await(faulty, "ha status | grep 'fails its health check' && ! "+holdsAddress)
		p.await(lab.Client, routed)
		p.holds(lab.Client, 5*time.Second, routed)
		p.must(p.Heal(""))
		holder = p.settled()
	}

	t.Log("the holder keeps the addresses if the third host cannot tell whose inside link is silent")
	p.run(lab.Client, "nft 'add table ip dead; add chain ip dead in { type filter hook input priority 0; }; add rule ip dead in icmp type echo-request drop'")
	p.must(p.Cut(lab.Cut{Host: peerOf(holder), Link: 1, Direction: lab.Both}))
	for _, host := range routers {
		p.await(host, "ha status | grep 'fails its health check'")
	}
	p.holds(lab.Client, 10*time.Second, routed)
	p.run(peerOf(holder), "! "+holdsAddress)
	p.run(lab.Client, "nft delete table ip dead")
	p.must(p.Heal(""))
	holder = p.settled()

	for _, fault := range []string{"sysctl net.ipv4.ip_forward=0", "nft flush table ip nat", "nft flush table inet filter", "nft delete table inet filter"} {
		t.Log(fault)
		p.run(holder, fault)
		p.await(peerOf(holder), holdsAddress)
		p.await(lab.Client, routed)
		p.run(holder, "sysctl --load /etc/sysctl.d/router.conf; systemctl restart nftables")
		holder = p.settled()
	}

	t.Log("no host routes without its firewall")
	for _, host := range routers {
		p.run(host, "systemctl stop nftables")
	}
	for _, host := range routers {
		p.await(host, "! "+holdsAddress)
	}
}

// TestRouterRecipeWithIPv6 follows the recipe's last section.
func TestRouterRecipeWithIPv6(t *testing.T) {
	tier.Release(t)
	p := upRouters(t)
	p.addOutsideAddresses()
	Follow(t, p.Lab, "router.md", routingSections...)
	p.run(provider, "ip address add 2001:db8::1/64 dev link2 nodad; ip route add 2001:db8:1::/64 via 2001:db8::2")
	p.run(lab.Client, "ip address add 2001:db8:1::9/64 dev link1 nodad; ip -6 route replace default via 2001:db8:1::1")
	for _, host := range routers {
		p.run(host, "sysctl net.ipv6.conf.all.forwarding=1")
	}
	p.apply(`resource "gateway" {
  agent  = "ha:ip"
  params = { address = "10.77.1.100/24", takeover = "vrrp", vrrp_group = "router" }
}
resource "gateway6" {
  agent = "ha:ip"
  params = {
    address        = "2001:db8:1::1/64"
    link           = "link1"
    takeover       = "vrrp"
    vrrp_group     = "router"
    vrrp_addresses = "2001:db8::2/64@link2"
    routes         = "default via 2001:db8::1 dev link2"
  }
}`)
	const routed = "ping -c 1 -W 1 2001:db8::1"
	holder := p.settled()
	p.await(lab.Client, routed)
	p.run(holder, "ha node standby "+holder)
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

// TestAPreemptingRouterAvoidsADeadLink has one instance for each side, as an import of keepalived's files does.
func TestAPreemptingRouterAvoidsADeadLink(t *testing.T) {
	tier.Release(t)
	p := upRouters(t)
	p.addOutsideAddresses()
	p.form()
	const common = `takeover = "vrrp", vrrp_group = "FW", vrrp_preempt = true, vrrp_priority = "host1=150 host2=100"`
	p.apply(`resource "LAN" {
  agent  = "ha:ip"
  params = { address = "10.77.1.100/24", ` + common + ` }
}
resource "WAN" {
  agent  = "ha:ip"
  params = { address = "192.0.2.2/30", link = "link2", vrrp_id = 62, routes = "default via 192.0.2.1 dev link2", ` + common + ` }
}`)
	const routes = holdsAddress + " && ping -c 1 -W 1 198.51.100.1"
	staysOnHost2 := func() {
		t.Helper()
		p.await("host2", routes)
		p.holds("host2", 5*time.Second, holdsAddress)
	}
	p.settled()
	p.await("host1", routes)

	t.Log("the preferred host's outside link goes silent")
	p.must(p.Cut(lab.Cut{Host: "host1", Link: 2, Direction: lab.Both}))
	staysOnHost2()

	t.Log("a gap at the provider moves the addresses to the dead link, but not for good")
	p.must(p.Cut(lab.Cut{Host: provider, Link: 2, Direction: lab.Both}))
	p.await("host1", holdsAddress)
	p.must(p.Heal(provider))
	p.run("host1", "! ping -c 1 -W 1 192.0.2.1")
	staysOnHost2()

	t.Log("after the repair, a standby lets it preempt again")
	p.must(p.Heal(""))
	p.run("host1", "ha node standby host1; ha node online host1")
	p.await("host1", routes)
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

	t.Log("a backup without its link has another problem")
	const isQuiet = "! ha status | grep 'gets no answer'"
	backup := peerOf(holder)
	p.run(backup, "ip link set link2 down")
	p.await(backup, isQuiet)
	p.run(backup, "ip link set link2 up")
	p.must(p.Heal(""))
	p.run(holder, "ip neighbor flush dev link2")
	p.settled()

	t.Log("the cables of a node in standby may be moved")
	p.await(holder, "ip neighbor show dev link2 | grep -q 10.77.2.")
	p.run(holder, "ha node standby "+backup)
	p.must(p.Cut(lab.Cut{Host: backup, Link: 2, Direction: lab.Both}))
	p.holds(backup, 12*time.Second, isQuiet)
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
