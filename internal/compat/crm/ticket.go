package crm

import (
	"cmp"
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/compat/cib"
)

// crmTicket tells of tickets, and grants and revokes them.
func crmTicket(c *call) error {
	id := c.flags.StringP("ticket", "t", "", "ticket")
	c.flags.BoolP("info", "l", false, "list tickets and their state (default)")
	c.flags.BoolP("details", "L", false, "same as --info")
	raw := c.flags.BoolP("raw", "w", false, "list ticket IDs")
	text := c.flags.BoolP("query-xml", "q", false, "print the ticket's state as XML")
	get := c.flags.StringP("get-attr", "G", "", "print one attribute of the ticket's state")
	grant := c.flags.BoolP("grant", "g", false, "grant the ticket")
	revoke := c.flags.BoolP("revoke", "r", false, "revoke the ticket")
	standby := c.flags.BoolP("standby", "s", false, "stop dependent resources but keep the ticket")
	activate := c.flags.BoolP("activate", "a", false, "take the ticket out of standby")
	c.flags.Bool("quiet", false, "has no effect")
	force := c.flags.BoolP("force", "f", false, "allow granting a ticket that is unknown to the cluster")
	otherwise := c.flags.StringP("default", "d", "", "value to print if the attribute is not set")
	names := c.flags.StringArrayP("set-attr", "S", nil, "set an attribute (up to 64 per ticket, 1024 bytes each)")
	values := c.flags.StringArrayP("attr-value", "v", nil, "value for each --set-attr")
	removed := c.flags.StringArrayP("delete-attr", "D", nil, "remove an attribute")
	if _, err := c.parse(); err != nil {
		return err
	}
	if err := cmp.Or(c.oneCommand([]string{"grant", "revoke"}), c.oneCommand([]string{"standby", "activate"})); err != nil {
		return err
	}
	if len(*names) != len(*values) {
		return fail(exitUsage, "each --set-attr needs its --attr-value")
	}
	var commands []cluster.Command
	for i, name := range *names {
		commands = append(commands, cluster.Command{TicketAttribute: &cluster.TicketAttribute{Ticket: *id, Name: name, Value: (*values)[i]}})
	}
	for _, name := range *removed {
		commands = append(commands, cluster.Command{TicketAttribute: &cluster.TicketAttribute{Ticket: *id, Name: name}})
	}
	s, err := c.open(true)
	if err != nil {
		return err
	}
	p, err := s.look()
	if err != nil {
		return err
	}
	all := p.tickets()
	at := slices.IndexFunc(all, func(t cluster.TicketStatus) bool { return t.ID == *id })
	switched := *grant || *revoke || *standby || *activate
	change := switched || len(commands) > 0
	switch {
	case *id != "" && at < 0 && *grant && !*force: // booth tries that out when it starts
		return fail(exitNotAllowed, "no resource depends on ticket %s; use --force to grant it anyway", *id)
	case *id == "", at < 0 && change:
	case at < 0:
		return fail(exitNone, "Could not query ticket XML: No such device or address")
	default:
		all = all[at : at+1]
	}
	if (change || *text || *get != "") && *id == "" {
		return fail(exitUsage, "specify the ticket with --ticket")
	}
	switch {
	case change:
		if err := c.oneValue("ticket"); err != nil {
			return err
		}
		if s.file != "" {
			return fail(exitUsage, "cannot change tickets in a file; unset CIB_file")
		}
		known := cluster.Ticket{ID: *id}
		for _, t := range s.seen.State.Tickets {
			if t.ID == *id {
				known = t
			}
		}
		known.Granted = (known.Granted || *grant) && !*revoke
		known.Standby = (known.Standby || *standby) && !*activate
		if switched {
			commands = append(commands, cluster.Command{Ticket: &known})
		}
		return c.request(commands...)
	case *text:
		fmt.Fprintf(c.out, "State XML:\n\n%s", ticketXML(&all[0]))
		return nil
	case *get != "":
		value := ticketXML(&all[0]).Get(*get)
		if value == "" {
			if value = *otherwise; value == "" {
				return nothing()
			}
		}
		fmt.Fprintln(c.out, value)
		return nil
	}
	for i := range all {
		if *raw {
			fmt.Fprintln(c.out, all[i].ID)
			continue
		}
		state := ""
		if settings.IsTrue(all[i].Standby) {
			state = "[standby]"
		}
		fmt.Fprintf(c.out, "%s\t%s %-9s\n", all[i].ID, ticketText(all[i]), state)
	}
	return nil
}

func ticketXML(t *cluster.TicketStatus) *cib.Tree {
	e := element("ticket_state", "id", t.ID, "granted", t.Granted, "standby", t.Standby, "last-granted", t.LastGranted)
	for _, x := range t.Extra {
		e.Set(x.Name, x.Value)
	}
	return e
}
