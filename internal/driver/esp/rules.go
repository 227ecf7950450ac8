package esp

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Rules specify the directions in which no clear packet may pass. Without Incoming, a host accepts
// both clear and encrypted packets, so a live connection can change from the one to the other.
type Rules struct {
	Outgoing, Incoming bool
}

func (r Rules) cover(direction netlink.Dir) bool {
	if direction == netlink.XFRM_DIR_OUT {
		return r.Outgoing
	}
	return r.Incoming
}

// selector matches the TCP packets of one policy. A port of 0 matches all, and so does the zero prefix.
type selector struct {
	direction        netlink.Dir
	from, to         netip.Prefix
	fromPort, toPort int
}

func (p Path) selectors() []selector {
	own, peer, port := host(p.Own), host(p.Peer), int(p.Port)
	// A third host that could connect to both listeners in clear could relay between them, and read along.
	var anybody netip.Prefix
	return []selector{
		{netlink.XFRM_DIR_OUT, own, peer, 0, port},
		{netlink.XFRM_DIR_OUT, own, peer, port, 0},
		{netlink.XFRM_DIR_IN, peer, own, port, 0},
		{netlink.XFRM_DIR_IN, anybody, own, 0, port},
	}
}

// Enforce puts the rules in force, and reports whether any was missing. The rules of the port's former
// addresses stay for as long as their direction does, because a connection may still use them.
func (p Path) Enforce(rules Rules) (added bool, err error) {
	policies, err := p.policies()
	if isUnsupported(err) && rules == (Rules{}) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	present := map[selector]bool{}
	for _, policy := range policies {
		if rules.cover(policy.Dir) {
			present[selectorOf(policy)] = true
		} else if err := deletePolicy(&policy); err != nil {
			return false, err
		}
	}
	for _, s := range p.selectors() {
		if present[s] || !rules.cover(s.direction) {
			continue
		}
		if err := netlink.XfrmPolicyUpdate(p.policy(s)); err != nil {
			return added, fmt.Errorf("add an IPsec policy: %w", err)
		}
		added = true
	}
	return added, nil
}

// HasRules reports whether any rule for a port is in force.
func HasRules(port uint16) (bool, error) {
	policies, err := Path{Port: port}.policies()
	if isUnsupported(err) {
		return false, nil
	}
	return len(policies) > 0, err
}

func (p Path) policies() ([]netlink.XfrmPolicy, error) {
	policies, err := netlink.XfrmPolicyList(netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("list the IPsec policies, which needs the module xfrm_user: %w", err)
	}
	return slices.DeleteFunc(policies, func(policy netlink.XfrmPolicy) bool {
		return len(policy.Tmpls) != 1 || policy.Tmpls[0].Reqid != p.requestID()
	}), nil
}

// policy has the priority 0, which is the highest, so that no bypass of other IPsec software precedes it.
func (p Path) policy(s selector) *netlink.XfrmPolicy {
	from, to := p.Own, p.Peer
	if s.direction == netlink.XFRM_DIR_IN {
		from, to = to, from
	}
	template := netlink.XfrmPolicyTmpl{
		Src: from.AsSlice(), Dst: to.AsSlice(),
		Proto: netlink.XFRM_PROTO_ESP, Mode: netlink.XFRM_MODE_TRANSPORT, Reqid: p.requestID(),
	}
	return &netlink.XfrmPolicy{
		Dir: s.direction, Proto: unix.IPPROTO_TCP,
		Src: network(s.from), SrcPort: s.fromPort,
		Dst: network(s.to), DstPort: s.toPort,
		Tmpls: []netlink.XfrmPolicyTmpl{template},
	}
}

func deletePolicy(policy *netlink.XfrmPolicy) error {
	if err := netlink.XfrmPolicyDel(policy); err != nil && !errors.Is(err, unix.ENOENT) {
		return fmt.Errorf("delete an IPsec policy: %w", err)
	}
	return nil
}

func selectorOf(policy netlink.XfrmPolicy) selector {
	return selector{policy.Dir, prefix(policy.Src), prefix(policy.Dst), policy.SrcPort, policy.DstPort}
}

func host(address netip.Addr) netip.Prefix { return netip.PrefixFrom(address, address.BitLen()) }

func network(p netip.Prefix) *net.IPNet {
	if !p.IsValid() {
		return nil
	}
	return &net.IPNet{IP: p.Addr().AsSlice(), Mask: net.CIDRMask(p.Bits(), p.Addr().BitLen())}
}

func prefix(n *net.IPNet) netip.Prefix {
	p, err := netip.ParsePrefix(n.String())
	if err != nil || p.Bits() == 0 {
		return netip.Prefix{}
	}
	return p
}
