package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func newFence() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "fence NODE",
		Short: "Fence a node, or confirm that it is off",
		Long: `Fence a node with its fence device, and wait for the result. Its services are then recovered on
other nodes. If there is no device, or all devices fail, a node with a watchdog resets itself. A
watchdog cannot leave the node off.`,
		Example: `  ha fence beta                power-cycle it
  ha fence beta --off          leave it off
  ha fence confirm beta        you have verified that it is off
  ha fence devices             the devices, their targets and their status
  ha fence history`,
		Args: cobra.ExactArgs(1), ValidArgsFunction: completeNodes,
	}
	flags := addOrderFlags(cmd)
	off := cmd.Flags().Bool("off", false, "leave it off")
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	wait := cmd.Flags().Duration("wait", 5*time.Minute, "how long to wait for the result; 0: do not wait")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		node := args[0]
		order := client.Order{Do: "fence", Node: node, Off: *off}
		if err := knownNode(cmd.Context(), node); err != nil {
			return err
		}
		if *flags.dryRun {
			return flags.show(order)
		}
		if !*yes {
			if err := confirm(cmd, fmt.Sprintf("%s loses power at once. Continue?", node)); err != nil {
				return err
			}
		}
		action := cluster.FenceReboot
		if *off {
			action = cluster.FenceOff
		}
		before, err := connect().Situation(cmd.Context(), false)
		if err != nil {
			return err
		}
		begin := time.Now()
		if _, err := give(cmd.Context(), order); err != nil {
			return fmt.Errorf("fence %s: %w", node, err)
		}
		out := cmd.OutOrStdout()
		if *wait <= 0 {
			if *flags.asJSON {
				return printJSON(out, map[string]any{"node": node, "action": action, "took_ms": time.Since(begin).Milliseconds()})
			}
			fmt.Fprintf(out, "%s is being fenced (%s); 'ha fence history' shows the result\n", node, action)
			return nil
		}
		f, err := endOfFencing(cmd.Context(), *wait, func(f *cluster.Fencing) bool {
			return f.ID >= before.State.NextFence && f.Target.Node == node && f.Requested != ""
		})
		if err != nil {
			return fmt.Errorf("the fencing of %s has begun, but its result is not known yet: %w; see 'ha fence history'", node, err)
		}
		if m := before.State.Member(node); f.Result == cluster.FencingFailed && m != nil && before.State.WatchdogFences(m, action) {
			reset, err := awaitReset(cmd.Context(), *wait-time.Since(begin), f)
			if err != nil {
				return fmt.Errorf("no device has fenced %s (%s), and its reset is not confirmed yet: %w; see 'ha status'", node, f.Error, err)
			}
			f = reset
		}
		if *flags.asJSON {
			err = printJSON(out, map[string]any{"node": node, "action": action, "took_ms": time.Since(begin).Milliseconds(), "result": f.Result, "device": f.Device, "error": f.Error, "watchdog": f.Watchdog})
			if err != nil {
				return err
			}
		}
		if f.Result != cluster.FencingOK && f.Result != cluster.FencingConfirmed {
			return fmt.Errorf("%s is not fenced: %s\n"+
				"'ha fence devices' shows device errors; if you have verified that %s is off: ha fence confirm %s", node, cmp.Or(f.Error, string(f.Result)), node, node)
		}
		if !*flags.asJSON {
			if f.Error != "" { // of the devices that were tried first
				printTroubles(out, styleOf(out), []string{f.Error})
			}
			how := string(action)
			if f.Watchdog {
				how += ", by its watchdog"
			}
			fmt.Fprintf(out, "%s is fenced (%s)\n", node, how)
		}
		return nil
	}
	cmd.AddCommand(newFenceConfirm(), newFenceDevices(), newFenceHistory())
	return cmd
}

