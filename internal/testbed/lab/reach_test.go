package lab_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// shows waits until the output of a command on host1 contains a text.
func (f *front) shows(command, want string) {
	f.Helper()
	got := ""
	defer func() { f.Log(got) }()
	labtest.Eventually(f.T, 30*time.Second, fmt.Sprintf("%s shows %q", command, want), func() bool {
		got = f.sh("host1", command+" 2>&1 || true")
		return strings.Contains(got, want)
	})
}

// firewall replaces the rule in a host's input chain; "" is none.
func (f *front) firewall(host, rule string) {
	f.sh(host, fmt.Sprintf("nft 'add table inet test; flush table inet test; add chain inet test in { type filter hook input priority 0; iif lo accept; %s; }'", rule))
}

func TestVRRPProbesAndDrills(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, "nft")
	port := lab.ServiceTarget.Port()
	balance := fmt.Sprintf("balance = \"%d\"\n", port)
	for name, c := range map[string]struct {
		nodes         int
		address       netip.Addr
		params, block string
	}{
		"two nodes":     {2, front4, "", "drop"},
		"balanced":      {3, front4, balance, "reject with tcp reset"},
		"balanced IPv6": {2, front6, balance, "reject"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := upFront(t, lab.Spec{Nodes: c.nodes, Links: 1}, c.nodes, 1, c.address)
			hosts := []string{"host1", "host2", "host3"}[:c.nodes]
			f.apply(lab.FrontConfig(lab.CheckedServer, c.address, c.params))
			f.sh("host1", "ha wait --timeout 30s")
			first, drill := f.heldAmong(c.address, hosts), "ha drill --yes --watch 1s "+lab.FrontAddress
			if out := f.sh("host1", drill); !strings.Contains(out, "answered before and after") {
				t.Errorf("the drill has not measured: %s", out)
			} else if c.nodes == 2 && !strings.Contains(out, "is the new holder") {
				t.Errorf("the drill does not qualify its measurement: %s", out)
			} else {
				t.Log(out)
			}
			holder := f.heldAmong(c.address, hosts)
			if holder == first {
				t.Fatal("the drill has not moved the address")
			}
			f.shows("ha check", "HA OK")

			f.firewall(first, fmt.Sprintf("tcp dport %d %s", port, c.block))
			f.shows("ha check", fmt.Sprintf("on %s: port %d does not answer", first, port))
			f.firewall(first, "")
			f.shows("ha check", "HA OK")

			dropAddress := fmt.Sprintf("%s daddr %v meta l4proto tcp drop", map[bool]string{true: "ip", false: "ip6"}[c.address.Is4()], c.address)
			if f.firewall(first, dropAddress); c.params == "" { // only a takeover shows that
				if out := f.sh("host1", "! "+drill+" 2>&1"); !strings.Contains(out, "although it did before the drill") {
					t.Errorf("the drill has not noticed the firewall: %s", out)
				}
				f.heldAmong(c.address, []string{holder})
			}
			for _, host := range hosts {
				f.firewall(host, dropAddress)
			}
			f.shows("ha check", lab.FrontAddress+" is unreachable")
			for _, host := range hosts {
				f.firewall(host, "")
			}
			f.shows("ha check", "HA OK")
		})
	}
}

// With slow detection, the state names the former holder for several rounds of probes.
func TestVRRPHolderDoesNotProbeItself(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, "nft")
	t.Parallel()
	f := upFront(t, lab.Spec{Nodes: 2, Links: 1}, 2, 1, front4)
	hosts := []string{"host1", "host2"}
	for _, host := range hosts {
		f.firewall(host, fmt.Sprintf("tcp dport %d drop", lab.ServiceTarget.Port()))
	}
	must(t, f.lab.Apply(t.Context(), "cluster \"front\" {\nfencing = false\ndetection = \"patient\"\n}\n"+lab.FrontConfig(lab.CheckedServer, front4, "")))
	f.shows("ha ready", "has never answered")
	first := f.heldAmong(front4, hosts)
	must(t, f.lab.Pause(first))
	f.heldAmong(front4, []string{otherOf(first)})
	labtest.Eventually(t, time.Minute, "the survivor has no quorum", func() bool {
		s, err := f.lab.StatusOn(t.Context(), otherOf(first))
		return err == nil && !s.Quorate
	})
	must(t, f.lab.Resume(first))
	f.shows("ha status", "2 of 2 nodes online")
	labtest.Holds(t, 20*time.Second, "the port is not expected to work", func() bool {
		return !strings.Contains(f.sh("host1", "ha status || true"), "does not answer")
	})
}

func TestAFailedDrillMovesBackWithoutVRRP(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, "nft")
	t.Parallel()
	f := upFront(t, lab.Spec{Nodes: 2, Links: 1}, 2, 1, front4)
	f.apply(fmt.Sprintf(`resource "web" {
  agent  = "ha:web"
  params = { content = "x" }
}
resource "ip" {
  agent  = "ha:ip"
  params = { address = "%v" }
}
group "site" { members = ["web", "ip"] }
`, front4))
	f.sh("host1", "ha wait --timeout 30s")
	first := f.heldAmong(front4, []string{"host1", "host2"})
	f.firewall(otherOf(first), fmt.Sprintf("ip daddr %v drop", front4))
	if out := f.sh("host1", "! ha drill --yes --watch 1s site 2>&1"); !strings.Contains(out, "although it did before the drill") {
		t.Fatalf("the drill has not noticed the firewall: %s", out)
	}
	f.heldAmong(front4, []string{first})
}

// heldAmong waits until one of the hosts answers ARP or NDP for an address.
func (f *front) heldAmong(address netip.Addr, hosts []string) (holder string) {
	f.Helper()
	labtest.Eventually(f.T, 20*time.Second, "the address has a holder", func() bool {
		holder = f.holders[address].Current()
		return slices.Contains(hosts, holder)
	})
	return holder
}

func TestVRRPFollowsTheDefaultRoute(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	f := upFront(t, lab.Spec{Nodes: 2, Links: 1, Gateway: true}, 2, 1, front4)
	f.apply(lab.FrontConfig(lab.CheckedServer, front4, ""))
	holder := f.heldBy("host1", "host2")
	f.ready(otherOf(holder))
	stays := func() {
		labtest.Holds(t, 4*time.Second, "the address stays", func() bool { return f.holders[front4].Current() != otherOf(holder) })
	}
	remove, restore := "ip route del default", fmt.Sprint("ip route add default via ", lab.GatewayAddress)
	stays()

	f.sh(holder, remove)
	f.sh(otherOf(holder), remove)
	f.shows("ha check", "has lost its default route: it cannot answer")
	f.sh(otherOf(holder), restore)
	f.sh(holder, restore)
	stays()
	f.shows("ha check", "HA OK")

	f.sh(holder, remove)
	f.heldBy(otherOf(holder))
	f.shows("ha check", holder+" has lost its default route: virtual IPs")
	f.sh(holder, restore)
	f.shows("ha check", "HA OK")
}

func TestVRRPAvoidsANodeThatNeverHadARoute(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	f := upFront(t, lab.Spec{Nodes: 2, Links: 1, Gateway: true}, 2, 1, front4)
	f.sh("host2", "ip route del default")
	f.apply(lab.FrontConfig(lab.CheckedServer, front4, ""))
	f.shows("ha check", "host2 has lost its default route: virtual IPs")
	f.heldBy("host1")
	f.sh("host2", fmt.Sprint("ip route add default via ", lab.GatewayAddress))
	f.shows("ha check", "HA OK")
}
