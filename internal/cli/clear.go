package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func newClear() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "clear RESOURCE [NODE]",
		Short:   "End the bans and the move of a resource: it may run on the node that is preferred",
		Example: "  ha resource clear site\n  ha resource clear site alpha     only what concerns that node",
		Args:    cobra.RangeArgs(1, 2),
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, out, only := cmd.Context(), cmd.OutOrStdout(), strings.Join(args[1:], "")
		s, err := connect().Status(ctx)
		if err != nil {
			return err
		}
		r, err := findResource(s, args[0])
		if err != nil {
			return err
		}
		placed := placedAs(s, r).ID
		constraints, err := clearLocations(ctx, only, r.ID, placed)
		if err == nil && only != "" && len(constraints) == 0 { // a ban may outlive its node
			err = findNode(s, only)
		}
		if err != nil {
			return err
		}
		node, err := clearMove(ctx, r.ID, only)
		if err != nil {
			return fmt.Errorf("clear %s: %w", r.ID, err)
		}
		if *asJSON {
			return printJSON(out, map[string]any{"resource": r.ID, "cleared": node != "" || len(constraints) > 0, "constraints": constraints})
		}
		for _, id := range constraints {
			if from, banned := strings.CutPrefix(id, cluster.Hold{Resource: placed}.Constraint()); banned {
				fmt.Fprintf(out, "%s may run on %s again\n", placed, from)
			} else {
				fmt.Fprintf(out, "the location %s is removed\n", id)
			}
		}
		if node != "" {
			fmt.Fprintf(out, "%s need not stay on %s any more\n", r.ID, node)
		}
		banned := false
		for _, h := range s.Holds {
			if h.Resource != r.ID && h.Node != "" && contains(r, h.Resource) {
				banned = true
				fmt.Fprintf(out, "its member %[1]s is still banned from %[2]s: ha resource clear %[1]s\n", h.Resource, h.Node)
			}
		}
		if node == "" && len(constraints) == 0 && !banned {
			fmt.Fprintf(out, "%s is free already%s: it has no ban, and nobody has moved it, or it had to leave since\n", r.ID, on(only))
		}
		return nil
	}
	return cmd
}

// clearLocations removes the constraints that commands have made for resources and a node ("":
// any), and returns their ids.
func clearLocations(ctx context.Context, node string, resources ...string) (ids []string, err error) {
	none := errors.New("none")
	err = editConfig(ctx, func(cfg *cluster.Config) error {
		ids = []string{}
		for _, r := range resources {
			ids = append(ids, config.ClearLocations(cfg, r, node)...)
		}
		if len(ids) == 0 {
			return none
		}
		return nil
	})
	if err == none {
		err = nil
	}
	return ids, err
}

// clearMove ends the move of a resource, and returns where that had put it; "" if there
// is none, or if only names a node that it has nothing to do with.
func clearMove(ctx context.Context, id, only string) (node string, err error) {
	for {
		s, err := connect().Status(ctx)
		if err != nil {
			return "", err
		}
		moves := slices.Concat(s.Moves, s.Moved)
		i := slices.IndexFunc(moves, func(m cluster.Move) bool { return m.Resource == id && (only == "" || only == m.Node || only == m.Away) })
		if i < 0 {
			return "", nil
		}
		m := moves[i]
		_, err = connect().Request(ctx, api.Request{By: whoami(), Commands: []cluster.Command{{MoveDone: &m}}})
		if r, ok := errors.AsType[*api.Refusal](err); ok && r.Kind == cluster.RefusedNotFound {
			continue // it has come true, or ended, meanwhile
		}
		return cmp.Or(m.Node, "another node than "+m.Away), err
	}
}
