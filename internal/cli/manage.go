package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// newManage makes a command that sets whether the cluster acts on a resource (value "":
// as its file says).
func newManage(use, value, short, done string) *cobra.Command {
	cmd := &cobra.Command{
		Use: use + " RESOURCE", Short: short, Example: "  ha resource " + use + " nginx", Args: cobra.ExactArgs(1), ValidArgsFunction: completeResources,
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r, err := resourceNamed(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		err = editConfig(cmd.Context(), func(cfg *cluster.Config) error {
			configured := cfg.FindResource(r.ID)
			if configured == nil {
				return errRemoved
			}
			config.SetMeta(configured, config.Managed, config.ByHand(value))
			return nil
		})
		if err != nil {
			return fmt.Errorf("%s %s: %w", use, r.ID, err)
		}
		if *asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]any{"resource": r.ID, "managed": value != "false"})
		}
		fmt.Fprintf(cmd.OutOrStdout(), done+"\n", r.ID)
		return nil
	}
	return cmd
}
