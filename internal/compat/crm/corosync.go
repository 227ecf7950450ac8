package crm

import (
	"fmt"
	"net"
	"net/netip"
	"strings"

	"linuxha/internal/cluster"
)

// address is a link's address as corosync has it: without the port.
func address(link string) string {
	if host, _, err := net.SplitHostPort(link); err == nil {
		link = host
	}
	if a, err := netip.ParseAddr(strings.Trim(link, "[]")); err == nil {
		return a.String()
	}
	return link
}

// cmapctl prints what corosync would know of the cluster and its nodes. A node's place in
// the list is its id, which never changes: fence_scsi makes the node's key of it.
func cmapctl(c *call) error {
	for _, x := range [][2]string{{"m", "map"}, {"p", "file"}} {
		c.flags.StringP(x[1], x[0], "", "has no effect")
	}
	get := c.flags.BoolP("get", "g", false, "print the specified keys")
	names, err := c.parse()
	if err != nil {
		return err
	}
	s, err := c.openLive(false)
	if err != nil {
		return err
	}
	known := s.seen.State
	found := false
	say := func(key, kind, value string) {
		matches := len(names) == 0
		for _, name := range names {
			matches = matches || key == name || !*get && strings.HasPrefix(key, name)
		}
		if matches {
			found = true
			fmt.Fprintf(c.out, "%s (%s) = %s\n", key, kind, value)
		}
	}
	for i := range known.Members {
		m := &known.Members[i]
		id := known.NodeID(m.Name)
		node := "nodelist.node." + id + "."
		say(node+"name", "str", m.Name)
		say(node+"nodeid", "u32", id)
		for j, link := range m.Links {
			say(fmt.Sprintf("%sring%d_addr", node, j), "str", address(link))
		}
	}
	for i := range known.Members {
		m := &known.Members[i]
		state := "left"
		if isMember(known, m) {
			state = "joined"
		}
		say("runtime.members."+known.NodeID(m.Name)+".status", "str", state)
	}
	say("totem.cluster_name", "str", known.Config.Name)
	if !found {
		return fail(exitError, "Can't get key %s. Error CS_ERR_NOT_EXIST", strings.Join(names, " "))
	}
	return nil
}

// quorumtool tells of votes as corosync does.
func quorumtool(c *call) error {
	list := c.flags.BoolP("list", "l", false, "list only the nodes and their votes")
	for _, x := range [][2]string{{"status", "s"}, {"ids", "i"}, {"parseable", "p"}, {"numeric", "n"}} {
		c.flags.BoolP(x[0], x[1], false, "has no effect: always enabled")
	}
	if _, err := c.parse(); err != nil {
		return err
	}
	s, err := c.openLive(false)
	if err != nil {
		return err
	}
	known := s.seen.State
	expected, total := 0, 0
	vote := func(m *cluster.Member) int {
		if m.Voter {
			return 1
		}
		return 0
	}
	var here []*cluster.Member
	for i := range known.Members {
		m := &known.Members[i]
		expected += vote(m)
		if m.IsUp() {
			here, total = append(here, m), total+vote(m)
		}
	}
	if !*list {
		ring := fmt.Sprintf("%s.%x", known.NodeID(s.seen.Node), known.Index)
		fmt.Fprintf(c.out, "Quorum information\n------------------\nDate:             %s\nQuorum provider:  ha\nNodes:            %d\nNode ID:          %s\nRing ID:          %s\nQuorate:          %s\n\n",
			now().Format(dateForm), len(here), known.NodeID(s.seen.Node), ring, map[bool]string{true: "Yes", false: "No"}[s.seen.Quorate])
		flags := ""
		if s.seen.Quorate {
			flags = "Quorate"
		}
		fmt.Fprintf(c.out, "Votequorum information\n----------------------\nExpected votes:   %d\nHighest expected: %d\nTotal votes:      %d\nQuorum:           %d %s\nFlags:            %s\n\n",
			expected, expected, total, cluster.Majority(expected), map[bool]string{false: "Activity blocked"}[s.seen.Quorate], flags)
	}
	fmt.Fprintf(c.out, "Membership information\n----------------------\n%10s %10s    Qdevice Name\n", "Nodeid", "Votes")
	for _, m := range here {
		local := ""
		if m.Name == s.seen.Node {
			local = " (local)"
		}
		fmt.Fprintf(c.out, "%10s %10d         NR %s%s\n", known.NodeID(m.Name), vote(m), m.Name, local)
	}
	if !s.seen.Quorate {
		return &failure{code: 2}
	}
	return nil
}

// cfgtool tells of links as corosync does.
func cfgtool(c *call) error {
	c.flags.BoolP("status", "s", false, "show the local node's links (default)")
	c.flags.BoolP("nodes", "n", false, "same as --status")
	c.flags.BoolP("brief", "b", false, "has no effect")
	if _, err := c.parse(); err != nil {
		return err
	}
	status, err := c.status()
	if err != nil {
		return err
	}
	s, err := c.openLive(false)
	if err != nil {
		return err
	}
	known := s.seen.State
	fmt.Fprintf(c.out, "Local node ID %s, transport ha\n", known.NodeID(s.seen.Node))
	self := known.Member(s.seen.Node)
	if self == nil {
		return nil
	}
	for link, local := range self.Links {
		fmt.Fprintf(c.out, "LINK ID %d udp\n\taddr\t= %s\n\tstatus:\n", link, address(local))
		for _, n := range status.Nodes {
			state := "disconnected"
			if n.Name == s.seen.Node {
				state = "localhost"
			} else if n.Unwatched && n.Reachable {
				state = "connected"
			}
			for _, l := range n.Links {
				if l.Link == link && l.Up {
					state = "connected"
				}
			}
			fmt.Fprintf(c.out, "\t\tnodeid:%11s:\t%s\n", known.NodeID(n.Name), state)
		}
	}
	return nil
}
