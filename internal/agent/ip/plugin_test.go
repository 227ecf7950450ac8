package ip

import (
	"strings"
	"testing"

	"github.com/vishvananda/netlink"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func withAddress(address string) event.Operation {
	return event.Operation{Name: "vip", Params: []cluster.NVPair{{Name: "address", Value: address}}}
}

func TestPrepare(t *testing.T) {
	w := newWorld(t)
	found := func(address string) (texts string) {
		for _, p := range w.agent.Prepare(t.Context(), withAddress(address)) {
			texts += p.Text
		}
		return texts
	}
	for address, want := range map[string]string{"10.9.0.100/24": "", "10.8.0.100/24": "no interface has a network", "10.9.0.1/24": "host's own", "10.9": "not an address"} {
		if got := found(address); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: %q, want %q", address, got, want)
		}
	}
	far, err := w.far.LinkByName("eth0")
	must(t, err)
	must(t, w.far.LinkSetDown(far))
	w.until("the lost carrier to be reported", func() bool { return found("10.9.0.100/24") == "link eth0 has no carrier" })
	w.agent.o.Links = []string{"10.9.0.1:694"}
	if got := found("10.9.0.100/24"); got != "" {
		t.Errorf("a cluster link's failure is reported twice: %s", got)
	}
}

func TestFind(t *testing.T) {
	w := newWorld(t)
	expect := func(address, want string) {
		t.Helper()
		if got, err := w.agent.Find(t.Context(), withAddress(address)); got != want || err != nil {
			t.Errorf("%s: %q, %v; want %q", address, got, err, want)
		}
	}
	expect("10.9.0.100", "")
	expect("10.9.0.1", "") // the host's own
	near, err := netlink.LinkByName("eth0")
	must(t, err)
	addr, err := netlink.ParseAddr("10.9.0.100/24")
	must(t, err)
	must(t, netlink.AddrAdd(near, addr))
	expect("10.9.0.100", "ip address del 10.9.0.100/24 dev eth0")
	w.expect("monitor", "10.9.0.100", cluster.CodeOK) // adopts it
	expect("10.9.0.100", "")
}
