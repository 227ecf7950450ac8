package ip

import (
	"net/netip"
	"testing"

	"github.com/vishvananda/netlink"

	"linuxha/internal/cluster"
)

func TestAdoptedAddressIsReleased(t *testing.T) {
	for _, address := range []string{"10.9.0.100/24", "10.9.0.100/32", "192.0.2.100/32", "fd09::100/64", "fd09::100/128"} {
		for _, first := range []string{"monitor", "start", "stop"} {
			t.Run(address+" "+first, func(t *testing.T) {
				w := newWorld(t)
				w.put("eth0", address, "")
				w.expect(first, address, cluster.CodeOK)
				w.expect("stop", address, cluster.CodeOK)
				if w.has(address) || !w.has("10.9.0.1/24") || !w.has("fd09::1/64") {
					t.Errorf("only %s should be gone", address)
				}
			})
		}
	}
}

// A restart of the network adds the host's own address again, after the adopted one.
func TestAdoptionOutlivesNetworkRestart(t *testing.T) {
	const address, own = "10.9.0.100/24", "10.9.0.1/24"
	w := newWorld(t)
	w.put("eth0", address, "")
	w.expect("start", address, cluster.CodeOK)
	addr, err := netlink.ParseAddr(own)
	must(t, err)
	must(t, netlink.AddrDel(w.link("eth0"), addr))
	w.put("eth0", own, "")
	w.runAs("wrong", "stop", param("address", own))
	if !w.has(address) || !w.has(own) {
		t.Fatal("both addresses should be there")
	}
	w.expect("stop", address, cluster.CodeOK)
	if w.has(address) || !w.has(own) {
		t.Errorf("only %s should be gone", address)
	}
}

func TestStopRemovesEveryCopy(t *testing.T) {
	const address = "10.9.0.100/24"
	w := newWorld(t)
	w.expect("start", address, cluster.CodeOK)
	w.put("eth0", "10.9.0.100/32", "")
	w.expect("stop", address, cluster.CodeOK)
	w.expect("monitor", address, cluster.CodeNotRunning)
}

func TestOwnAddressesAreNeverRemoved(t *testing.T) {
	w := newWorld(t)
	w.pair("a0", "a1")
	w.put("a0", "198.51.100.7/32", "")
	w.put("eth0", "192.0.2.1/24", "")
	w.put("eth0", "10.9.0.50/24", "")
	leased, err := netlink.ParseAddr("10.9.0.60/24")
	must(t, err)
	leased.ValidLft, leased.PreferedLft = 3600, 3600
	must(t, netlink.AddrAdd(w.link("eth0"), leased))
	w.agent.Close()
	o := w.agent.o
	o.Links = []string{"10.9.0.50:694"}
	w.begin(o)
	for _, address := range []string{"198.51.100.7/32", "192.0.2.1/24", "10.9.0.50/24", "10.9.0.60/24", "fd09::1/64"} {
		w.run("monitor", address)
		w.expect("stop", address, cluster.CodeOK)
		own, err := w.agent.OwnAddresses()
		must(t, err)
		if why := own[netip.MustParsePrefix(address).Addr()]; why == "" || !w.has(address) {
			t.Errorf("%s: reason %q, present: %t", address, why, w.has(address))
		}
	}

	w.agent.Close()
	o.Lost = true
	w.begin(o)
	w.expect("stop", "10.9.0.50/24", cluster.CodeOK)
	if !w.has("10.9.0.50/24") {
		t.Error("without records, the address of a cluster link was removed")
	}
}

// With two interfaces in one network, the host hears and answers its own question.
func TestOwnAnswerIsNoDuplicate(t *testing.T) {
	const address = "10.77.91.20/24"
	w := newWorld(t)
	w.pair("svc0", "svc1")
	must(t, netlink.LinkSetUp(w.link("svc0")))
	must(t, netlink.LinkSetUp(w.link("svc1")))
	w.put("svc0", address, "")
	c := config{addr: netip.MustParsePrefix(address).Addr(), link: "svc0"}
	var p *place
	w.until("the carrier", func() bool {
		p, _ = find(c, added{})
		return p != nil && p.problem() == "" && w.link("svc1").Attrs().OperState == netlink.OperUp
	})
	if owner, err := w.agent.duplicate(t.Context(), p, c); owner != nil || err != nil {
		t.Errorf("owner %v, error %v; svc1 has %v", owner, err, w.link("svc1").Attrs().HardwareAddr)
	}
}
