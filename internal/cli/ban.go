package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func newBan() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "ban RESOURCE [NODE]",
		Short: "Prevent a resource from running on a node",
		Long: `Prevent a resource from running on NODE (default: its current node). Unlike a move, a ban applies
even if no other node can run the resource. It is listed by 'ha status', survives 'ha apply', and
ends with 'ha resource clear'. A ban that would stop the resource, or leave its clients without a
ready instance, requires --force.`,
		Example: `  ha resource ban site alpha
  ha resource ban site --for 2h
  ha resource ban db alpha --promoted     it may run there, but not as primary`,
		Args: cobra.RangeArgs(1, 2),
	}
	f, lasts := addOrderFlags(cmd), addFor(cmd, true)
	promoted := cmd.Flags().Bool("promoted", false, "ban only the promoted role of a promotable clone")
	force := cmd.Flags().Bool("force", false, "ban it even if a service goes down")
	wait := cmd.Flags().Duration("wait", time.Minute, "how long to wait until it has left the node; 0: do not wait"+waitsForMigrations)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, out := cmd.Context(), cmd.OutOrStdout()
		order := client.Order{Do: "ban", Resource: args[0], Node: strings.Join(args[1:], ""), For: *lasts, Promoted: *promoted, Force: *force}
		if *f.dryRun {
			return f.show(order)
		}
		guests := followMigrations(cmd, nil)
		if r, err := resourceNamed(ctx, order.Resource); err == nil { // otherwise the order is refused
			guests = followMigrations(cmd, primitivesOf(r))
		}
		if *force { // otherwise an outage is refused
			announceOutage(cmd, order)
		}
		a, err := give(ctx, order)
		if err != nil {
			return err
		}
		warnOfSlots(cmd, a.Result)
		h := cluster.Hold{Kind: cluster.HoldBan, Resource: a.Result.Resource, Node: a.Result.Node}
		until, err := deadlineOf(ctx, h, *lasts)
		if err != nil {
			return err
		}
		places, banned := runsOn, "is banned from"
		if *promoted {
			places, banned = (*client.Resource).PromotedOn, "may not be promoted on"
		}
		if !*f.asJSON {
			fmt.Fprintln(out, h.Resource, banned, h.Node, lasting(h, until))
		}
		waited := slices.Contains(a.Result.From, h.Node) && *wait > 0
		if waited {
			if err := guests.awaitQuiet(cmd, *wait); err != nil {
				return err
			}
			if err := awaitElection(ctx, *wait, h); err != nil {
				return err
			}
		}
		r, err := resourceNamed(ctx, h.Resource)
		if err != nil {
			return err
		}
		if *f.asJSON {
			err = printJSON(out, map[string]any{"resource": r.ID, "node": h.Node, "promoted": *promoted, "until": until, "state": r.State, "on": append([]string{}, places(r)...)})
		} else if waited {
			printMigrated(out, guests.results(ctx))
			fmt.Fprintln(out, whereabouts(r))
		}
		if why := notMoved(r); waited && why != "" {
			return fmt.Errorf("the ban is set, but %s", why)
		}
		if waited && (slices.Contains(places(r), h.Node) || !*force && (len(places(r)) == 0 || r.State == "failed")) {
			return fmt.Errorf("the ban is set, but %s has not moved; see 'ha explain %[1]s'", r.ID)
		}
		return err
	}
	return cmd
}

// awaitElection waits while the speakers of a banned VRRP address elect its next holder. That is no
// part of a transition, and heartbeats report it later.
func awaitElection(ctx context.Context, limit time.Duration, h cluster.Hold) error {
	return waitStatus(ctx, limit, func(s *client.Status) bool {
		r := named(h.Resource)(s)
		return r == nil || r.Takeover != cluster.TakeoverVRRP || !slices.Contains(runsOn(r), h.Node) && (len(r.On) > 0 || len(r.Backups) == 0 && r.State != "starting" || r.HeldOutside)
	})
}
