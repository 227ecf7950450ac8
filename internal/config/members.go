package config

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/settings"
)

// CheckMembers checks what cfg says of nodes against the members of the cluster: names
// of nodes that do not exist, and addresses and ports that are the members' own.
func CheckMembers(cfg *cluster.Config, members []cluster.Member) []Problem {
	c := &memberCheck{cfg: cfg, members: members}
	for _, m := range members {
		c.names = append(c.names, m.Name)
	}
	for i := range cfg.Nodes {
		c.configured(&cfg.Nodes[i])
	}
	namedNodes(cfg, c.node)
	owner := linkOwners(members)
	c.ownAddresses(owner)
	c.tiebreakerHost(owner)
	c.linkPorts()
	return c.problems
}

// NodesNamed lists the nodes that cfg names anywhere but in a node block.
func NodesNamed(cfg *cluster.Config) []string {
	var out []string
	namedNodes(cfg, func(_, _, name string) {
		if name != "" && !slices.ContainsFunc(out, func(o string) bool { return strings.EqualFold(o, name) }) {
			out = append(out, name)
		}
	})
	return out
}

// namedNodes calls each with every name of a node that a constraint, a database, a fence device or a
// fencing level has, and with the place.
func namedNodes(cfg *cluster.Config, each func(at, member, name string)) {
	for i := range cfg.Locations {
		l := &cfg.Locations[i]
		each("location "+l.ID, "node", l.Node)
		for j := range l.Rules {
			namedInRule(&l.Rules[j], func(name string) { each("location "+l.ID, "rule", name) })
		}
	}
	for _, r := range primitives(cfg) {
		if r.Agent == builtin.Postgres.Agent {
			each(title(r), ParamMember(cluster.AdoptParam), cluster.Value(r.Params, cluster.AdoptParam))
		}
	}
	for _, d := range cfg.FenceDevices() {
		_, params := cfg.ParamsOf(d)
		fences, _ := cluster.ParseFenceDevice(params) // what is wrong with them was said
		for _, host := range fences.Hosts {
			each(title(d), "hosts", host)
		}
		for _, p := range fences.Map {
			each(title(d), "hosts", p.Node)
		}
	}
	for _, l := range cfg.FencingLevels {
		each(fmt.Sprintf("fencing_level %s level %d", l.Target, l.Index), "", l.Target)
	}
}

// namedInRule calls each with the names that a rule compares a node's own with.
func namedInRule(r *cluster.Rule, each func(name string)) {
	for _, x := range r.Conditions {
		if a := x.Attribute; a != nil && a.Attribute == "#uname" && (a.Operation == "eq" || a.Operation == "ne") {
			each(a.Value)
		}
		if x.Rule != nil {
			namedInRule(x.Rule, each)
		}
	}
}

type memberCheck struct {
	cfg      *cluster.Config
	members  []cluster.Member
	names    []string // of all nodes that there are, or are said to come
	problems []Problem
}

// configured takes a node block's word for it that there is, or will be, such a node.
func (c *memberCheck) configured(n *cluster.Node) {
	if c.known(n.Name) {
		return
	}
	if n.Kind == cluster.NodeCluster {
		p := Problem{At: "node " + n.Name, Remark: true, Text: "no node of this name has joined the cluster yet"}
		c.problems = append(c.problems, p)
	}
	c.names = append(c.names, n.Name)
}

func (c *memberCheck) known(name string) bool {
	return slices.ContainsFunc(c.names, func(known string) bool { return strings.EqualFold(known, name) })
}

// node checks a node's name. While a cluster has one member only, the others are
// likely to join later.
func (c *memberCheck) node(at, member, name string) {
	if name == "" || c.known(name) || c.guest(name) {
		return
	}
	hint := c.meant(name)
	if hint == "" {
		hint = fmt.Sprintf("there are %s; declare a node that joins later with: node %q {}", strings.Join(c.names, ", "), name)
	}
	p := Problem{At: at, Member: member, Text: fmt.Sprintf("there is no node %q", name), Hint: hint, Remark: len(c.members) == 1}
	if !slices.Contains(c.problems, p) {
		c.problems = append(c.problems, p)
	}
}

// meant names the node that name is most likely a slip of. Names that differ by their
// numbers only are those of different nodes.
func (c *memberCheck) meant(name string) string {
	letters := func(s string) string { return strings.ToLower(strings.Trim(s, "0123456789")) }
	near := cluster.Nearest(name, c.names)
	if near == "" || letters(near) == letters(name) {
		return ""
	}
	return fmt.Sprintf("did you mean %q?", near)
}

// guest tells whether a name is that of a remote node, which a resource makes.
func (c *memberCheck) guest(name string) bool {
	for _, r := range primitives(c.cfg) {
		if r.Agent.IsConnection() && r.ID == name || r.IsGuest() && cluster.Value(r.Meta, settings.RemoteNode.Name) == name {
			return true
		}
	}
	return false
}

// linkOwners returns the names of the members by the addresses of their links.
func linkOwners(members []cluster.Member) map[netip.Addr]string {
	owner := map[netip.Addr]string{}
	for _, m := range members {
		for _, l := range m.Links {
			if a, err := netip.ParseAddrPort(l); err == nil {
				owner[a.Addr()] = m.Name
			} else if a, err := netip.ParseAddr(l); err == nil {
				owner[a] = m.Name
			}
		}
	}
	return owner
}

// ownAddresses refuses a resource that has the address of a member's link: when it
// stops, the cluster loses that link.
func (c *memberCheck) ownAddresses(owner map[netip.Addr]string) {
	for _, h := range heldAddresses(c.cfg) {
		if m := owner[h.addr]; m != "" {
			c.problems = append(c.problems, Problem{At: h.at, Member: h.member, Text: fmt.Sprintf("%v is the cluster link address of %s", h.addr, m),
				Hint: "a virtual IP must be an address that no host has"})
		}
	}
}
