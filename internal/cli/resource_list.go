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

// resourceTable lists a virtual IP below the service that it serves.
func resourceTable(st style, s *client.Status) *table {
	t := &table{}
	t.add(st.bold("RESOURCE"), st.bold("STATE"), st.bold("NODE"), st.bold("AGENT"))
	serves, addresses := map[string]string{}, map[string][]*client.Resource{}
	for _, x := range s.Services {
		serves[x.ID] = x.Serves
	}
	var top []*client.Resource
	for i := range s.Resources {
		r := &s.Resources[i]
		if served := serves[r.ID]; served != "" {
			addresses[served] = append(addresses[served], r)
		} else {
			top = append(top, r)
		}
	}
	for _, r := range top {
		resourceRows(t, st, r, s.Moved, 0)
		for _, address := range addresses[r.ID] {
			resourceRows(t, st, address, s.Moved, 1)
		}
	}
	return t
}
