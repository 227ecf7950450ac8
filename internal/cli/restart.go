package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// restartMargin is for the leader to end a step that has timed out.
const restartMargin = 15 * time.Second

func newRestart() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "restart RESOURCE",
		Short: "Restart a resource and its dependents",
		Long: `Stop a resource and its dependents, and start them again on the same node. The cluster completes the
restart even if this command, this host or the leader fails. If the stop takes longer than --wait,
the resource may start again.

A VRRP address gets a rolling restart, and so does a clone that is neither promotable nor unique. An
instance stops only while another serves; the restart waits for that, and halts at the first failed
start or health check. The replicas of a postgres block also restart one at a time, followed by one
switchover and the former primary. The first member of a cloned group, or any member of a stateless
one, is restarted with its whole group. Another member stops on all nodes at once.`,
		Example: "  ha resource restart nginx",
		Args:    cobra.ExactArgs(1),
	}
	f := addOrderFlags(cmd)
	wait := cmd.Flags().Duration("wait", cluster.RestartLimit, "how long to wait for the stop, and then for the start; 0: do not wait")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, out := cmd.Context(), cmd.OutOrStdout()
		if *wait < 0 {
			return usage("--wait needs a duration such as 2m, or 0, not %s", *wait)
		}
		order := client.Order{Do: "restart", Resource: args[0], For: *wait}
		if *f.dryRun {
			return f.show(order)
		}
		r, err := resourceNamed(ctx, args[0])
		if err != nil {
			return err
		}
		d, err := beginDiary(ctx, concerns(r))
		if err != nil {
			return err
		}
		announceOutage(cmd, order)
		a, err := give(ctx, order)
		if err != nil {
			return err
		}
		warnOfSlots(cmd, a.Result)
		warnOf(cmd, a.Result)
		if whole := a.Result.Resource; whole != "" && whole != r.ID {
			fmt.Fprintf(cmd.ErrOrStderr(), "%s restarts with all of %s, one node at a time\n", r.ID, whole)
		}
		switch {
		case *wait == 0 && *f.asJSON:
			return printJSON(out, map[string]any{"resource": r.ID})
		case *wait == 0:
			fmt.Fprintf(out, "%s is restarting; 'ha wait' waits until it is complete\n", r.ID)
			return nil
		}
		limit, stopped := *wait, true
		var halted error
		if a.Result.Rolling != nil {
			progress := out
			if *f.asJSON {
				progress = io.Discard
			}
			halted, err = awaitRolling(ctx, progress, limit, a.Index, d)
		} else {
			stopped, err = awaitRestartStop(ctx, limit, a.Index, d)
		}
		if err != nil {
			return fmt.Errorf("the cluster completes the restart of %s by itself, but its outcome is not known here: %w", r.ID, err)
		}
		again := func(now *client.Resource) bool { // it need not be better than it was
			return len(runsOn(now)) > 0 && (now.State == r.State || allRunning(now) && r.State != "promoted")
		}
		now, err := settleForGood(ctx, limit, named(r.ID), func(now *client.Resource) bool { return halted != nil || again(now) })
		if err != nil || now == nil {
			return fmt.Errorf("restart %s: waiting for its start: %w", r.ID, cmp.Or(err, errRemoved))
		}
		on, troubles := runsOn(now), d.read(ctx)
		if *f.asJSON {
			err = printJSON(out, map[string]any{"resource": r.ID, "on": on, "state": now.State, "restarted": stopped && halted == nil && again(now), "troubles": troubles})
		} else {
			printTroubles(out, styleOf(out), troubles)
		}
		switch {
		case err != nil:
			return err
		case halted != nil:
			return fmt.Errorf("%w\nthe remaining instances were not restarted; see 'ha status'", halted)
		case !stopped:
			return fmt.Errorf("%s could not be stopped: the stop has failed, timed out or was cancelled; it is now %s\n"+
				"if that stop is still running, it completes first, and more downtime follows: see 'ha wait'", r.ID, stateAndNodes(now))
		case !again(now):
			return fmt.Errorf("%s was stopped, but has not started again: it is %s; see 'ha status'", r.ID, now.State)
		case !*f.asJSON:
			fmt.Fprintf(out, "%s restarted on %s\n", r.ID, orNone(on))
		}
		return nil
	}
	return cmd
}

// awaitRestartStop waits for the end of a restart's first step, and reports whether it has succeeded.
func awaitRestartStop(ctx context.Context, limit time.Duration, id uint64, d *diary) (stopped bool, err error) {
	granted := limit // the cluster adds the time for drains and for guests to shut down
	done := func(s *client.Status) bool {
		i := slices.IndexFunc(s.Restarts, func(x client.Restart) bool { return x.ID == id && x.Step == cluster.RestartStopping })
		if i >= 0 {
			granted = s.Restarts[i].Limit
		}
		return s.Index >= id && i < 0
	}
	err = waitStatus(ctx, limit+restartMargin, done)
	if _, late := errors.AsType[notDone](err); late && granted > limit {
		err = waitStatus(ctx, granted-limit, done)
	}
	if err != nil {
		return false, err
	}
	stopped = true
	err = connect().Events(ctx, d.from, false, func(e *client.Event) error {
		if e.Details[cluster.RestartEnded] == strconv.FormatUint(id, 10) && e.Details[cluster.RestartFailedIn] == string(cluster.RestartStopping) {
			stopped = false
		}
		return nil
	})
	return stopped, err
}
