package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
)

func newResourceProbe() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "probe [RESOURCE]",
		Aliases: []string{"refresh"},
		Short:   "Probe again where resources are running",
		Long: `Clear the history and failures of a resource (default: all), and probe it on each node. Use this
after you have started or stopped something manually. The cluster acts on the results, except in
maintenance.`,
		Example: "  ha resource probe nginx\n  ha resource probe --node beta",
		Args:    cobra.MaximumNArgs(1),
	}
	f := addOrderFlags(cmd)
	node := cmd.Flags().String("node", "", "only on this node")
	wait := cmd.Flags().Duration("wait", time.Minute, "how long to wait for the results; 0: do not wait")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, out := cmd.Context(), cmd.OutOrStdout()
		order := client.Order{Do: "probe", Resource: strings.Join(args, ""), Node: *node}
		if *f.dryRun {
			return f.show(order)
		}
		if _, err := give(ctx, order); err != nil {
			return err
		}
		var found []*client.Resource
		if *wait > 0 {
			if _, err := waitFor(cmd, *wait, pendingWork()); err != nil {
				return err
			}
			s, err := connect().Status(ctx)
			r := &client.Resource{Members: s.Resources}
			if err == nil && len(args) > 0 {
				r, err = findResource(s, args[0])
			}
			if err != nil {
				return err
			}
			found = primitivesOf(r)
		}
		if *f.asJSON {
			return printJSON(out, map[string]any{"resources": append([]*client.Resource{}, found...)})
		}
		if *wait <= 0 {
			fmt.Fprintln(out, "the probes were requested; see 'ha status'")
		}
		for _, r := range found {
			fmt.Fprintln(out, whereabouts(r))
		}
		return nil
	}
	return cmd
}

func newResourceTest() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "test RESOURCE [ACTION]",
		Short: "Run one action of a resource's agent, and show its output",
		Long: `Run one action of a resource's agent with the configured parameters and timeout, and show the last
64 KiB of its output, without secrets. It runs on the resource's node, or else on this one. If the
action fails for a systemd unit, the unit's last journal lines are shown.

monitor (the default) and validate-all change nothing. start, stop, promote and demote act as if you
called the agent manually, ignoring constraints and dependent resources. They require the resource
or the cluster to be in maintenance, and never start or promote a resource that may be active on
another node. The cluster probes the resource afterwards.

The exit code is 0 if the action succeeds (for monitor: the resource is running), and 1 otherwise.`,
		Example: `  ha resource test db
  ha resource maintenance db --for 30m
  ha resource test db start --node beta --trace`,
		Args: cobra.RangeArgs(1, 2),
	}
	asJSON := addJSON(cmd)
	node := cmd.Flags().String("node", "", "run it on this node")
	trace := cmd.Flags().Bool("trace", false, "show each command of an OCF agent that is a shell script")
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
		where := s.Node
		if nodes := runsOn(r); len(nodes) > 0 && !slices.Contains(nodes, where) {
			where = nodes[0]
		}
		where = cmp.Or(*node, where)
		if err := findNode(s, where); err != nil {
			return err
		}
		test := &client.AgentTest{Resource: r.ID, Action: append(args, "monitor")[1], Trace: *trace}
		slow := time.AfterFunc(progressPause, func() { fmt.Fprintf(cmd.ErrOrStderr(), "waiting for %s of %s on %s\n", test.Action, r.ID, where) })
		v, err := connect().AskHost(ctx, where, client.HostQuestion{Test: test})
		slow.Stop()
		if err != nil {
			return err
		}
		t := v.Tested
		if *asJSON {
			err = printJSON(out, t)
		} else {
			if text := strings.TrimSpace(t.Output); text != "" {
				fmt.Fprintln(out, text)
			}
			fmt.Fprintf(out, "%s of %s on %s: %s, after %s\n", t.Action, t.Resource, t.Node, t.Outcome, span(t.Took))
		}
		if err == nil && !t.OK {
			err = &ExitError{Code: ExitFailure}
		}
		return err
	}
	return cmd
}
