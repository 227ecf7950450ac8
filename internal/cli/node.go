package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func newNode() *cobra.Command {
	cmd := &cobra.Command{Use: "node", Short: "Drain nodes and take them back"}
	cmd.AddCommand(
		nodeSwitch("standby", config.Standby, "true", "Move everything off a node and keep it empty", "is in standby", true),
		nodeSwitch("online", config.Standby, "", "Let a node in standby run resources again", "may run resources", false),
		nodeSwitch("maintenance", config.Maintenance, "true", "Leave a node's resources alone, whatever happens to them", "is in maintenance", false),
		nodeSwitch("ready", config.Maintenance, "", "End a node's maintenance", "is not in maintenance any more", false),
		newNodeRemove(),
	)
	return cmd
}

// nodeSwitch makes a command that sets (or with value "" removes) a node's
// permanent attribute, and then says that it is done.
func nodeSwitch(use, attribute, value, short, done string, drains bool) *cobra.Command {
	cmd := &cobra.Command{
		Use: use + " NODE", Short: short, Example: "  ha node " + use + " alpha", Args: cobra.ExactArgs(1),
		ValidArgsFunction: completeNodes,
	}
	asJSON, lasts := addJSON(cmd), addFor(cmd, value != "")
	wait := cmd.Flags().Duration("wait", time.Minute, "how long to wait until nothing runs there; 0: do not wait")
	if !drains {
		cmd.Flags().Lookup("wait").Hidden = true
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		node := args[0]
		if err := knownNode(cmd.Context(), node); err != nil {
			return err
		}
		before, err := connect().Status(cmd.Context())
		if err != nil {
			return err
		}
		var ran []string
		for _, n := range before.Nodes {
			if n.Name == node {
				ran = n.Running
			}
		}
		d, err := beginDiary(cmd.Context(), func(e *cluster.Event) bool { return e.Node == node || slices.Contains(ran, e.Resource) })
		if err != nil {
			return err
		}
		h := cluster.Hold{Kind: cluster.HoldKind(attribute), Node: node}
		until, err := setHold(cmd.Context(), h, value != "", *lasts, nil)
		if err != nil {
			return fmt.Errorf("%s %s: %w", use, node, err)
		}
		if drains && *wait > 0 {
			if err := waitStatus(cmd.Context(), *wait, func(s *api.Status) bool { return empty(s, node) }); err != nil {
				return fmt.Errorf("%s is in standby, but resources still run there: %w", node, err)
			}
		}
		var troubles []string
		if drains && *wait > 0 {
			troubles = append(d.read(cmd.Context()), homeless(cmd.Context(), ran)...)
		}
		if *asJSON {
			result := map[string]any{"node": node, attribute: value, "until": until}
			if troubles != nil {
				result["troubles"] = troubles
			}
			return printJSON(cmd.OutOrStdout(), result)
		}
		printTroubles(cmd.OutOrStdout(), styleOf(cmd.OutOrStdout()), troubles)
		if until != nil {
			done += " " + lasting(h, until)
		}
		fmt.Fprintf(cmd.OutOrStdout(), "%s %s\n", node, done)
		return nil
	}
	return cmd
}

// empty tells whether nothing runs on a node, nor is about to.
func empty(s *api.Status, node string) bool {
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
func findNode(s *api.Status, node string) error {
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

// editConfig changes the running configuration; when somebody else changed it
// meanwhile, it starts over from what is running then.
func editConfig(ctx context.Context, change func(*cluster.Config) error) error {
	return changeConfig(ctx, func(c *cluster.ConfigChange) error { return change(&c.Config) })
}

// changeConfig is editConfig for who also sets a deadline.
func changeConfig(ctx context.Context, change func(*cluster.ConfigChange) error) error {
	for attempt := 0; ; attempt++ {
		v, err := connect().Config(ctx)
		if err != nil {
			return err
		}
		c := &cluster.ConfigChange{Base: v.Revision, Config: v.Config, By: whoami()}
		if err := change(c); err != nil {
			return err
		}
		_, err = connect().Request(ctx, api.Request{By: whoami(), Commands: []cluster.Command{{Config: c}}})
		if r, ok := errors.AsType[*api.Refusal](err); ok && r.Kind == cluster.RefusedConflict && attempt < 5 {
			continue
		}
		return err
	}
}

// waitStatus waits until done says so, at most for limit.
func waitStatus(ctx context.Context, limit time.Duration, done func(*api.Status) bool) error {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("not done after %s; the cluster goes on with it, as 'ha status' shows", limit))
	defer cancel()
	errDone := errors.New("done")
	err := connect().WatchStatus(ctx, func(s *api.Status) error {
		if done(s) {
			return errDone
		}
		return nil
	})
	switch {
	case errors.Is(err, errDone):
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err == nil:
		return errors.New("the daemon ended")
	default:
		return err
	}
}

func newNodeRemove() *cobra.Command {
	cmd := &cobra.Command{
		Use: "remove NODE", Short: "Take a node out of the cluster for good", Example: "  ha node remove gamma",
		Long: "Take a node out of the cluster for good. It must be off: stop its daemon first, or fence it.",
		Args: cobra.ExactArgs(1), ValidArgsFunction: completeNodes,
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		s, err := connect().State(cmd.Context())
		if err != nil {
			return err
		}
		m := s.Member(args[0])
		if m == nil {
			return knownNode(cmd.Context(), args[0])
		}
		if _, err := connect().Request(cmd.Context(), api.Request{By: whoami(), Commands: []cluster.Command{
			{Remove: &cluster.Remove{Node: m.Name, RaftID: m.RaftID}}}}); err != nil {
			return fmt.Errorf("remove %s: %w", m.Name, err)
		}
		// Nobody could end its standby any more, and the next node of this name would begin with it.
		if config.ForgetNode(&s.Config, m.Name) {
			err := editConfig(cmd.Context(), func(cfg *cluster.Config) error {
				config.ForgetNode(cfg, m.Name)
				return nil
			})
			if err != nil {
				return fmt.Errorf("%s is removed, but what was set for it by hand is not: %w", m.Name, err)
			}
		}
		if *asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]string{"removed": m.Name})
		}
		fmt.Fprintf(cmd.OutOrStdout(), "%s is no longer part of the cluster\n", m.Name)
		return nil
	}
	return cmd
}
