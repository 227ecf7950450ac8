package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func newNode() *cobra.Command {
	cmd := &cobra.Command{Use: "node", Short: "List, drain and remove nodes"}
	cmd.AddCommand(
		newNodeList(),
		alias(newStandby(), "drain"),
		alias(nodeSwitch("online", "online", config.Standby, "", "Let a node in standby run resources again", "may run resources"), "unstandby"),
		newNodeRemove(),
	)
	cmd.AddCommand(withOnOff(
		nodeSwitch("maintenance", "maintenance", config.Maintenance, "true", "Put a node in maintenance: its resources are not monitored or recovered", "is in maintenance"),
		nodeSwitch("ready", "maintenance-off", config.Maintenance, "", "End a node's maintenance", "is no longer in maintenance"),
	)...)
	return cmd
}

// nodeSwitch makes a command that gives the order do, which sets a node's attribute to value.
func nodeSwitch(use, do, attribute, value, short, done string) *cobra.Command {
	cmd := &cobra.Command{
		Use: use + " NODE", Short: short, Example: "  ha node " + use + " alpha", Args: cobra.ExactArgs(1),
		ValidArgsFunction: completeNodes,
	}
	f, lasts := addOrderFlags(cmd), addFor(cmd, value != "")
	cmd.Flags().Duration("wait", time.Minute, "") // released, and without effect
	cmd.Flags().Lookup("wait").Hidden = true
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, out, node := cmd.Context(), cmd.OutOrStdout(), args[0]
		order := client.Order{Do: do, Node: node, For: *lasts}
		if *f.dryRun {
			return f.show(order)
		}
		a, err := give(ctx, order)
		if err != nil {
			return err
		}
		h := cluster.Hold{Kind: cluster.HoldKind(attribute), Node: node}
		until, err := deadlineOf(ctx, h, *lasts)
		switch {
		case err != nil:
			return err
		case *f.asJSON:
			result := map[string]any{"node": node, attribute: value, "until": until}
			if a.Result.Uncommitted {
				result["uncommitted"] = true
			}
			err = printJSON(out, result)
		case a.Result.Uncommitted:
			fmt.Fprintln(out, node, "may run stateless services; the change cannot be committed yet, so other resources have to wait")
		case a.Result.Problem == "":
			fmt.Fprintln(out, node, done+deadlineText(h, until))
		}
		if err == nil && a.Result.Problem != "" {
			return &ExitError{ExitTrouble, errors.New(a.Result.Problem)}
		}
		return err
	}
	return cmd
}

// empty tells whether nothing runs on a node, nor is about to.
func empty(s *client.Status, node string) bool {
	for _, n := range s.Nodes {
		if n.Name == node {
			return len(n.Running)+len(n.Starting) == 0
		}
	}
	return true
}

func knownNode(ctx context.Context, node string) error {
	s, err := connect().Status(ctx)
	if err != nil {
		return err
	}
	return findNode(s, node)
}

// findNode returns an error with the nearest right word if there is no such node.
func findNode(s *client.Status, node string) error {
	var names []string
	for _, n := range s.Nodes {
		if n.Name == node {
			return nil
		}
		names = append(names, n.Name)
	}
	if near := cluster.Nearest(node, names); near != "" {
		return usage("there is no node %q; did you mean %q?", node, near)
	}
	return usage("there is no node %q; there are %s", node, strings.Join(names, ", "))
}

func completeNodes(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
	var names []string
	if s, err := connect().Status(cmd.Context()); err == nil {
		for _, n := range s.Nodes {
			names = append(names, n.Name)
		}
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

const guardsStay = "The cluster's exclusive units cannot be started on that host until you start ha there once more, or remove its package."

func hasExclusiveUnits(s *cluster.State) bool {
	return slices.ContainsFunc(config.Uses(&s.Config), func(u config.Use) bool { return u.Agent.MayBeUnit() && s.Exclusive(u.Resource) })
}

func newNodeRemove() *cobra.Command {
	cmd := &cobra.Command{
		Use: "remove NODE", Short: "Remove a node from the cluster permanently", Example: "  ha node remove gamma",
		Long: "Remove a node from the cluster permanently. It must be offline: first stop its daemon, or fence it.\n\n" + guardsStay,
		Args: cobra.ExactArgs(1), ValidArgsFunction: completeNodes,
	}
	f := addOrderFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		order := client.Order{Do: "remove", Node: args[0]}
		if *f.dryRun {
			return f.show(order)
		}
		if _, err := give(cmd.Context(), order); err != nil {
			return err
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]string{"removed": order.Node})
		}
		fmt.Fprintf(cmd.OutOrStdout(), "%s is no longer part of the cluster\n", order.Node)
		if state, err := connect().State(cmd.Context()); err == nil && hasExclusiveUnits(state) {
			fmt.Fprintln(cmd.ErrOrStderr(), guardsStay)
		}
		return nil
	}
	return cmd
}
