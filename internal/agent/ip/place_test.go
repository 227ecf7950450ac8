package ip

import (
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func param(name, value string) cluster.NVPair { return cluster.NVPair{Name: name, Value: value} }

func (w *world) link(name string) netlink.Link {
	w.t.Helper()
	l, err := netlink.LinkByName(name)
	must(w.t, err)
	return l
}

// put adds an address as people and other programs do.
func (w *world) put(link, address, peer string) {
	w.t.Helper()
	addr, err := netlink.ParseAddr(address)
	must(w.t, err)
	if peer != "" {
		addr.Peer, err = netlink.ParseIPNet(peer)
		must(w.t, err)
	}
	if addr.IP.To4() == nil {
		addr.Flags = unix.IFA_F_NODAD
	}
	must(w.t, netlink.AddrAdd(w.link(link), addr))
}

// pair adds two more links, joined to each other.
func (w *world) pair(name, other string) {
	w.t.Helper()
	must(w.t, netlink.LinkAdd(&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: name}, PeerName: other}))
	w.t.Cleanup(func() {
		if l, err := netlink.LinkByName(name); err == nil {
			netlink.LinkDel(l)
		}
	})
}

// runAs is run for another resource than vip.
func (w *world) runAs(name, action string, params ...cluster.NVPair) event.Result {
	w.t.Helper()
	r := w.agent.Run(w.t.Context(), event.Operation{Name: name, Action: action, Params: params})
	if r.Code != cluster.CodeOK {
		w.t.Fatalf("%s %s: %+v", action, name, r)
	}
	return r
}

// TestStopTakesNoOther: the kernel removes the other addresses of a network with the
// first one, unless told otherwise.
func TestStopTakesNoOther(t *testing.T) {
	w := newWorld(t)
	eth0 := param("link", "eth0")
	w.expect("start", "192.0.2.10/24", cluster.CodeOK, eth0)
	w.runAs("second", "start", param("address", "192.0.2.11/24"), eth0)
	w.put("eth0", "192.0.2.1/24", "")
	w.expect("stop", "192.0.2.10/24", cluster.CodeOK, eth0)
	if w.has("192.0.2.10/24") || !w.has("192.0.2.11/24") || !w.has("192.0.2.1/24") {
		t.Error("only 192.0.2.10 should be gone")
	}
}

// TestWhatWasThere: a stop leaves the host its own address.
func TestWhatWasThere(t *testing.T) {
	for _, own := range []string{"10.9.0.1/24", "fd09::1/64"} {
		t.Run(own, func(t *testing.T) {
			w := newWorld(t)
			for _, action := range []string{"monitor", "stop", "start", "monitor", "stop", "monitor"} {
				w.expect(action, own, cluster.CodeOK)
			}
			if !w.has(own) {
				t.Error("the host has lost its own address")
			}
		})
	}
}

// TestStopAfterRestart: a later daemon knows what was added, also by one that kept no
// file of it.
func TestStopAfterRestart(t *testing.T) {
	const address = "10.9.0.100/24"
	w := newWorld(t)
	w.expect("start", address, cluster.CodeOK)
	w.agent.Close()
	w.begin(w.agent.o)
	w.expect("monitor", address, cluster.CodeOK)
	w.expect("stop", address, cluster.CodeOK)
	if w.has(address) {
		t.Fatal("the address is still there")
	}

	w.put("eth0", address, "")
	w.agent.Close()
	o := w.agent.o
	o.Run, o.Started = t.TempDir()+"/new", map[string]netip.Prefix{"vip": netip.MustParsePrefix(address)}
	w.begin(o)
	w.expect("stop", address, cluster.CodeOK)
	if w.has(address) {
		t.Error("what an older daemon has added is still there")
	}

	const alone, eth0 = "192.0.2.10/24", "eth0" // in its network, so that it can be the host's own
	w.expect("start", alone, cluster.CodeOK, param("link", eth0))
	w.agent.Close()
	o = w.agent.o
	o.Boot = "the next boot"
	w.begin(o)
	w.expect("stop", alone, cluster.CodeOK, param("link", eth0))
	if !w.has(alone) {
		t.Error("an address was removed that the host has had since it booted")
	}
}

// TestStopWithoutRecords: when nobody knows any more what was added, no address may stay
// that another host takes over next.
func TestStopWithoutRecords(t *testing.T) {
	const address = "10.9.0.100/24"
	w := newWorld(t)
	w.expect("start", address, cluster.CodeOK)
	w.agent.Close()
	o := w.agent.o
	must(t, os.RemoveAll(o.Run))
	o.Lost = true
	w.begin(o)
	w.expect("monitor", address, cluster.CodeOK)
	w.expect("stop", address, cluster.CodeOK)
	if w.has(address) {
		t.Error("the address is still there")
	}
}

