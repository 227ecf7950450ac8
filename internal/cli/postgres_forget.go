package cli

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"linuxha/client"
)

func newForgetDatabase() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "forget DATABASE",
		Short: "Delete the cluster's record of a removed database, so that its name can be used again",
		Long: "Delete the cluster's record of a database whose block was removed. No data is deleted, but the cluster no longer knows which\n" +
			"copy is the newest. A block of that name then creates a new database, once its data directory is empty on every node, or adopts one.",
		Example: "  ha postgres forget db",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: cobra.NoFileCompletions,
	}
	f := addOrderFlags(cmd)
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		order := client.Order{Do: "forget-database", Resource: args[0]}
		if *f.dryRun {
			return f.showAs(order, func(out io.Writer, v *client.Consequences) { fmt.Fprintln(out, v.Result.Loss) })
		}
		a, err := giveConfirmed(cmd, order, *yes, fmt.Sprintf("forget %s?", args[0]))
		if err != nil {
			return err
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]any{"resource": order.Resource, "done": true, "loss": a.Result.Loss})
		}
		fmt.Fprintf(cmd.OutOrStdout(), "%s is forgotten; its data is still on the nodes\n", args[0])
		return nil
	}
	return cmd
}
