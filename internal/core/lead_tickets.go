package core

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
)

// endedTickets returns the commands that revoke all tickets, if no node has stayed up while the
// one that joins with a new boot was down (SAFETY.md#tickets). The site may have been without power,
// and its tickets granted elsewhere.
//
// Each new boot is admitted under this rule, so a recorded boot that is still up is the end of
// an unbroken chain of boots that reaches back to the grant.
func (c *Core) endedTickets(joins *cluster.Member) (commands []cluster.Command) {
	stayedUp := func(m cluster.Member) bool {
		boot := c.self.Boot
		if m.Name != c.self.Node {
			v := c.peer(m.Name)
			if !v.Heard {
				return false
			}
			boot = v.Packet.Boot
		}
		return boot == m.Incarnation.Boot && !c.state.IsWitness(&m)
	}
	if len(c.state.Tickets) == 0 || c.state.IsWitness(joins) || slices.ContainsFunc(c.state.Members, stayedUp) {
		return nil
	}
	for _, t := range c.state.Tickets {
		if t.Granted {
			commands = append(commands, cluster.Command{Ticket: &cluster.Ticket{ID: t.ID, Standby: t.Standby}}, cluster.Command{Event: &cluster.Event{
				Kind: "alarm", Severity: "error",
				Text: fmt.Sprintf("ticket %s was revoked because every node has rebooted; if no other site holds it, run: ha ticket grant %[1]s", t.ID),
			}})
		}
	}
	return commands
}
