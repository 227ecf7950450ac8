package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"linuxha/client"
)

// newManage makes the commands that set whether the cluster acts on a resource.
func newManage(use, short, done string) *cobra.Command {
	cmd := &cobra.Command{
		Use: use + " RESOURCE", Short: short, Example: "  ha resource " + use + " nginx", Args: cobra.ExactArgs(1),
	}
	f := addOrderFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		order := client.Order{Do: use, Resource: args[0]}
		if *f.dryRun {
			return f.show(order)
		}
		if _, err := give(cmd.Context(), order); err != nil {
			return err
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]any{"resource": order.Resource, "managed": use == "manage"})
		}
		fmt.Fprintf(cmd.OutOrStdout(), done+"\n", order.Resource)
		return nil
	}
	return cmd
}
