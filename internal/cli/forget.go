package cli

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"linuxha/client"
)

// forgetCommand completes a command that deletes a record after a confirmation. question and done are
// formats for the resource's name.
func forgetCommand(operation, question, done string, cmd *cobra.Command) *cobra.Command {
	cmd.Args, cmd.ValidArgsFunction = cobra.ExactArgs(1), cobra.NoFileCompletions
	f := addOrderFlags(cmd)
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		order := client.Order{Do: operation, Resource: args[0]}
		if *f.dryRun {
			return f.showAs(order, func(out io.Writer, v *client.Consequences) { fmt.Fprintln(out, v.Result.Loss) })
		}
		a, err := giveConfirmed(cmd, order, *yes, fmt.Sprintf(question, args[0]))
		if err != nil {
			return err
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]any{"resource": order.Resource, "done": true, "loss": a.Result.Loss})
		}
		fmt.Fprintf(cmd.OutOrStdout(), done, args[0])
		return nil
	}
	return cmd
}
