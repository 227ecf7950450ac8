package crm

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// crmNode tells of the cluster's nodes.
func crmNode(c *call) error {
	name := c.flags.BoolP("name", "n", false, "print the local node's name")
	id := c.flags.BoolP("cluster-id", "i", false, "print the local node's ID")
	list := c.flags.BoolP("list", "l", false, "list the ID, name and state of every node")
	partition := c.flags.BoolP("partition", "p", false, "print the names of the current members")
	quorum := c.flags.BoolP("quorum", "q", false, "print 1 if the local node has quorum, otherwise 0")
	byID := c.flags.StringP("name-for-id", "N", "", "print the name of the node with this ID")
	remove := c.flags.StringP("remove", "R", "", "not supported: use 'ha node remove'")
	c.flags.BoolP("force", "f", false, "has no effect")
	c.flags.BoolP("quiet", "Q", false, "has no effect")
	if _, err := c.parse(); err != nil {
		return err
	}
	if *remove != "" {
		return fail(exitUsage, "--remove is not supported; run 'ha node remove %s'", *remove)
	}
	s, err := c.openLive(false)
	if err != nil {
		return err
	}
	known := s.seen.State
	switch {
	case *partition: // some agents ask for "-l -p"
		var members []string
		for i := range known.Members {
			if m := &known.Members[i]; isMember(known, m) {
				members = append(members, m.Name)
			}
		}
		fmt.Fprintln(c.out, strings.Join(members, " "))
	case *list:
		for i := range known.Members {
			m, state := &known.Members[i], "lost"
			if isMember(known, m) {
				state = "member"
			}
			fmt.Fprintln(c.out, known.NodeID(m.Name), m.Name, state)
		}
	case *quorum:
		fmt.Fprintln(c.out, map[bool]int{true: 1}[s.seen.Quorate])
	case *id:
		fmt.Fprintln(c.out, known.NodeID(s.seen.Node))
	case *byID != "":
		i := slices.IndexFunc(known.Members, func(m cluster.Member) bool { return known.NodeID(m.Name) == *byID })
		if i < 0 {
			return fail(exitNone, "unknown node ID %s", *byID)
		}
		fmt.Fprintln(c.out, known.Members[i].Name)
	case *name:
		fmt.Fprintln(c.out, s.seen.Node)
	default:
		return fail(exitUsage, "specify a query:\n%s", c.flags.FlagUsages())
	}
	return nil
}

// isMember tells whether a node takes part now; witnesses run nothing, and agents
// would look for their service there.
func isMember(s *cluster.State, m *cluster.Member) bool {
	return !s.IsWitness(m) && m.IsUp()
}
