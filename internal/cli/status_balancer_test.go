package cli

import (
	"net/netip"
	"slices"
	"testing"

	"linuxha/internal/cluster"
)

const balancedSite = `resource "nginx" { agent = "systemd:nginx" }
clone "web" { resource = "nginx" }
resource "ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9", serves = "web", balance = "80" }
}`

// balance adds a balanced site, for which beta reports b.
func (w *world) balance(b cluster.Backend) {
	w.add(balancedSite)
	b.MAC, b.Address = "02:00:00:00:00:02", netip.MustParseAddr("10.0.0.2")
	for _, c := range w.state.Member("beta").SetBackends(map[string]cluster.Backend{"ip": b}) {
		w.apply(c)
	}
}

func TestABalancedAddressLeavesAnIsolatedNode(t *testing.T) {
	nodes := []string{"alpha", "beta", "gamma"}
	w := newWorld(t, nodes...)
	w.add(balancedSite)
	holder := func() string { return w.state.ActiveOn(w.state.Config.FindResource("ip"))[0] }
	first := holder()
	for i, other := range slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return node == first }) {
		w.attribute(other, "#unreached-ip", first)
		if w.settle(); (holder() == first) != (i == 0) {
			t.Errorf("%d nodes do not reach %s, and the address is on %s", i+1, first, holder())
		}
	}
}
