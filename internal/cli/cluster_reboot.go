package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func newClusterReboot() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "reboot",
		Short: "Update and reboot all hosts, one at a time",
		Long: `Drain each node, reboot its host, and wait until it is fit and its replicas confirm commits. The
nodes that serve come last. The cluster continues by itself if this command ends or its host reboots.

With --update, each drained host first runs its own /etc/ha/hooks/update as root, with the output in
/var/lib/ha/update.log. An example is /usr/share/doc/linux-ha/contrib/hooks/update-apt.

The first problem halts the rolling reboot; the exit code is then 3. It is 0 at the end,
or when the host that answers this command goes down for its reboot.`,
		Example: `  ha cluster reboot --dry-run
  ha cluster reboot --update --if-needed --yes
  ha cluster reboot --resume`,
		Args: cobra.NoArgs,
	}
	f, flags, order := addOrderFlags(cmd), cmd.Flags(), client.Order{Do: "reboot"}
	flags.BoolVar(&order.Update, "update", false, "run each host's update hook after its drain")
	flags.BoolVar(&order.IfNeeded, "if-needed", false, "reboot only the hosts that have /run/reboot-required or /run/reboot-needed")
	flags.DurationVar(&order.For, "step-timeout", cluster.RebootLimit, "halt if one step, such as an update or a reboot, takes longer")
	resume := flags.Bool("resume", false, "continue a rolling reboot that has halted")
	cancel := flags.Bool("cancel", false, "end the rolling reboot; an update or a reboot that has begun goes on")
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation")
	wait := flags.Duration("wait", 24*time.Hour, "how long to follow the progress; 0: do not wait")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		switch {
		case *resume && *cancel:
			return usage("use either --resume or --cancel")
		case (*resume || *cancel) && (order.Update || order.IfNeeded || flags.Changed("step-timeout")):
			return usage("a rolling reboot keeps its --update, --if-needed and --step-timeout; to change them, cancel it and begin another")
		case order.For <= 0 || order.For > cluster.MaxDeadline:
			return usage("--step-timeout must be positive and at most 366 days")
		case *cancel:
			return cancelReboot(f)
		case *resume:
			order = client.Order{Do: "reboot-resume"}
		}
		if *f.dryRun {
			return f.showAs(order, func(out io.Writer, v *client.Consequences) { fmt.Fprintln(out, rebootPlan(order, v.Result)) })
		}
		if !*yes && !*resume {
			v, err := preview(cmd.Context(), order)
			if err == nil {
				err = confirm(cmd, rebootPlan(order, v.Result)+"\nContinue?")
			}
			if err != nil {
				return err
			}
		}
		return runReboot(f, order, *wait)
	}
	return cmd
}

func rebootPlan(o client.Order, r client.Result) string {
	nodes := strings.Join(r.Rolling, ", ")
	if o.Do != "reboot" {
		return "nodes that remain: " + nodes
	}
	lines := []string{"one node at a time, in this order: " + nodes}
	if o.IfNeeded && !o.Update {
		lines = append(lines, "  skip it unless it has /run/reboot-required or /run/reboot-needed")
	}
	lines = append(lines, "  move its services to other nodes")
	if o.Update {
		lines = append(lines, "  run its /etc/ha/hooks/update")
	}
	if lines = append(lines, "  reboot it"); o.IfNeeded && o.Update {
		lines[len(lines)-1] += " if it has /run/reboot-required or /run/reboot-needed"
	}
	lines = append(lines, "  wait until it is fit")
	for _, text := range slices.Concat(leftOut(r), r.SlotWarnings) {
		lines = append(lines, "warning: "+text)
	}
	return strings.Join(lines, "\n")
}

// leftOut returns a warning for each node that a rolling reboot does not include.
func leftOut(r client.Result) (warnings []string) {
	for _, node := range r.LeftOut {
		warnings = append(warnings, node+" is down, and is neither updated nor rebooted")
	}
	return warnings
}

func cancelReboot(f orderFlags) error {
	order := client.Order{Do: "reboot-cancel"}
	if *f.dryRun {
		return f.show(order)
	}
	if _, err := give(f.cmd.Context(), order); err != nil {
		return err
	}
	return rebootOutcome{"cancelled", "the rolling reboot was cancelled; an update or a reboot that has begun goes on, and its node stays drained until that ends"}.print(f)
}

// rebootOutcome is how far a rolling reboot has come when the command ends.
type rebootOutcome struct {
	State string `json:"state"` // running, complete, halted or cancelled
	Text  string `json:"text"`
}

func (o rebootOutcome) print(f orderFlags) error {
	if *f.asJSON {
		return printJSON(f.cmd.OutOrStdout(), o)
	}
	_, err := fmt.Fprintln(f.cmd.OutOrStdout(), o.Text)
	return err
}

func runReboot(f orderFlags, order client.Order, wait time.Duration) error {
	ctx, progress := f.cmd.Context(), f.cmd.OutOrStdout()
	before, err := connect().Status(ctx)
	if err != nil {
		return err
	}
	a, err := give(ctx, order)
	if err != nil {
		return err
	}
	for _, text := range leftOut(a.Result) {
		fmt.Fprintln(f.cmd.ErrOrStderr(), "warning:", text)
	}
	if warnOfSlots(f.cmd, a.Result); wait <= 0 {
		return rebootOutcome{"running", "the rolling reboot is under way; see 'ha status'"}.print(f)
	}
	id := a.Index
	if order.Do != "reboot" && before.Reboot != nil {
		id = before.Reboot.ID
	}
	if *f.asJSON {
		progress = io.Discard
	}
	outcome, err := awaitReboot(ctx, progress, wait, id, a.Index)
	if err == nil {
		err = outcome.print(f)
	}
	if err == nil && outcome.State == "halted" {
		return &ExitError{ExitTrouble, errors.New("fix the cause and run 'ha cluster reboot --resume', or end it with --cancel")}
	}
	return err
}

// awaitReboot prints the steps of a rolling reboot from a log index on.
func awaitReboot(ctx context.Context, out io.Writer, limit time.Duration, id, index uint64) (outcome rebootOutcome, err error) {
	var shown string
	err = waitStatus(ctx, limit, func(s *client.Status) bool {
		switch x := s.Reboot; {
		case s.Index < index:
		case x == nil || x.ID != id || x.Cancelled:
			return true
		case !x.Active():
			outcome = rebootOutcome{"halted", x.HaltText()}
		case x.Step == cluster.RebootRebooting && x.Node == s.Node:
			outcome = rebootOutcome{"running", x.Progress() + "; the cluster continues without this command: see 'ha status' on another node"}
		case x.Progress() != shown:
			shown = x.Progress()
			fmt.Fprintln(out, shown)
		}
		return outcome.State != ""
	})
	if err != nil || outcome.State != "" {
		return outcome, err
	}
	err = connect().Events(ctx, 0, false, func(e *client.Event) error {
		if e.Details[cluster.RebootCompleted] == strconv.FormatUint(id, 10) {
			outcome = rebootOutcome{"complete", e.Text}
		}
		return nil
	})
	if err == nil && outcome.State == "" {
		err = errors.New("the rolling reboot was cancelled by another request; see 'ha events'")
	}
	return outcome, err
}
