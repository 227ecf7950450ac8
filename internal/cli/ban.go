package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/settings"
)

func newBan() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "ban RESOURCE [NODE]",
		Short: "Keep a resource away from a node",
		Long: "Keep a resource away from a node, or without NODE from the one where it runs. Unlike a move, a ban holds even when no other\n" +
			"node is left. 'ha status' lists it, files leave it alone, and 'ha resource clear' ends it. A ban that would stop the resource\n" +
			"altogether is refused without --force.",
		Example: `  ha resource ban site alpha
  ha resource ban site --for 2h
  ha resource ban db alpha --promoted     it may run there, but not lead`,
		Args: cobra.RangeArgs(1, 2),
	}
	asJSON, lasts := addJSON(cmd), addFor(cmd, true)
	promoted := cmd.Flags().Bool("promoted", false, "ban only the promoted role of a promotable clone")
	force := cmd.Flags().Bool("force", false, "ban it also if it has no other place")
	wait := cmd.Flags().Duration("wait", time.Minute, "how long to wait until it has left the node; 0: do not wait")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, out := cmd.Context(), cmd.OutOrStdout()
		s, err := connect().Status(ctx)
		if err != nil {
			return err
		}
		r, err := findResource(s, args[0])
		if err != nil {
			return err
		}
		r = placedAs(s, r)
		places, role, banned := runsOn, "", "is banned from"
		if *promoted {
			banned = "may not be promoted on"
			places, role = func(r *api.Resource) []string { return nodesIn(r, "promoted") }, settings.RolePromoted.String()
		}
		h := cluster.Hold{Kind: cluster.HoldBan, Resource: r.ID}
		switch from := places(r); {
		case len(args) == 2:
			h.Node = args[1]
		case len(from) == 1:
			h.Node = from[0]
		default:
			return usage("%s; say which node is meant: ha resource ban %s NODE", whereabouts(r), r.ID)
		}
		if err := findNode(s, h.Node); err != nil {
			return err
		}
		there := slices.Contains(places(r), h.Node)
		until, err := setHold(ctx, h, true, *lasts, func(cfg *cluster.Config) error {
			if clone := cfg.FindResource(r.ID); *promoted && clone != nil && !clone.LegacyPromotable && !cfg.At(time.Now()).Resource([]*cluster.Resource{clone}).Promotable {
				return usage("%s is no promotable clone: leave out --promoted", r.ID)
			}
			cfg.Locations[len(cfg.Locations)-1].Role = role
			if *force || !there {
				return nil
			}
			return checkOtherPlace(ctx, cfg, r, role)
		})
		if err != nil {
			return err
		}
		if !*asJSON {
			fmt.Fprintln(out, r.ID, banned, h.Node, lasting(h, until))
		}
		waited := there && *wait > 0
		if waited {
			if r, err = atRest(cmd, *wait, r.ID); err != nil {
				return err
			}
		}
		if *asJSON {
			err = printJSON(out, map[string]any{"resource": r.ID, "node": h.Node, "promoted": *promoted, "until": until, "state": r.State, "on": append([]string{}, places(r)...)})
		} else if waited {
			fmt.Fprintln(out, whereabouts(r))
		}
		if waited && (slices.Contains(places(r), h.Node) || !*force && (len(places(r)) == 0 || r.State == "failed")) {
			return fmt.Errorf("the ban holds, but %s has not moved; see 'ha explain %[1]s'", r.ID)
		}
		return err
	}
	return cmd
}

// checkOtherPlace refuses a configuration in which a resource has no node in a role ("": any).
func checkOtherPlace(ctx context.Context, cfg *cluster.Config, r *api.Resource, role string) error {
	p, err := connect().Plan(ctx, cfg)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(p.Plan.Placements, func(p cluster.Placement) bool {
		return contains(r, p.Resource) && (p.Blocked || p.Node != "" && (role == "" || p.Role == role))
	}) {
		return nil
	}
	return fmt.Errorf("nothing was changed: no other node would take %s ('ha explain %[1]s' says why); if that is meant, add --force", r.ID)
}

// placedAs returns the clone that r is in, which places its instances, or else r.
func placedAs(s *api.Status, r *api.Resource) *api.Resource {
	for i := range s.Resources {
		if top := &s.Resources[i]; top.Kind == string(cluster.Clone) && contains(top, r.ID) {
			return top
		}
	}
	return r
}
