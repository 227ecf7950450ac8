package acceptance

import (
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestResolverRecipe(t *testing.T) {
	tier.Release(t)
	Need(t, "unbound", "dnsmasq", "bind9-host", "busybox-static")
	p := vrrpPair{filesLab{labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1, Gateway: true}), t}}
	Follow(t, p.Lab, "resolver.md")
	const resolves = "host -t A -W 1 resolver.home.arpa 10.77.1.100"
	servedBy := func(host string) {
		t.Helper()
		p.await(host, holdsAddress)
		p.await(lab.Client, resolves+" && "+resolves+" -T")
	}
	p.run(lab.Client, `printf '#!/bin/sh\necho "$1 $dns"\n' >/root/lease; chmod +x /root/lease`)
	getsLease := func() {
		t.Helper()
		p.await(lab.Client, "busybox udhcpc -i link1 -f -n -q -s /root/lease | grep 'bound 10.77.1.100'")
	}
	holder := p.settled()
	servedBy(holder)
	getsLease()
	p.await("host1", "! ha ready --all | grep 'Not verified'")

	t.Log("the spare answers itself, but refuses the clients")
	const settings, restart = " /etc/unbound/unbound.conf.d/pair.conf; ", "systemctl reload unbound"
	p.run(peerOf(holder), "sed -i 's/access-control/#&/'"+settings+restart)
	p.await(holder, "ha ready | grep 'unfit.*port 53 does not answer.*returned REFUSED'")
	p.run(holder, "! ha check && ! ha drill unbound --yes")
	p.run(peerOf(holder), "sed -i 's/#access/access/'"+settings+restart)
	p.await(holder, "ha check")
	holder = p.settled()

	t.Log("a host in standby still resolves names")
	p.run(holder, "ha node standby "+holder)
	servedBy(peerOf(holder))
	p.await(holder, "! systemctl is-active unbound && getent ahostsv4 resolver.home.arpa && systemctl is-active dnsmasq")
	p.run(holder, "ha node online "+holder)
	holder = p.settled()

	t.Log("the resolver hangs")
	p.run(holder, "systemctl kill --signal STOP unbound")
	servedBy(peerOf(holder))
	p.await(holder, "host -t A -W 1 resolver.home.arpa 127.0.0.1")
	holder = p.settled()

	t.Log("a power cut")
	p.must(p.Crash(holder))
	holder = peerOf(holder)
	servedBy(holder)
	getsLease()

	t.Log("the last host loses its gateway")
	p.must(p.Cut(lab.Cut{Host: holder, Peer: lab.Gateway, Direction: lab.Both}))
	p.await(holder, "ha status | grep 'no answer from the gateway' && ha status | grep 'without quorum'")
	p.holds(holder, 3*time.Second, holdsAddress)
	servedBy(holder)
}

// With one socket for all addresses, Unbound replies from its host's own, which clients discard.
func TestProtectNoticesAReplyFromAnotherAddress(t *testing.T) {
	tier.Release(t)
	Need(t, "unbound")
	p := vrrpPair{filesLab{labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1}), t}}
	for _, host := range p.Nodes() {
		p.run(host, `echo 'server:
			interface: 0.0.0.0
			access-control: 10.77.1.0/24 allow
			local-data: "a.lan. A 10.0.0.1"' >/etc/unbound/unbound.conf.d/pair.conf; systemctl restart unbound`)
	}
	p.form()
	const protect = "ha protect unbound --stateless --no-data --address 10.77.1.100 --takeover vrrp --yes --check "
	p.run("host1", protect+"dns:b.invalid || echo exit $?", "returned NXDOMAIN", "exit 1")
	p.run("host1", protect+"dns:a.lan || echo exit $?", "got no reply from that address", "exit 3")
}

func TestAPeerSendsTheDNSQuery(t *testing.T) {
	tier.Release(t)
	Need(t, "dnsmasq", "nftables", "bind9-host")
	p := vrrpPair{filesLab{labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1}), t}}
	for _, host := range p.Nodes() {
		p.run(host, "echo host-record=a.test,10.0.0.1 >/etc/dnsmasq.d/a.conf; systemctl restart dnsmasq")
	}
	p.form()
	const protect = "ha protect dnsmasq --stateless --no-data --address 10.77.1.100 --takeover vrrp"
	p.run("host1", protect+" --yes", "remedy: ha protect dnsmasq --check dns:NAME")
	p.run("host1", `printf 'dns:a.test\ny\n' | script -qec '`+protect+`' /dev/null`, "resolves a.test", "is protected")
	p.await("host1", "ha ready | grep 'verified: DNS a.test' && ! ha ready --all | grep 'Not verified'")

	holder := p.settled()
	p.run(holder, "nft 'add table inet f; add chain inet f i { type filter hook input priority 0; }; "+
		"add rule inet f i iif != lo udp dport 53 drop'")
	p.await(peerOf(holder), holdsAddress)
	p.await(lab.Client, "host -t A -W 1 a.test 10.77.1.100")
	p.run(holder, "ha ready || true", "the DNS query for a.test got no reply")
}

// With bind-interfaces, dnsmasq listens on the addresses that the host has at its start.
func TestASpareThatHasNotBoundTheAddressIsNotVerified(t *testing.T) {
	tier.Release(t)
	Need(t, "dnsmasq")
	p := vrrpPair{filesLab{labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1}), t}}
	for _, host := range p.Nodes() {
		p.run(host, "echo bind-interfaces >/etc/dnsmasq.d/bind.conf; systemctl restart dnsmasq")
	}
	p.form()
	p.run("host1", "! ha protect dnsmasq --stateless --no-data --address 10.77.1.100 --takeover vrrp --yes 2>&1", "not at 10.77.1.100")
	holder := p.holder()
	p.run(holder, "systemctl restart dnsmasq")
	p.await(holder, "ha ready | sed -n '/^Not verified/,$p' | grep 'port 53 at 10.77.1.100' | grep "+peerOf(holder))
	t.Log(p.run(holder, "ha ready; true"))
}
