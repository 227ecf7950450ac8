package cibimport

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// status reports the decisions of administrators that Pacemaker keeps outside its configuration.
func (c *converter) status(status *cluster.Status) {
	for _, t := range status.Tickets {
		needed := slices.ContainsFunc(c.cfg.TicketRules, func(r cluster.TicketRule) bool { return r.Ticket == t.ID })
		if commands := ticketCommands(t); needed && commands != nil {
			state := "in standby"
			if settings.IsTrue(t.Granted) {
				state = "granted"
			}
			c.remark(config.ToDo, "ticket "+t.ID, "it is %s now, which a configuration cannot say; for the resources that need it, run '%s' after the apply", state, strings.Join(commands, "; "))
		}
	}
	for _, n := range status.Nodes {
		c.transientAttributes(n)
		for _, mode := range []string{config.Standby, config.Maintenance} {
			if settings.IsTrue(cluster.Value(n.Attributes, mode)) {
				c.remark(config.ToDo, "node "+n.Name, "it is in %s until its next reboot; to keep that, run 'ha node %[1]s %s' before the apply", mode, config.ShellWord(n.Name))
			}
		}
	}
}

// ticketCommands puts the standby first, so that nothing starts in between.
func ticketCommands(t cluster.TicketStatus) (commands []string) {
	if settings.IsTrue(t.Standby) {
		commands = append(commands, "ha ticket standby "+config.ShellWord(t.ID))
	}
	if settings.IsTrue(t.Granted) {
		commands = append(commands, "ha ticket grant "+config.ShellWord(t.ID))
	}
	return commands
}
