package config

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// addressParams are the parameters that name an address, its link, and what an OCF agent
// makes a label of together with that.
type addressParams struct{ address, link, label string }

// ocfHolders are the OCF agents that put an address on a link.
var ocfHolders = map[cluster.Agent]addressParams{
	{Class: "ocf", Provider: "heartbeat", Type: "IPaddr2"}:  {"ip", "nic", "iflabel"},
	{Class: "ocf", Provider: "heartbeat", Type: "IPaddr"}:   {"ip", "nic", "iflabel"},
	{Class: "ocf", Provider: "heartbeat", Type: "IPv6addr"}: {"ipv6addr", "nic", ""},
}

// held is an address that a resource puts on a link.
type held struct {
	at, member string // of the Problem that is about it
	value      string
	addr       netip.Addr // the value's; invalid if that is none
	link       string
	builtin    bool     // the agent is built in
	nameless   *Problem // the link or the label has a name that the kernel does not take
}

// heldAddresses returns the addresses that cfg's resources put on links, in the order
// of the text.
func heldAddresses(cfg *cluster.Config) []held {
	var out []held
	for at, r := range primitives(cfg) {
		agent, params := cfg.ParamsOf(r)
		names, ok := ocfHolders[agent]
		if builtin.CapabilitiesOf(agent).VirtualIP {
			names, ok = addressParams{address: "address", link: "link"}, true
		}
		if !ok || strings.HasPrefix(at, "template ") {
			continue
		}
		h, label := held{at: at, member: ParamMember(names.address), builtin: agent.IsBuiltin()}, ""
		for _, p := range params {
			switch p.Name {
			case names.address:
				h.value = p.Value
				if prefix, err := cluster.ParseAddress(p.Value); err == nil && (h.builtin || prefix.Bits() < 0) {
					h.addr = prefix.Addr()
				}
			case names.link:
				h.link = p.Value
			case names.label:
				label = p.Value
			}
		}
		if !h.builtin { // a built-in agent's own check says that
			h.nameless = badName(at, h.link, label)
		}
		// That an address is missing, or none, a built-in agent's own check says.
		if h.value != "" && (h.addr.IsValid() || !h.builtin) {
			out = append(out, h)
		}
		if h.builtin {
			out = append(out, h.companions(params)...)
		}
	}
	return out
}

// companions returns the valid addresses that move with h by VRRP.
func (h held) companions(params []cluster.NVPair) (out []held) {
	for _, p := range params {
		if !slices.Contains(cluster.CompanionParams, p.Name) {
			continue
		}
		for word := range strings.FieldsSeq(p.Value) {
			if a, err := cluster.ParseCompanion(word); err == nil {
				out = append(out, held{at: h.at, member: ParamMember(p.Name), value: word, addr: a.Addr, link: cmp.Or(a.Link, h.link), builtin: true})
			}
		}
	}
	return out
}

// VirtualIP is an address that a resource adds to a network interface.
type VirtualIP struct {
	Address   netip.Addr
	Interface string // "": the one whose subnet contains the address
	Resource  string // its title
	Builtin   bool   // the agent is built in
}

// VirtualIPs returns the valid addresses of cfg's resources, in the order of the configuration.
func VirtualIPs(cfg *cluster.Config) []VirtualIP {
	var out []VirtualIP
	for _, h := range heldAddresses(cfg) {
		if h.addr.IsValid() {
			name, _, _ := strings.Cut(h.link, ":") // the OCF agents accept eth0:1
			out = append(out, VirtualIP{h.addr, name, h.at, h.builtin})
		}
	}
	return out
}

// apart tells whether two resources may have the same address: each on a link of its
// own, or one of them on the loopback interface, as behind a load balancer.
func (h held) apart(other held) bool {
	return h.link != other.link && (h.link != "" && other.link != "" || h.link == "lo" || other.link == "lo")
}

// badName tells whether the kernel takes the name of an interface, and of the label that
// an OCF agent makes of it.
func badName(at, link, label string) *Problem {
	link, _, _ = strings.Cut(link, ":") // which the agents leave out, too
	switch {
	case link != "" && !cluster.IsInterfaceName(link):
		return &Problem{At: at, Member: ParamMember("nic"), Text: fmt.Sprintf("%q is not an interface name: it must have 1 to %d characters, and no space or slash", link, cluster.MaxInterfaceName)}
	case label != "" && len(link+":"+label) > cluster.MaxInterfaceName:
		return &Problem{At: at, Member: ParamMember("iflabel"), Text: fmt.Sprintf("the label %s:%s is too long: with the interface's name it has at most %d characters", link, label, cluster.MaxInterfaceName)}
	}
	return nil
}

// CheckAddresses refuses what is no address, and one address in two resources: each
// takes it from the other. The language allows both, and configurations of other
// clusters have it.
func CheckAddresses(cfg *cluster.Config) []Problem {
	var out []Problem
	first := map[netip.Addr]held{}
	for _, h := range heldAddresses(cfg) {
		if h.nameless != nil {
			out = append(out, *h.nameless)
		}
		other, taken := first[h.addr]
		switch {
		case !h.addr.IsValid():
			out = append(out, Problem{At: h.at, Member: h.member, Text: fmt.Sprintf("%q is not an address", h.value),
				Hint: "write for example 10.0.0.100; the prefix length is a separate parameter, cidr_netmask = 24"})
		case !taken:
			first[h.addr] = h
		case !h.apart(other):
			out = append(out, Problem{At: h.at, Member: h.member, Text: fmt.Sprintf("%s has the address %v already", other.at, h.addr),
				Hint: "an address belongs to one resource; give the other services a colocation with it"})
		}
	}
	return out
}
