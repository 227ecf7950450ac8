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
	"linuxha/internal/cluster"
)

func newResource() *cobra.Command {
	cmd := &cobra.Command{Use: "resource", Short: "List, move, restart, stop and clean up resources"}
	cmd.AddCommand(newResourceList(), newMove(), newClear(), newRestart(), newCleanup(),
		alias(resourceSwitch("stop", "Stopped", "Stop a resource and keep it stopped"), "disable"),
		alias(resourceSwitch("start", "", "Allow a stopped resource to run again"), "enable"),
		newManage("unmanage", "Keep monitoring a resource, but do not start, stop or recover it", "%[1]s is unmanaged until 'ha resource manage %[1]s'"),
		newManage("manage", "Manage an unmanaged resource again", "%s is managed"))
	cmd.AddCommand(newBan(), newResourceProbe(), newResourceTest(), newResourceLogs(), newForgetDisks())
	cmd.AddCommand(withOnOff(maintenanceSwitch("resource", "maintenance", true), maintenanceSwitch("resource", "ready", false))...)
	return cmd
}

func newMove() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "move RESOURCE [NODE]",
		Short: "Move a resource to another node (switchover)",
		Long: `Move a resource to NODE, or without NODE off its current node. It stays there, regardless of
preferences, until it has to leave (the node is lost, drained or stopped, or the resource fails
there) or you run 'ha resource clear'. No constraint is left behind. The move replaces a cli-prefer
constraint of Pacemaker's tools, but no ban.

For a promotable clone the promoted role moves, and only to an instance that its agent considers
eligible. The switchover of a postgres block is refused, before anything stops, unless the target is
a replica that confirms commits.`,
		Example: `  ha resource move site beta
  ha resource move site`,
		Args: cobra.RangeArgs(1, 2),
	}
	f := addOrderFlags(cmd)
	wait := cmd.Flags().Duration("wait", 5*time.Minute, "how long to wait until it has moved; 0: do not wait"+waitsForMigrations)
	force := cmd.Flags().Bool("force", false, "move it even if NODE is unfit")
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

// errRemoved says that somebody else has removed what a command waits for.
var errRemoved = errors.New("it is no longer configured")

// whyNot returns a line on what keeps a move from taking effect now, if anything does.
func whyNot(ctx context.Context, o client.Order) string {
	if v, err := preview(ctx, o); err == nil && v.Result.Problem != "" {
		return "\n" + v.Result.Problem
	}
	return ""
}

func orNone(list []string) string {
	if len(list) == 0 {
		return "nowhere"
	}
	return strings.Join(list, ", ")
}

// resourceNamed asks the daemon for a resource, at any depth.
func resourceNamed(ctx context.Context, id string) (*client.Resource, error) {
	s, err := connect().Status(ctx)
	if err != nil {
		return nil, err
	}
	return findResource(s, id)
}

// findResource looks a resource up at any depth.
func findResource(s *client.Status, id string) (*client.Resource, error) {
	var known []string
	var walk func(rs []client.Resource) *client.Resource
	walk = func(rs []client.Resource) *client.Resource {
		for i := range rs {
			known = append(known, rs[i].ID)
			if rs[i].ID == id {
				return &rs[i]
			}
			if r := walk(rs[i].Members); r != nil {
				return r
			}
		}
		return nil
	}
	if r := walk(s.Resources); r != nil {
		return r, nil
	}
	if near := cluster.Nearest(id, known); near != "" {
		return nil, usage("there is no resource %q; did you mean %q?", id, near)
	}
	if len(known) == 0 {
		return nil, usage("there is no resource %q, and none is configured yet; see 'ha apply'", id)
	}
	return nil, usage("there is no resource %q; 'ha status' lists all resources", id)
}

// runsOn lists the nodes where a resource, or any member of it, is active.
func runsOn(r *client.Resource) []string {
	var out []string
	for _, i := range r.On {
		if !slices.Contains(out, i.Node) {
			out = append(out, i.Node)
		}
	}
	for i := range r.Members {
		for _, n := range runsOn(&r.Members[i]) {
			if !slices.Contains(out, n) {
				out = append(out, n)
			}
		}
	}
	return out
}

// untouched says why the cluster leaves a resource, or a part of it, as it is; "" if it does not.
func untouched(r *client.Resource) string {
	switch {
	case r.Maintenance:
		return r.ID + " is in maintenance"
	case !r.Managed:
		return r.ID + " is unmanaged"
	}
	for i := range r.Members {
		if why := untouched(&r.Members[i]); why != "" {
			return why
		}
	}
	return ""
}

func newCleanup() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cleanup [RESOURCE]",
		Short: "Reset fail counts, so that a resource may run again where it failed",
		Example: `  ha resource cleanup nginx
  ha resource cleanup --node beta`,
		Args: cobra.MaximumNArgs(1),
	}
	f := addOrderFlags(cmd)
	node := cmd.Flags().String("node", "", "only on this node")
	repaired := cmd.Flags().Bool("repaired", false, "use this fence device again, although it has reported a false success")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		order := client.Order{Do: "cleanup", Resource: strings.Join(args, ""), Node: *node}
		if *repaired {
			if order.Resource == "" || order.Node != "" {
				return usage("--repaired needs the name of a fence device, and takes no --node")
			}
			order.Do = "device-repaired"
		}
		if *f.dryRun {
			return f.show(order)
		}
		if _, err := give(cmd.Context(), order); err != nil {
			return err
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), cluster.HistoryForget{Node: order.Node, Resource: order.Resource, Failcount: true, Repaired: *repaired})
		}
		fmt.Fprintln(cmd.OutOrStdout(), "fail counts reset")
		if *repaired {
			fmt.Fprintf(cmd.OutOrStdout(), "%s is used again; test it with 'ha fence NODE'\n", order.Resource)
		}
		return nil
	}
	return cmd
}

func resourceSwitch(use, role, short string) *cobra.Command {
	cmd := &cobra.Command{
		Use: use + " RESOURCE", Short: short, Example: "  ha resource " + use + " nginx", Args: cobra.ExactArgs(1),
	}
	f := addOrderFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		order := client.Order{Do: use, Resource: args[0]}
		if *f.dryRun {
			return f.show(order)
		}
		r, err := resourceNamed(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		a, err := give(cmd.Context(), order)
		if err != nil {
			return err
		}
		warnOfSlots(cmd, a.Result)
		warnOf(cmd, a.Result)
		if why := untouched(r); why != "" {
			fmt.Fprintf(cmd.ErrOrStderr(), "%s: this takes effect only when that ends\n", why)
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]string{"resource": r.ID, "target_role": role})
		}
		if role == "" {
			fmt.Fprintf(cmd.OutOrStdout(), "%s may run again\n", r.ID)
		} else {
			fmt.Fprintf(cmd.OutOrStdout(), "%s will stop, and stay stopped until 'ha resource start %s'\n", r.ID, r.ID)
		}
		return nil
	}
	return cmd
}
