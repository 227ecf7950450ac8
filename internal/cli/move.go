package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
)

func newMove() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "move RESOURCE [NODE]",
		Short: "Move a service or resource to another node (switchover)",
		Long: `Move a resource to NODE, or without NODE off its current node. It stays there, regardless of
preferences, until it has to leave (the node is lost, drained or stopped, or the resource fails
there) or you run 'ha resource clear'. No constraint is left behind. The move replaces a cli-prefer
constraint of Pacemaker's tools, but no ban.

A web site runs on every node, so its virtual IPs move. For a VRRP address, the speakers of the
other nodes stop for a moment; the new holder then keeps it like any other, and nothing is left to
clear. That move is refused with vrrp_preempt, in maintenance, or if NODE could not serve.

For a promotable clone the promoted role moves, and only to an instance that its agent considers
eligible. The switchover of a postgres block is refused, before anything stops, unless the target is
a replica that confirms commits.`,
		Example: `  ha resource move site beta
  ha resource move site
  ha resource move nginx beta     beta takes its virtual IPs`,
		Args: cobra.RangeArgs(1, 2),
	}
	f := addOrderFlags(cmd)
	wait := cmd.Flags().Duration("wait", 5*time.Minute, "how long to wait until it has moved; 0: do not wait"+waitsForMigrations)
	force := cmd.Flags().Bool("force", false, "move it even if NODE is unfit, or a service goes down")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		order := client.Order{Do: "move", Resource: args[0], Node: strings.Join(args[1:], ""), Force: *force}
		if *f.dryRun {
			return f.show(order)
		}
		r, err := resourceNamed(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		begin := time.Now()
		d, err := beginDiary(cmd.Context(), concerns(r, args[1:]...))
		if err != nil {
			return err
		}
		a, err := give(cmd.Context(), order)
		if err != nil {
			return err
		}
		warnOfSlots(cmd, a.Result)
		for _, id := range a.Result.Constraints {
			fmt.Fprintf(cmd.ErrOrStderr(), "the move replaces the location %s\n", id)
		}
		if a.Result.Addresses != nil {
			return reportAddressMove(f, order, a, *wait)
		}
		where, from := placeToMove(r), a.Result.From
		already := slices.Contains(where(r), order.Node) && !inTransit(r)
		out, st := cmd.OutOrStdout(), styleOf(cmd.OutOrStdout())
		if *wait <= 0 {
			if *f.asJSON {
				return printJSON(out, map[string]any{"resource": r.ID, "from": from})
			}
			if already {
				fmt.Fprintf(out, "%s already runs on %s\n", r.ID, order.Node)
			} else {
				fmt.Fprintf(out, "the move of %s was requested\n", r.ID)
				warnOf(cmd, a.Result)
			}
			return nil
		}
		moved := func(r *client.Resource) bool {
			to := where(r)
			// A switchover does not depend on the other replicas.
			serves := allRunning(r) || r.State == "partial" && len(primitivesOf(r)) == 1 && len(r.PromotedOn()) == 1
			return serves && !inTransit(r) && len(to) > 0 && (slices.Contains(to, order.Node) || order.Node == "" && !slices.Contains(to, from[0]))
		}
		var last *client.Status
		var now *client.Resource
		guests := followMigrations(cmd, primitivesOf(r))
		err = guests.outlast(func() (err error) {
			last, now, err = settle(cmd.Context(), *wait, guests.observing(named(r.ID)), func(r *client.Resource) bool {
				return moved(r) || order.Node != "" && guests.declined(r, order.Node)
			})
			return err
		})
		if err != nil || now == nil {
			return fmt.Errorf("move %s: %w%s", r.ID, cmp.Or(err, errRemoved), withdrawMove(cmd.Context(), order, a.Result))
		}
		took, to, troubles := time.Since(begin), where(now), d.read(cmd.Context())
		if moved(now) && len(last.Databases) > 0 {
			awaitReplicas(cmd.Context(), r.ID)
		}
		if !moved(now) && len(troubles) == 0 {
			troubles = known(last, now)
		}
		migrated, declined := guests.results(cmd.Context()), notMoved(now)
		switch {
		case *f.asJSON:
			result := map[string]any{"resource": r.ID, "from": from, "to": to, "state": now.State, "moved": moved(now), "already_there": already, "troubles": troubles}
			if len(migrated) > 0 {
				result["migrated"] = migrated
			}
			err = printJSON(out, result)
		case moved(now) || declined == "": // otherwise the error has the same text
			printTroubles(out, st, troubles)
			printMigrated(out, migrated)
		}
		switch {
		case err != nil:
			return err
		case !moved(now) && declined != "":
			return &ExitError{Code: ExitFailure, Err: errors.New(declined)}
		case !moved(now):
			more := whyNot(cmd.Context(), order) + withdrawMove(cmd.Context(), order, a.Result)
			return &ExitError{Code: ExitFailure, Err: fmt.Errorf("%s has not moved: it is %s%s%s", r.ID, now.State, on(strings.Join(to, ", ")), more)}
		case !*f.asJSON && already:
			fmt.Fprintf(out, "%s already runs on %s; it stays there until it has to leave, or 'ha resource clear %[1]s'\n", r.ID, order.Node)
		case !*f.asJSON && slices.Equal(from, to):
			fmt.Fprintf(out, "%s is back on %s; it stays there until it has to leave, or 'ha resource clear %[1]s'\n", r.ID, orNone(to))
		case !*f.asJSON:
			fmt.Fprintf(out, "%s moved from %s to %s in %s; it stays there until it has to leave, or 'ha resource clear %s'\n", r.ID, orNone(from), orNone(to), span(took), r.ID)
		}
		return nil
	}
	return cmd
}

// placeToMove returns how to tell where r is for the purpose of a move: of a clone with
// a primary only that counts.
func placeToMove(r *client.Resource) func(*client.Resource) []string {
	if len(r.PromotedOn()) > 0 {
		return (*client.Resource).PromotedOn
	}
	return runsOn
}

// whyNot returns a line on what keeps a move from taking effect now, if anything does.
func whyNot(ctx context.Context, o client.Order) string {
	if v, err := preview(ctx, o); err == nil && v.Result.Problem != "" {
		return "\n" + v.Result.Problem
	}
	return ""
}
