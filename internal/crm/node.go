package crm

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// crmNode tells of the cluster's nodes.
func crmNode(c *call) error {
	name := c.flags.BoolP("name", "n", false, "name of this node")
	id := c.flags.BoolP("cluster-id", "i", false, "id of this node")
	list := c.flags.BoolP("list", "l", false, "all nodes: id, name, state")
	partition := c.flags.BoolP("partition", "p", false, "names of the nodes that are members now")
	quorum := c.flags.BoolP("quorum", "q", false, "1 if this node has quorum, 0 if not")
	byID := c.flags.StringP("name-for-id", "N", "", "name of the node with this id")
	remove := c.flags.StringP("remove", "R", "", "not done here: 'ha node remove'")
	c.flags.BoolP("force", "f", false, "has no effect")
	c.flags.BoolP("quiet", "Q", false, "has no effect")
	if _, err := c.parse(); err != nil {
		return err
	}
	if *remove != "" {
		return fail(exitUsage, "a node is removed by: ha node remove %s", *remove)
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
			return fail(exitNone, "there is no node with the id %s", *byID)
		}
		fmt.Fprintln(c.out, known.Members[i].Name)
	case *name:
		fmt.Fprintln(c.out, s.seen.Node)
	default:
		return fail(exitUsage, "say what you want to know:\n%s", c.flags.FlagUsages())
	}
	return nil
}

// isMember tells whether a node takes part now; witnesses run nothing, and agents
// would look for their service there.
func isMember(s *cluster.State, m *cluster.Member) bool {
	return !s.IsWitness(m) && (m.State == cluster.NodeOnline || m.State == cluster.NodeLeaving || m.State == cluster.NodeJoining)
}