// endOfFencing waits until the first fencing that is meant has ended.
func endOfFencing(ctx context.Context, limit time.Duration, meant func(*cluster.Fencing) bool) (f *cluster.Fencing, err error) {
	var failed error
	err = waitStatus(ctx, limit, func(s *client.Status) bool {
		if slices.ContainsFunc(s.Fencings, func(f cluster.Fencing) bool { return meant(&f) }) {
			return false
		}
		var now *client.Situation
		if now, failed = connect().Situation(ctx, false); failed != nil {
			return true
		}
		i := slices.IndexFunc(now.State.Fencings, func(f cluster.Fencing) bool { return meant(&f) })
		if i < 0 || now.State.Fencings[i].Open() {
			return false // this node has not heard of it yet, or hears only now that it has begun
		}
		f = &now.State.Fencings[i]
		return true
	})
	return f, cmp.Or(err, failed)
}

// awaitReset waits until the target of a failed fencing counts as off, and returns what brought
// that about: a later fencing, or else its watchdog.
func awaitReset(ctx context.Context, limit time.Duration, failed *cluster.Fencing) (*cluster.Fencing, error) {
	var now *client.Situation
	var broken error
	err := waitStatus(ctx, limit, func(*client.Status) bool {
		if now, broken = connect().Situation(ctx, false); broken != nil {
			return true
		}
		m := now.State.Member(failed.Target.Node)
		return m == nil || m.Off() || m.Incarnation.Boot != failed.Target.Boot
	})
	if err = cmp.Or(err, broken); err != nil {
		return nil, err
	}
	for _, f := range now.State.Fencings {
		if f.ID > failed.ID && f.Target.Boot == failed.Target.Boot && f.Action != cluster.FenceOn && (f.Result == cluster.FencingOK || f.Result == cluster.FencingConfirmed) {
			return &f, nil
		}
	}
	return &cluster.Fencing{Result: cluster.FencingOK, Error: failed.Error, Watchdog: true}, nil
}

func newFenceConfirm() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "confirm NODE",
		Short: "Confirm that a lost node is off, so that its resources are recovered",
		Long: `Confirm that a lost node is off. The cluster cannot verify this: if the node is still running, its
resources will run twice and data may be lost. First check the machine, or disconnect its power. The
command is refused while any node receives heartbeats from the lost one.`,
		Example: "  ha fence confirm beta",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: completeNodes,
	}
	f := addOrderFlags(cmd)
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := knownNode(cmd.Context(), args[0]); err != nil {
			return err
		}
		order := client.Order{Do: "fence-confirm", Node: args[0]}
		if *f.dryRun {
			return f.show(order)
		}
		if !*yes {
			if err := confirm(cmd, fmt.Sprintf("have you verified that %s is off? Data may be lost if it is not.", args[0])); err != nil {
				return err
			}
		}
		if _, err := give(cmd.Context(), order); err != nil {
			return fmt.Errorf("confirm %s: %w", args[0], err)
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]string{"confirmed": args[0]})
		}
		fmt.Fprintf(cmd.OutOrStdout(), "%s is confirmed off; its resources are being recovered\n", args[0])
		return nil
	}
	return cmd
}

func newFenceDevices() *cobra.Command {
	cmd := &cobra.Command{
		Use: "devices", Short: "List the fence devices with their targets and status", Args: cobra.NoArgs,
		Long: `List the fence devices with their targets, the node that monitors each, and their status. If a
device's hosts are not configured, the device is queried for them. A node marked with ? has not been
listed by the device yet, and is tried last. An unsafe device (fence_sbd, or one BMC for several
hosts) is never used.

The status is the result of the last monitor, which runs every minute by default.`,
		Example: "  ha fence devices",
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		s, err := connect().Status(cmd.Context())
		if err != nil {
			return err
		}
		out := cmd.OutOrStdout()
		if *asJSON {
			return printJSON(out, append([]client.Device{}, s.Devices...))
		}
		if len(s.Devices) == 0 && s.FencingOptional {
			fmt.Fprintln(out, "no fence device is configured, and no service needs one")
			return nil
		} else if len(s.Devices) == 0 {
			fmt.Fprintln(out, "no fence device is configured; add a fence_device block to the configuration and apply it")
			return nil
		}
		st := styleOf(out)
		t := &table{}
		t.add(st.bold("DEVICE"), st.bold("AGENT"), st.bold("STATE"), st.bold("MONITORED ON"), st.bold("FENCES"), st.bold("KNOWN BY"), st.bold("NOTES"))
		for i := range s.Devices {
			d := &s.Devices[i]
			state := st.warn(d.State)
			switch d.State {
			case "works":
				state = st.good(d.State)
			case "fails", "lies", "unsafe":
				state = st.bad(d.State)
			}
			fences := slices.Clone(d.Fences)
			for _, n := range d.Maybe {
				fences = append(fences, n+"?")
			}
			var notes []string
			if d.Unfences {
				notes = append(notes, "nodes are unfenced when they join")
			}
			if len(d.Levels) > 0 {
				notes = append(notes, "levels "+strings.Join(d.Levels, " "))
			}
			if d.Error != "" {
				notes = append(notes, d.Error)
			}
			t.add(d.ID, d.Agent, state, strings.Join(d.Watched, " "), strings.Join(fences, " "), d.Check, strings.Join(notes, "; "))
		}
		t.print(out)
		return nil
	}
	return cmd
}