func TestRenamedLink(t *testing.T) {
	const address = "10.9.0.100/24"
	w := newWorld(t)
	eth0 := param("link", "eth0")
	w.expect("start", address, cluster.CodeOK, eth0)
	l := w.link("eth0")
	must(t, netlink.LinkSetDown(l))
	must(t, netlink.LinkSetName(l, "e9"))
	t.Cleanup(func() { netlink.LinkDel(l) })
	must(t, netlink.LinkSetUp(l))
	w.until("the address to be found again", func() bool { return w.run("monitor", address, eth0).Code == cluster.CodeOK })
	w.expect("stop", address, cluster.CodeOK, eth0)
	if w.has(address) {
		t.Error("the address is still there")
	}
}

func TestPeer(t *testing.T) {
	const address = "10.99.1.5/32"
	w := newWorld(t)
	w.put("eth0", address, "10.99.1.6/32")
	w.expect("monitor", address, cluster.CodeOK)
	w.expect("stop", address, cluster.CodeOK)
	if w.has(address) {
		t.Error("the address is still there")
	}
}

// TestLoopback: behind an LVS director the service's address is on lo, too.
func TestLoopback(t *testing.T) {
	const address = "10.9.0.100/24"
	w := newWorld(t)
	lo := w.link("lo")
	must(t, netlink.LinkSetUp(lo))
	t.Cleanup(func() { netlink.LinkSetDown(lo) })

	onLo := []cluster.NVPair{param("address", "10.9.0.100"), param("link", "lo")}
	w.runAs("real", "start", onLo...)
	if !w.has("10.9.0.100/32") {
		t.Fatal("the address is not on lo, or not by itself")
	}
	w.expect("monitor", address, cluster.CodeNotRunning)
	w.expect("start", address, cluster.CodeOK)
	if !w.has(address) {
		t.Error("the address is not on the network")
	}
	w.expect("stop", address, cluster.CodeOK)
	w.runAs("real", "monitor", onLo...)
	w.runAs("real", "stop", onLo...)
	if w.has(address) || w.has("10.9.0.100/32") {
		t.Error("the address is still there")
	}
}

// TestLinkThatIsUp: a network can be on several links.
func TestLinkThatIsUp(t *testing.T) {
	const address = "10.9.0.100/24"
	w := newWorld(t)
	w.pair("a0", "a1")
	w.put("a0", "10.9.0.200/24", "")
	w.put("a1", "10.9.0.99/25", "")
	w.expect("start", address, cluster.CodeOK)
	p, err := find(config{addr: netip.MustParsePrefix(address).Addr()}, added{})
	must(t, err)
	if p == nil || p.name != "eth0" {
		t.Errorf("the address is at %+v, not on the link that is up", p)
	}
}

// TestNetworkLength: what people chose for one service address says nothing about the
// next one.
func TestNetworkLength(t *testing.T) {
	w := newWorld(t)
	for _, a := range [][3]string{{"10.9.0.100/28", "10.9.0.101", "10.9.0.101/24"}, {"fd09::100/116", "fd09::101", "fd09::101/64"}} {
		w.runAs("narrow", "start", param("address", a[0]))
		w.expect("start", a[1], cluster.CodeOK)
		if !w.has(a[2]) {
			t.Errorf("%s has not the length of its network", a[1])
		}
		w.expect("stop", a[1], cluster.CodeOK)
		w.runAs("narrow", "stop", param("address", a[0]))
	}
}

// TestSource: new connections of the host come from its own address, unless wanted
// otherwise, and a reload is enough to change that.
func TestSource(t *testing.T) {
	const address = "fd09::100/64"
	w := newWorld(t)
	source := func() string {
		conn, err := net.Dial("udp", "[fd09::2]:9")
		must(t, err)
		defer conn.Close()
		return conn.LocalAddr().(*net.UDPAddr).IP.String()
	}
	w.expect("start", address, cluster.CodeOK)
	if from := source(); from != "fd09::1" {
		t.Errorf("connections come from %s", from)
	}
	w.expect("reload-agent", address, cluster.CodeOK, param("preferred_lft", "forever"))
	if from := source(); from != "fd09::100" {
		t.Errorf("preferred, and connections come from %s", from)
	}
	w.expect("reload-agent", address, cluster.CodeOK)
	if from := source(); from != "fd09::1" {
		t.Errorf("after the reload connections come from %s", from)
	}
}

// TestStartWithoutNetwork: an interface that comes late is no lasting failure.
func TestStartWithoutNetwork(t *testing.T) {
	const address = "192.0.2.10"
	w := newWorld(t)
	if r := w.expect("start", address, cluster.CodeNotReady); !strings.Contains(r.Reason, "set the parameter link") {
		t.Error(r.Reason)
	}
	w.put("eth0", "192.0.2.1/24", "")
	w.notice("eth0 is ready")
	w.expect("start", address, cluster.CodeOK)
}
