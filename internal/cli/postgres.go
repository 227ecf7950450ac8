package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/view/status"
)

func newPostgres() *cobra.Command {
	cmd := &cobra.Command{Use: "postgres", Short: "Operate a PostgreSQL database: sessions, switchover, reload, rebuild and restore"}
	cmd.AddCommand(newPsql(), newSwitchover(), newReloadDatabase(), newAdopt(), newRebuild(), newPromote(), newForgetDatabase())
	return cmd
}

// databaseNamed asks the daemon for a database, and returns the status that it is from.
func databaseNamed(ctx context.Context, id string) (*client.Database, *client.Status, error) {
	s, err := connect().Status(ctx)
	if err != nil {
		return nil, nil, err
	}
	if d := s.Database(id); d != nil {
		return d, s, nil
	}
	if _, err := findResource(s, id); err != nil {
		return nil, nil, err
	}
	return nil, nil, usage("%s is not a database of a postgres block", id)
}

func newRebuild() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rebuild DATABASE NODE",
		Short: "Replace a replica's data with a new copy of the primary",
		Long: `Replace a replica's data with a new copy of the primary, for example after disk damage. The cluster
does this automatically for a replica that cannot catch up. The rebuild continues if this command is
interrupted; 'ha status' shows its progress.`,
		Example: "  ha postgres rebuild db beta",
		Args:    cobra.ExactArgs(2),
	}
	f := addOrderFlags(cmd)
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	wait := cmd.Flags().Duration("wait", 24*time.Hour, "how long to wait until the replica streams again; 0: do not wait")
	force := cmd.Flags().Bool("force", false, "rebuild a working replica even if commits then wait for it")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		order := client.Order{Do: "rebuild", Resource: args[0], Node: args[1], Force: *force}
		if *f.dryRun {
			return f.show(order)
		}
		a, err := giveConfirmed(cmd, order, *yes, fmt.Sprintf("delete the data of %s on %s, and copy it from the primary?", args[0], args[1]))
		if err != nil {
			return err
		}
		return awaitCopy(f, order, a, *wait, client.CopyStreaming, nil)
	}
	return cmd
}

func newPromote() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "promote DATABASE NODE --accept-loss",
		Short: "Promote a replica that may lack acknowledged commits",
		Long: "Promote a replica although a node that may have newer commits is missing. It first shows what would be lost. Prefer to bring\n" +
			"that node back: the cluster then continues by itself, without loss. For a switchover, use 'ha postgres switchover'.",
		Example: `  ha postgres promote db beta --dry-run       what would be lost
  ha postgres promote db beta --accept-loss`,
		Args: cobra.ExactArgs(2),
	}
	f := addOrderFlags(cmd)
	accept := cmd.Flags().Bool("accept-loss", false, "accept that acknowledged commits may be lost")
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	wait := cmd.Flags().Duration("wait", 5*time.Minute, "how long to wait until it is the primary; 0: do not wait")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		order := client.Order{Do: "promote-with-loss", Resource: args[0], Node: args[1]}
		if *f.dryRun { // the plan would not show the promotion while the copy has WAL to fetch
			return f.showAs(order, printLoss)
		}
		if !*accept {
			return usage("this command can lose commits, and needs --accept-loss; for a switchover, run 'ha postgres switchover %s %s'", args[0], args[1])
		}
		later := laterSteps(cmd.Context(), cmd.CommandPath()+" "+args[0]+" ")
		a, err := giveConfirmed(cmd, order, *yes, fmt.Sprintf("promote %s on %s?", args[0], args[1]))
		if err != nil {
			return err
		}
		if err := awaitCopy(f, order, a, *wait, client.CopyPrimary, nil); err != nil {
			return err
		}
		fmt.Fprint(cmd.ErrOrStderr(), later)
		return nil
	}
	return cmd
}

// giveConfirmed asks only about an order that would be accepted, and after showing what it loses.
func giveConfirmed(cmd *cobra.Command, order client.Order, yes bool, question string) (*client.Answer, error) {
	v, err := preview(cmd.Context(), order)
	if err != nil {
		return nil, err
	}
	if v.Result.Loss != "" {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", v.Result.Loss)
		order.Consent = v.Consent
	}
	if !yes {
		if err := confirm(cmd, question); err != nil {
			return nil, err
		}
	}
	return give(cmd.Context(), order)
}

// progressInterval is the time between two lines about the same job.
const progressInterval = 5 * time.Second

// awaitCopy prints the progress of the copy on the order's node until it is in the wanted state, or
// failure returns an error. That may be nil.
func awaitCopy(f orderFlags, order client.Order, a *client.Answer, limit time.Duration, wanted client.CopyState, failure func(*client.Database, client.Copy) error) error {
	out := f.cmd.OutOrStdout()
	var shown client.Copy
	var shownAt time.Time
	if limit > 0 {
		var failed error
		err := waitStatus(f.cmd.Context(), limit, func(s *client.Status) bool {
			d := s.Database(order.Resource)
			if d == nil || s.Index < a.Index {
				return d == nil
			}
			i := slices.IndexFunc(d.Copies, func(c client.Copy) bool { return c.Node == order.Node })
			if i < 0 {
				return true
			}
			c := d.Copies[i]
			if failure != nil {
				if failed = failure(d, c); failed != nil {
					return true
				}
			}
			if c.State == client.CopyUnknown && c.Problem == "" { // between two reports
				return false
			}
			if c.State != shown.State || c.Problem != shown.Problem || c.Done != shown.Done && time.Since(shownAt) >= progressInterval {
				if shown, shownAt = c, time.Now(); !*f.asJSON {
					fmt.Fprintf(out, "%s on %s: %s\n", d.ID, c.Node, status.CopyLabel(d, &c).String()+progressText(&c))
				}
				warnOf(f.cmd, client.Result{Problem: c.Problem})
			}
			return c.State == wanted
		})
		if err == nil && shown.State != wanted {
			err = cmp.Or(failed, errRemoved)
		}
		if err != nil {
			return fmt.Errorf("wait for %s on %s: %w", order.Resource, order.Node, err)
		}
	}
	switch {
	case *f.asJSON:
		return printJSON(out, map[string]any{"resource": order.Resource, "node": order.Node, "done": limit > 0, "loss": a.Result.Loss})
	case limit <= 0:
		fmt.Fprintln(out, "requested; 'ha status' shows the progress")
	}
	return nil
}

// awaitReplicas gives the replicas of a database time to follow a new primary, so that the next
// command of a script finds them ready. The status reports those that take longer.
func awaitReplicas(ctx context.Context, id string) {
	_ = waitStatus(ctx, 5*time.Second, func(s *client.Status) bool {
		d := s.Database(id)
		return d == nil || d.Protected && !slices.ContainsFunc(d.Copies, func(c client.Copy) bool {
			return c.State == client.CopyStarting || c.State == client.CopySealed || c.State == client.CopyConnecting
		})
	})
}
