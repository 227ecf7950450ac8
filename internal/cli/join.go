package cli

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/daemon"
	"linuxha/internal/ops"
)

// joinWait limits how long 'ha join' waits for the node to come online.
const joinWait = 10 * time.Second

func newJoin() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "join ADDRESS --token TOKEN [--link ADDRESS...]",
		Short: "Join this host to an existing cluster",
		Long: `Join this host to the cluster of the node at ADDRESS. The token comes from 'ha init' or 'ha token'
on a member. It admits one node and identifies the cluster, so there is no fingerprint to confirm.

Without --link, this host uses the same links as that node, each with its own address in that
network.

After starting the daemon, the command waits up to ` + joinWait.String() + ` for the node to come online. If it does
not, the command warns and still succeeds, because the host is a member. A script that needs the
node online runs 'ha wait NODE online' next.` + repeatHelp,
		Example: `  ha join 10.0.0.1 --token ha1-...
  ha join 10.0.0.1 --token ha1-... --link 10.0.0.2 --link 10.1.0.2`,
		Args: cobra.ExactArgs(1),
	}
	var flags nodeFlags
	flags.add(cmd)
	text := cmd.Flags().String("token", "", "join token")
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *text == "" {
			return usage("a join token is required: 'ha token' on a member prints the whole command")
		}
		joined, err := daemon.Join(cmd.Context(), daemon.Root(rootDir), daemon.JoinOptions{
			Member: args[0], Token: *text, Node: flags.node, Links: flags.links, Port: flags.port, Version: Version,
		})
		if err != nil {
			return notBroughtUp(cmd, *asJSON, err)
		}
		if m := joined.Missing; m != nil {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: this host has no address in the network of %s, which is link %d of the members: it joins with %s alone\n"+
				"  --link sets the addresses when joining; once this one is connected, run 'ha link add %s=ADDRESS'\n",
				m.Member, m.Number, strings.Join(joined.Links, ", "), joined.Node)
		}
		if joined.CheckFencing {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s was a node of this cluster before, and its fence device may still control the old host\n"+
				"  check the device's address or plug ('ha config show'), then test it with 'ha fence %[1]s', which reboots this host\n", joined.Node)
		}
		for _, device := range joined.UnsafeDevices {
			fmt.Fprintln(cmd.ErrOrStderr(), "warning: the cluster cannot use unsafe", device)
		}
		started, err := flags.start(cmd)
		if err != nil {
			return err
		}
		if started {
			defer awaitOnline(cmd, joined.Node) // after the result, which holds even if the wait is interrupted
		}
		if *asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]any{"cluster": joined.Cluster, "node": joined.Node, "links": joined.Links, "started": started, "changed": true})
		}
		fmt.Fprintf(cmd.OutOrStdout(), "%s has joined cluster %s (links: %s)\n", joined.Node, joined.Cluster, strings.Join(joined.Links, ", "))
		fmt.Fprintln(cmd.OutOrStdout(), "to make a running service highly available: ha protect UNIT --address IP")
		return nil
	}
	return cmd
}

// awaitOnline lets the next command of a script, such as 'ha apply', count on the new node.
func awaitOnline(cmd *cobra.Command, node string) {
	err := waitStatus(cmd.Context(), joinWait, func(s *client.Status) bool {
		v, err := judgeState(s, node, "online", "")
		return err == nil && v.Answer == answerYes
	})
	if _, late := errors.AsType[notDone](err); late {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s is not online after %s; run 'ha status' on another node\n"+
			"  if its links are down, allow the cluster's port (%d by default) for UDP and TCP in every node's firewall\n", node, joinWait, daemon.DefaultPort)
	} else if err != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: it is unknown whether %s is online: %v\n", node, err)
	}
}

func newToken() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "token",
		Short:   "Create a join token for one node, and print the command to run there",
		Example: "  ha token --valid 10m",
		Args:    cobra.NoArgs,
	}
	valid := addLifetime(cmd, "valid", daemon.TokenValid, "how long the token is valid")
	f := addOrderFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *valid <= 0 || *valid > ops.MaxTokenValid {
			return usage("--valid %s: a token can be valid for up to 7 days (168h)", *valid)
		}
		invitation, err := daemon.Invite(daemon.Root(rootDir), *valid)
		if err != nil {
			return err
		}
		order := client.Order{Do: "token", TokenHash: invitation.Known.Hash, For: *valid}
		if *f.dryRun {
			return f.show(order)
		}
		answer, err := give(cmd.Context(), order)
		if err != nil {
			return fmt.Errorf("create a join token: %w", err)
		}
		if problem := answer.Result.Problem; problem != "" {
			fmt.Fprintln(cmd.ErrOrStderr(), "warning:", problem)
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]any{"token": invitation.Token, "join": invitation.Join, "expires": invitation.Known.Expires})
		}
		fmt.Fprintln(cmd.OutOrStdout(), invitation.Join)
		return nil
	}
	return cmd
}
