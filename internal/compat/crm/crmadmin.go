package crm

import (
	"context"
	"fmt"
	"strings"
	"time"

	"linuxha/internal/cluster"
)

// crmadmin tells who leads, and how nodes are.
func crmadmin(c *call) error {
	leader := c.flags.BoolP("dc_lookup", "D", false, "show the leader")
	nodes := c.flags.BoolP("nodes", "N", false, "list all nodes")
	status := c.flags.StringP("status", "S", "", "show the state of this node")
	quiet := c.flags.BoolP("quiet", "q", false, "print only names and states")
	c.flags.StringP("timeout", "t", "", "has no effect")
	if _, err := c.parse(); err != nil {
		return err
	}
	s, err := c.openLive(false)
	if err != nil {
		return err
	}
	known := s.seen.State
	say := func(alone, sentence string, args ...any) {
		if *quiet {
			sentence, args = "%s", []any{alone}
		}
		fmt.Fprintf(c.out, sentence+"\n", args...)
	}
	switch {
	case *leader && s.seen.Leader == "":
		say("", "Designated Controller is: not yet elected")
	case *leader:
		say(s.seen.Leader, "Designated Controller is: %s", s.seen.Leader)
	case *nodes:
		for i := range known.Members {
			if m := &known.Members[i]; !known.IsWitness(m) {
				say(m.Name, "member node: %s (%s)", m.Name, known.NodeID(m.Name))
			}
		}
	case *status != "":
		m := known.Member(strings.TrimSpace(*status))
		if m == nil {
			return fail(exitNone, "unknown node %s", *status)
		}
		if m.State != cluster.NodeOnline {
			return fail(exitDisconnected, "%s is %s", m.Name, m.State)
		}
		state := "S_NOT_DC"
		if m.Name == s.seen.Leader {
			if state, err = c.leaderState(m.Name); err != nil {
				return err
			}
		}
		say(state, "Controller on %s in state %s: ok", m.Name, state)
	default:
		return fail(exitUsage, "specify a query:\n%s", c.flags.FlagUsages())
	}
	return nil
}

// leaderState is what scripts poll to wait for the end of a transition.
func (c *call) leaderState(leader string) (string, error) {
	const limit = 2 * time.Second // DRBD's fencing handler asks too, and a silent node delays the answer
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	switch pending, err := c.daemon().Pending(ctx); {
	case err == nil && len(pending.Waits) == 0:
		return "S_IDLE", nil
	case err != nil && ctx.Err() == nil:
		return "", explained(err)
	}
	s, err := c.openLive(false)
	if err == nil && (s.seen.Leader != leader || !s.seen.Quorate) {
		err = fail(exitDisconnected, "%s is no longer the leader", leader)
	}
	return "S_TRANSITION_ENGINE", err
}
