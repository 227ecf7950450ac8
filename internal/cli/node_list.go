package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"linuxha/client"
)

func newNodeList() *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the nodes, as 'ha status' does", Example: "  ha node list", Args: cobra.NoArgs}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		s, err := connect().Status(cmd.Context())
		if err != nil {
			return err
		}
		if !s.Quorate {
			fmt.Fprintln(cmd.ErrOrStderr(), "warning: this node has no quorum, so the states of the others may be outdated")
		}
		if *asJSON {
			return printJSON(cmd.OutOrStdout(), append([]client.Node{}, s.Nodes...))
		}
		nodeTable(styleOf(cmd.OutOrStdout()), s).print(cmd.OutOrStdout())
		return nil
	}
	return cmd
}
