package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func newTicket() *cobra.Command {
	cmd := &cobra.Command{
		Use: "ticket", Short: "Show, grant and revoke the tickets of a multi-site cluster",
		Long: `Resources with a ticket constraint run only at the site (cluster) where the ticket is granted.
Nothing ensures that only one site has it: revoke it at one site, check that its resources have
stopped, then grant it at the other.`,
	}
	cmd.AddCommand(newTicketList(),
		ticketSwitch("grant", "Allow the resources that depend on a ticket to run at this site", "is granted",
			"is TICKET revoked at every other site, and have its resources stopped there? Data may be lost if not."),
		ticketSwitch("revoke", "Revoke a ticket; its resources follow their loss_policy", "is revoked", ""),
		ticketSwitch("standby", "Stop a ticket's resources gracefully, and keep the ticket", "is in standby", ""),
		ticketSwitch("activate", "End a ticket's standby", "is no longer in standby", ""))
	return cmd
}

// ticket is one ticket with what depends on it.
type ticket struct {
	cluster.Ticket
	Constraints []string `json:"constraints"`
}

// tickets are those that constraints name or that have been granted before.
func tickets(ctx context.Context) ([]ticket, error) {
	v, err := connect().Config(ctx)
	if err != nil {
		return nil, err
	}
	s, err := connect().Status(ctx)
	if err != nil {
		return nil, err
	}
	out := []ticket{}
	find := func(id string) *ticket {
		i := slices.IndexFunc(out, func(t ticket) bool { return t.ID == id })
		if i < 0 {
			i = len(out)
			out = append(out, ticket{Ticket: cluster.Ticket{ID: id}, Constraints: []string{}})
		}
		return &out[i]
	}
	for _, t := range s.Tickets {
		find(t.ID).Ticket = t
	}
	for _, r := range v.Config.TicketRules {
		t := find(r.Ticket)
		t.Constraints = append(t.Constraints, r.ID)
	}
	slices.SortFunc(out, func(a, b ticket) int { return strings.Compare(a.ID, b.ID) })
	return out, nil
}

func newTicketList() *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "Show the tickets, and the constraints that name them", Example: "  ha ticket list", Args: cobra.NoArgs}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		all, err := tickets(cmd.Context())
		if err != nil {
			return err
		}
		out := cmd.OutOrStdout()
		if *asJSON {
			return printJSON(out, all)
		}
		if len(all) == 0 {
			fmt.Fprintln(out, "there is no ticket; a ticket block in the configuration makes resources depend on one")
			return nil
		}
		st := styleOf(out)
		t := &table{}
		t.add(st.bold("TICKET"), st.bold("STATE"), st.bold("LAST GRANTED"), st.bold("CONSTRAINTS"))
		for _, k := range all {
			state := st.warn("not granted")
			switch {
			case k.Granted && k.Standby:
				state = st.warn("granted, standby")
			case k.Granted:
				state = st.good("granted")
			}
			last := "never"
			if !k.LastGranted.IsZero() {
				last = k.LastGranted.Local().Format(time.DateTime)
			}
			t.add(k.ID, state, last, strings.Join(k.Constraints, " "))
		}
		t.print(out)
		return nil
	}
	return cmd
}

// ticketSwitch makes a command that changes a ticket's state; with a question a
// person has to confirm it.
func ticketSwitch(use, short, done, question string) *cobra.Command {
	cmd := &cobra.Command{
		Use: use + " TICKET", Short: short, Example: "  ha ticket " + use + " site-a", Args: cobra.ExactArgs(1),
		ValidArgsFunction: completeTickets,
	}
	f := addOrderFlags(cmd)
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	if question == "" {
		cmd.Flags().Lookup("yes").Hidden = true
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		order := client.Order{Do: "ticket-" + use, Ticket: args[0]}
		if *f.dryRun {
			return f.show(order)
		}
		if question != "" && !*yes {
			if _, err := preview(cmd.Context(), order); err != nil { // do not ask about a ticket that does not exist
				return err
			}
			if err := confirm(cmd, strings.ReplaceAll(question, "TICKET", args[0])); err != nil {
				return err
			}
		}
		a, err := give(cmd.Context(), order)
		if err != nil {
			return err
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), a.Result.Ticket)
		}
		fmt.Fprintf(cmd.OutOrStdout(), "ticket %s %s\n", args[0], done)
		return nil
	}
	return cmd
}

func completeTickets(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	all, err := tickets(cmd.Context())
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return ticketNames(all), cobra.ShellCompDirectiveNoFileComp
}

func ticketNames(all []ticket) []string {
	var names []string
	for _, t := range all {
		names = append(names, t.ID)
	}
	return names
}
