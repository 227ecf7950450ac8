package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"linuxha/client"
)

func newResourceList() *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the resources, as 'ha status' does", Example: "  ha resource list", Args: cobra.NoArgs}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		s, err := connect().Status(cmd.Context())
		if err != nil {
			return err
		}
		if !s.Quorate {
			fmt.Fprintln(cmd.ErrOrStderr(), "warning: this node has no quorum, so the states on other nodes may be outdated")
		}
		out := cmd.OutOrStdout()
		if *asJSON {
			return printJSON(out, append([]client.Resource{}, s.Resources...))
		}
		resourceTable(styleOf(out), s).print(out)
		return nil
	}
	return cmd
}

func resourceTable(st style, s *client.Status) *table {
	t := &table{}
	t.add(st.bold("RESOURCE"), st.bold("STATE"), st.bold("NODE"), st.bold("AGENT"))
	for i := range s.Resources {
		resourceRows(t, st, &s.Resources[i], s.Moved, 0)
	}
	return t
}
