package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
)

func newAdopt() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "adopt DATABASE NODE",
		Short: "Make a node's restored or upgraded data the database",
		Long: `Make the data on NODE the database, and start it. Stop the database first, then restore a backup into
its data directory on NODE, or run pg_upgrade there. A restored backup is recovered to the target in
its settings before any client can connect.

The other nodes' data stays untouched until 'ha postgres rebuild'. Until then there is no failover,
and you can go back by adopting one of those copies.`,
		Example: "  ha postgres adopt db alpha",
		Args:    cobra.ExactArgs(2),
	}
	f := addOrderFlags(cmd)
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	wait := cmd.Flags().Duration("wait", 24*time.Hour, "how long to wait until it is the primary; 0: do not wait")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		order := client.Order{Do: "adopt-database", Resource: args[0], Node: args[1]}
		if *f.dryRun {
			return f.showAs(order, printLoss)
		}
		a, err := giveConfirmed(cmd, order, *yes, fmt.Sprintf("replace %s with the data on %s?", args[0], args[1]))
		if err != nil {
			return err
		}
		if err := awaitCopy(f, order, a, *wait, client.CopyPrimary, adoptionFailure); err != nil || *wait <= 0 || *f.asJSON {
			return err
		}
		return printSuperseded(cmd, order.Resource)
	}
	return cmd
}

func printLoss(out io.Writer, v *client.Consequences) { fmt.Fprintln(out, v.Result.Loss) }

// adoptionFailure ends the wait for data that does not start, which only the administrator can repair.
func adoptionFailure(d *client.Database, c client.Copy) error {
	if d.Primary != "" || c.Problem == "" && d.State != client.DatabaseBlocked {
		return nil
	}
	return fmt.Errorf("%s; to try again, run 'ha resource stop %s', repair or restore the data, and repeat this command", cmp.Or(c.Problem, d.Why), d.ID)
}

// printSuperseded names the next steps, once the other nodes have reported their data.
func printSuperseded(cmd *cobra.Command, id string) error {
	var copies []client.Copy
	_ = waitStatus(cmd.Context(), 5*time.Second, func(s *client.Status) bool { // the status shows those that take longer
		d := s.Database(id)
		if d == nil {
			return true
		}
		copies = d.Copies
		return d.AddressDown == "" && !slices.ContainsFunc(copies, func(c client.Copy) bool { return c.State == client.CopyStarting || c.State == client.CopyUnknown })
	})
	for _, c := range copies {
		if c.State == client.CopySuperseded {
			fmt.Fprintf(cmd.OutOrStdout(), "%s keeps its former data; after checking the database, run: ha postgres rebuild %s %[1]s\n", c.Node, id)
		}
	}
	return cmd.Context().Err()
}