// fencingOutcome returns the result of a fencing as corrected by what happened later, and its colour.
func fencingOutcome(f *cluster.Fencing, st style) (string, func(string) string) {
	switch {
	case f.Open():
		return "running", st.warn
	case f.Error == cluster.WatchdogFirst && len(f.Failed) == 0:
		return "superseded", st.warn
	case f.Error == cluster.Survived:
		return "false success", st.bad
	case f.Result == cluster.FencingFailed || f.Result == cluster.FencingAbandoned:
		return string(f.Result), st.bad
	}
	return string(f.Result), st.good
}

func newFenceHistory() *cobra.Command {
	cmd := &cobra.Command{Use: "history", Short: "Show fencing actions, and recoveries by watchdog", Example: "  ha fence history", Args: cobra.NoArgs}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		s, err := connect().State(cmd.Context())
		if err != nil {
			return err
		}
		status, err := connect().Status(cmd.Context())
		if err != nil {
			return err
		}
		fencings := append([]cluster.Fencing{}, s.Fencings...)
		for _, f := range status.Uncommitted {
			if !s.HasRecord(&f) {
				fencings = append(fencings, f)
			}
		}
		recoveries, err := watchdogRecoveries(cmd.Context())
		if err != nil {
			return err
		}
		fencings = append(fencings, recoveries...)
		slices.SortStableFunc(fencings, func(a, b cluster.Fencing) int { return a.Begun.Compare(b.Begun) })
		out := cmd.OutOrStdout()
		if *asJSON {
			type entry struct {
				cluster.Fencing
				Outcome string `json:"outcome"`
			}
			entries := []entry{}
			for _, f := range fencings {
				outcome, _ := fencingOutcome(&f, styleOf(out))
				entries = append(entries, entry{f, outcome})
			}
			return printJSON(out, entries)
		}
		if len(fencings) == 0 {
			fmt.Fprintln(out, "no node has been fenced")
			return nil
		}
		st := styleOf(out)
		t := &table{}
		t.add(st.bold("WHEN"), st.bold("NODE"), st.bold("ACTION"), st.bold("RESULT"), st.bold("TOOK"), st.bold("BY"), st.bold("REASON"))
		for i := range fencings {
			f := &fencings[i]
			outcome, paint := fencingOutcome(f, st)
			result, took := paint(outcome), ""
			if !f.Open() {
				took = span(f.Ended.Sub(f.Begun))
			}
			reason := f.Reason
			if f.Error != "" {
				reason += ": " + f.Error
			}
			action, by := string(f.Action), f.Device
			if f.Watchdog {
				by = "watchdog"
			}
			if f.Watchdog && f.ID == 0 { // the node may have stopped its services without a reset
				action = "stop or reset"
			}
			if f.Cut {
				action += " (storage or network only)"
			}
			if f.Caller != "" {
				by = strings.TrimSpace(by + " from " + f.Caller)
			}
			t.add(f.Begun.Local().Format("2006-01-02 15:04:05"), f.Target.Node, action, result, took, by, reason)
		}
		t.print(out)
		return nil
	}
	return cmd
}
