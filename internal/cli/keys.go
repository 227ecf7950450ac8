package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/internal/api"
	"linuxha/internal/daemon"
)

func newKeys() *cobra.Command {
	cmd := &cobra.Command{Use: "keys", Short: "Replace the secrets that the nodes share"}
	cmd.AddCommand(newRotate())
	return cmd
}

func newRotate() *cobra.Command {
	cmd := &cobra.Command{
		Use: "rotate", Short: "Replace the cluster key and the authority, while everything goes on running",
		Long: "Replace the key of heartbeats and the cluster's authority, while everything goes on running. A host that was removed\n" +
			"before has no valid key afterwards. Join tokens end; tokens and certificates of 'ha access' stay valid.\n" +
			"If it is interrupted, nothing is harmed: type it again.",
		Example: `  ha keys rotate
  ha keys rotate --away gamma                  gamma is off, and in safe hands
  ha node remove gamma && ha keys rotate       gamma was stolen`,
		Args: cobra.NoArgs,
	}
	asJSON := addJSON(cmd)
	away := cmd.Flags().StringSlice("away", nil, "members that are not online, and may fetch the new keys when they return")
	cmd.RegisterFlagCompletionFunc("away", completeNodes)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		for _, node := range *away {
			if err := knownNode(cmd.Context(), node); err != nil {
				return err
			}
		}
		if len(*away) > 0 && !*asJSON {
			fmt.Fprintln(cmd.ErrOrStderr(), "each step tries those who are away as well: this takes up to 20s")
		}
		done, err := client().RotateKeys(cmd.Context(), api.Rotation{Away: *away})
		if err != nil {
			return err
		}
		out := cmd.OutOrStdout()
		if *asJSON {
			return printJSON(out, done)
		}
		fmt.Fprintf(out, "new keys are in use on %s; the old ones are refused\n", strings.Join(done.Nodes, ", "))
		for _, node := range done.Away {
			fmt.Fprintf(out, "%s fetches them when it returns\n", node)
		}
		fmt.Fprintf(out, "clients of the API on other machines need a new copy of %s\n", daemon.Root(rootDir).Authority())
		fmt.Fprintln(out, "if a host was stolen, change the passwords of fence devices and services as well: they were on its disk")
		return nil
	}
	return cmd
}
