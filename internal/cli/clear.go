package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/status"
)

func newClear() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "clear RESOURCE [NODE]",
		Short:   "Remove a resource's bans and its move preference",
		Example: "  ha resource clear site\n  ha resource clear site alpha     only those for that node",
		Args:    cobra.RangeArgs(1, 2),
	}
	f := addOrderFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, out, only := cmd.Context(), cmd.OutOrStdout(), strings.Join(args[1:], "")
		order := client.Order{Do: "clear", Resource: args[0], Node: only}
		if *f.dryRun {
			return f.show(order)
		}
		s, err := connect().Status(ctx)
		if err != nil {
			return err
		}
		r, err := findResource(s, args[0])
		if err != nil {
			return err
		}
		a, err := give(ctx, order)
		if err != nil {
			return err
		}
		warnOfSlots(cmd, a.Result)
		constraints, node := append([]string{}, a.Result.Constraints...), ""
		if m := a.Result.Move; m != nil {
			node = cmp.Or(m.Node, "another node than "+m.Away)
		}
		if *f.asJSON {
			return printJSON(out, map[string]any{"resource": r.ID, "cleared": node != "" || len(constraints) > 0, "constraints": constraints})
		}
		for _, id := range constraints {
			if i := slices.IndexFunc(s.Holds, func(h client.Deadline) bool { return h.Kind == cluster.HoldBan && h.Constraint() == id }); i >= 0 {
				fmt.Fprintf(out, "%s may run on %s again\n", s.Holds[i].Resource, s.Holds[i].Node)
			} else {
				fmt.Fprintf(out, "the location %s is removed\n", id)
			}
		}
		if node != "" {
			fmt.Fprintf(out, "%s no longer has to stay on %s\n", r.ID, node)
		}
		banned := false
		for _, h := range s.Holds {
			if h.Resource != r.ID && h.Node != "" && contains(r, h.Resource) {
				banned = true
				fmt.Fprintf(out, "its member %[1]s is still banned from %[2]s: ha resource clear %[1]s\n", h.Resource, h.Node)
			}
		}
		pinned := movedAddresses(s, r.ID)
		for _, m := range pinned {
			fmt.Fprintf(out, "its address %[1]s still has to stay on %[2]s: ha resource clear %[1]s\n", m.Resource, m.Node)
		}
		isUnconstrained := len(constraints) == 0 && !banned && len(pinned) == 0
		if node == "" && isUnconstrained {
			fmt.Fprintf(out, "%s has nothing to clear%s: it has no ban and no move preference\n", r.ID, on(only))
		}
		return nil
	}
	return cmd
}

// movedAddresses returns the completed moves of the virtual IPs that serve a resource.
func movedAddresses(s *client.Status, id string) []client.Move {
	var moves []client.Move
	for _, x := range s.Services {
		served := status.Find(s.Resources, x.Serves)
		if served == nil || !contains(served, id) {
			continue
		}
		if i := slices.IndexFunc(s.Moved, func(m client.Move) bool { return m.Resource == x.ID }); i >= 0 {
			moves = append(moves, s.Moved[i])
		}
	}
	return moves
}
