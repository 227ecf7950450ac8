package readiness

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/report"
)

// hears tells whether two nodes hear each other on a link now.
func (m *Model) hears(a, b string, link int) bool {
	x, y := m.State.Member(a), m.State.Member(b)
	return (!m.Large || x.Voter || y.Voter) && link <= min(len(x.Links), len(y.Links)) && !m.Deaf[Path{a, b, link}] && !m.Deaf[Path{b, a, link}]
}

// reach returns the node and those of alive that it still hears after f.
func (m *Model) reach(node string, alive []string, f *failure) []string {
	links := len(m.State.Member(node).Links)
	return slices.DeleteFunc(slices.Clone(alive), func(peer string) bool {
		for link := 1; link <= links; link++ {
			if !f.unplugs(node, link) && !f.unplugs(peer, link) && m.hears(node, peer, link) {
				return false
			}
		}
		return peer != node
	})
}

func (m *Model) networks() []report.Network {
	out := []report.Network{}
	for _, node := range m.present {
		for k := range m.State.Member(node).Links {
			if k == len(out) {
				out = append(out, report.Network{Link: k + 1, Up: []string{}})
			}
			if len(m.present) == 1 || slices.ContainsFunc(without(m.present, node), func(peer string) bool { return m.hears(node, peer, k+1) }) {
				out[k].Up = append(out[k].Up, node)
			} else {
				out[k].Down = append(out[k].Down, node)
			}
		}
	}
	return out
}

// address is a service's address in the network of one of the cluster's links: clients use
// the same cables as heartbeats do.
type address struct {
	resource string
	link     int
	// watcher is the primitive whose monitor notices that the link is gone; "": none does.
	watcher string
	dampen  time.Duration // between that monitor and the move
}

func (m *Model) findAddresses() {
	var watchers []linkWatcher
	for _, v := range m.agreed.Services() {
		for _, part := range v.Parts {
			agent, params := m.State.Config.ParamsOf(m.State.Config.FindResource(part))
			param := func(name string) string { return cluster.Value([]cluster.AttrSet{{Pairs: params}}, name) }
			a := address{resource: part}
			switch {
			case v.VRRP && param("link") != "lo":
				a.link, a.watcher = m.electionLink(v), part
			case builtin.CapabilitiesOf(agent).VirtualIP && param("link") != "lo":
				ip, bits, _ := strings.Cut(param("address"), "/")
				a.link, a.watcher = m.linkOf(ip, bits), part
			case strings.HasPrefix(agent.Type, "IPaddr"):
				a.link = m.linkOf(param("ip"), param("cidr_netmask"))
			case agent.Type == "ping", agent.Type == "ethmonitor":
				watchers = append(watchers, newLinkWatcher(part, agent.Type, param))
			}
			if a.link > 0 {
				m.addresses = append(m.addresses, a)
			}
		}
	}
	for i := range m.addresses {
		if a := &m.addresses[i]; a.watcher == "" {
			w := m.watcherOf(a.resource, watchers)
			a.watcher, a.dampen = w.resource, w.dampen
		}
	}
}

// linkOf returns the link in whose network an address lies, 0 if in none. Where its length is
// not said, the usual one is taken.
func (m *Model) linkOf(ip, length string) int {
	addr, _ := netip.ParseAddr(ip)
	bits, err := strconv.Atoi(length)
	if err != nil || bits == addr.BitLen() {
		bits = map[bool]int{true: 24, false: 64}[addr.Is4()]
	}
	network := netip.PrefixFrom(addr, bits)
	for _, n := range m.State.Members {
		for k, text := range n.Links {
			own, _ := netip.ParseAddr(text)
			if withPort, err := netip.ParseAddrPort(text); err == nil {
				own = withPort.Addr()
			}
			if network.Contains(own) {
				return k + 1
			}
		}
	}
	return 0
}

// brokenCables returns the links on which a node is silent while others hear each other. In a
// pair nobody can tell whose cable it is.
func (m *Model) brokenCables() *failure {
	f := &failure{}
	for _, n := range m.links {
		for _, node := range n.Down {
			if len(n.Up) > 0 {
				f.cables = append(f.cables, cable{node, n.Link})
			}
		}
	}
	return f
}

func (a address) cutOff(node string) string {
	if a.watcher == "" {
		return fmt.Sprintf("%s is in the network of link %d, where no node reaches %s; its agent does not detect that", a.resource, a.link, node)
	}
	return fmt.Sprintf("%s is in the network of link %d, where no node reaches %s; it does not move while the link has a carrier, unless the gateway stops answering", a.resource, a.link, node)
}

// findCutOff marks the services whose address stays behind a broken cable.
func (m *Model) findCutOff(services map[string]*report.Service) {
	for _, a := range m.addresses {
		if s := services[m.agreed.ServiceOf(a.resource).ID]; !m.agreed.Stateless(a.resource) && len(s.On) == 1 && m.up[Place{a.resource, s.On[0]}] != cluster.Absent && m.broken.unplugs(s.On[0], a.link) {
			s.Stuck = &report.Effect{Service: s.ID, Outcome: report.Waits, Why: a.cutOff(s.On[0]), Mend: &report.Mend{Command: "ha link list"}}
			if s.Next != "" {
				s.Stuck.Mend = mendByMove(s.ID, s.Next)
			}
		}
	}
}

// NeedsCarrier is what every forecast depends on in which an address leaves a failed link.
const NeedsCarrier = "A virtual IP moves if its link loses the carrier. If the link only drops packets, only ha:ip moves, and only if its gateway answers pings."

// unplug adds what lost links do to addresses on the nodes that go on.
func (m *Model) unplug(d *damage, f *failure) {
	for _, a := range m.addresses {
		for _, node := range d.survivors {
			if !f.unplugs(node, a.link) && !m.broken.unplugs(node, a.link) {
				continue
			}
			switch at := (Place{a.resource, node}); {
			case m.up[at] == cluster.Absent:
				d.unplugged = append(d.unplugged, unplugged{at, a.link})
			case !f.unplugs(node, a.link): // it has stayed there so far
			case m.broken.unplugs(node, a.link):
				d.dead = append(d.dead, death{Place: at, unnoticed: a.cutOff(node)})
			case a.watcher == "":
				d.dead = append(d.dead, death{Place: at, unnoticed: fmt.Sprintf("clients reach %s by link %d, and its agent does not detect the loss of that link", a.resource, a.link)})
			default:
				x := m.death(at, a.watcher)
				x.detect += a.dampen + builtin.CarrierGrace + m.State.Config.Detection.Resolve().DeadTime/2 // the news may wait until its stream has changed links
				d.unplugged, d.dead = append(d.unplugged, unplugged{at, a.link}), append(d.dead, x)
			}
		}
	}
}
