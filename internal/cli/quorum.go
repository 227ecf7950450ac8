package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/host/cadence"
)

func newQuorum() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "quorum",
		Short: "Continue without a majority of the voters, at your own risk",
		Example: `  ha quorum force
  ha quorum force --help       what it means`,
	}
	cmd.AddCommand(newQuorumForce())
	return cmd
}

// forceTime bounds the wait for quorum after it was forced: fence devices switch off who
// is left out, then come a commit on one disk and the first answers of who is heard.
const forceTime = 45 * time.Second

func newQuorumForce() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "force",
		Short: "Make this node the only voter when the others are permanently lost",
		Long: `Make this node the only voter and continue, when a majority of the voters is lost.

Reachable members stay in the cluster, and become voters again. Every other member is
first probed at each of its addresses. The command is refused while one responds: start
ha there, or power it off. The rest are powered off by their fence devices. For a node
without one, this command confirms that it is off, which the cluster cannot verify:
- If one of them still runs, services run twice and data may be destroyed.
- Changes that the excluded nodes committed, and data that services wrote there, since
  this node left or was lost are discarded. The command shows since when.
First verify that they are off: check the machines, or disconnect their power. Run the
command on the node with the newest log; any other node refuses, and names that one.
The event log records it with your user name.

A database with a copy on an excluded node then needs 'ha postgres promote --accept-loss',
and a lower synchronous_min if too few replicas are left. The command lists those steps;
--dry-run shows them beforehand.

When the excluded nodes return, they discard their logs and rejoin. One that has a
newer log than this node had keeps it, stays inactive, and reports that. Start them
only where they can reach this node.

With a tie-breaker, this node writes a new record, which keeps the other node from
continuing alone after a boot. While the store is unreachable that write is missing:
the other node can then boot, take the old record and run the services too. Keep it
off until 'ha status' here shows that only this node may continue alone.`,
		Example: "  ha quorum force",
		Args:    cobra.NoArgs,
	}
	f := addOrderFlags(cmd)
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		before, err := connect().Status(cmd.Context())
		if err != nil {
			return err
		}
		later := laterSteps(cmd.Context(), cmd.CommandPath())
		if *f.dryRun {
			warnOfOldRecord(cmd, before)
			return showForce(f, before.Node, later)
		}
		var off []string
		var lost string
		if !*yes {
			if off, lost, err = connect().ForceQuorum(cmd.Context(), whoami(), true); err != nil {
				return fmt.Errorf("force quorum: %w", err)
			}
			if len(off) > 0 {
				warnOfOldRecord(cmd, before)
				fmt.Fprint(cmd.ErrOrStderr(), later)
				if err := confirm(cmd, fmt.Sprintf("No response from %s. If any of them is still running, services will run twice and data may be destroyed.\n"+
					"Lost with them: %s.\nHave you verified that they are off?", strings.Join(off, ", "), lost)); err != nil {
					return err
				}
			}
		}
		if *yes {
			off, lost, err = connect().ForceQuorum(cmd.Context(), whoami(), false)
		} else { // another node may have fallen silent during the question
			off, lost, err = connect().ForceQuorumWithout(cmd.Context(), whoami(), off)
		}
		if err != nil {
			return fmt.Errorf("force quorum: %w", err)
		}
		after, err := awaitQuorum(cmd.Context(), before.Lineage)
		if err != nil {
			return err
		}
		warnOfOldRecord(cmd, after)
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]any{"node": after.Node, "off": append([]string{}, off...), "lineage": after.Lineage, "may_be_lost": lost})
		}
		fmt.Fprintf(cmd.OutOrStdout(), "%s continues as the only voter\n", after.Node)
		if len(after.Nodes) > len(off)+1 {
			fmt.Fprintln(cmd.OutOrStdout(), "members that are running rejoin automatically")
		}
		if len(off) > 0 {
			fmt.Fprintf(cmd.OutOrStdout(), "excluded: %s\nlost with them: %s\nstart the others only where they can reach %s\n", strings.Join(off, ", "), lost, after.Node)
			fmt.Fprint(cmd.OutOrStdout(), later)
		}
		return nil
	}
	return cmd
}

// warnOfOldRecord warns if forced quorum cannot replace the tie-breaker's record (SAFETY.md#tie-breaker).
func warnOfOldRecord(cmd *cobra.Command, s *client.Status) {
	if t := s.Tiebreaker; t != nil && t.Active && t.Error != "" && len(s.Nodes) == 2 {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s cannot write to the tie-breaker: %s\n"+
			"  until it has, the other node can boot, take the old record and run the services too\n"+
			"  keep that node off until 'ha status' here shows \"only %[1]s may continue alone\"\n", s.Node, t.Error)
	}
}

// showForce prints what forcing quorum on this node would do.
func showForce(f orderFlags, node, later string) error {
	out := f.cmd.OutOrStdout()
	off, lost, err := connect().ForceQuorum(f.cmd.Context(), whoami(), true)
	if err != nil {
		return fmt.Errorf("force quorum: %w", err)
	}
	if *f.asJSON {
		return printJSON(out, map[string]any{"node": node, "off": append([]string{}, off...), "may_be_lost": lost})
	}
	fmt.Fprintf(out, "%s\n%s would become the only voter\n", dryRunHeading, node)
	if len(off) > 0 {
		fmt.Fprintf(out, "excluded, and assumed to be off: %s\nlost with them: %s\n", strings.Join(off, ", "), lost)
		fmt.Fprint(out, later)
	}
	return nil
}

// awaitQuorum waits until this node has quorum in another lineage than the one
// before.
func awaitQuorum(ctx context.Context, lineage string) (*client.Status, error) {
	for deadline := time.Now().Add(forceTime); ; {
		s, err := connect().Status(ctx)
		if err == nil && s.Quorate && s.Lineage != lineage {
			return s, nil
		}
		if time.Now().After(deadline) {
			if err == nil && s.Quorate {
				return nil, errors.New("force quorum: cancelled, because an excluded node has returned; the cluster has quorum again")
			}
			return nil, fmt.Errorf("force quorum: the request was accepted, but there is still no quorum after %v; an excluded node that returns cancels it; see 'ha status'", forceTime)
		}
		if !cadence.Sleep(ctx, 50*time.Millisecond) {
			return nil, ctx.Err()
		}
	}
}
