package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/daemon"
)

func newKeys() *cobra.Command {
	cmd := &cobra.Command{Use: "keys", Short: "Rotate the keys that the nodes share"}
	cmd.AddCommand(newRotate())
	return cmd
}

func newRotate() *cobra.Command {
	cmd := &cobra.Command{
		Use: "rotate", Short: "Rotate the cluster key and the CA without downtime",
		Long: `Replace the heartbeat key and the cluster's certificate authority (CA). Services are unaffected. A host that was removed
before has no valid key afterwards. Join tokens expire; tokens and certificates of 'ha access' stay valid. If the command is
interrupted, run it again.

The API keeps using the previous CA, without a deadline, so that load balancers and Prometheus keep working:

    1. Run 'ha keys rotate'. On every node, /etc/ha/authority.crt now holds the new and the previous CA.
    2. Copy that file to every API client, and reload the client.
    3. Run 'ha keys rotate --finish'. The API switches to the new CA, and the file holds only that.
    4. Copy the file again, so that the clients stop trusting the previous CA.

Until step 4, a stolen host can impersonate a node to API clients. --revoke-ca replaces steps 1 to 3: the API switches at
once, and its clients fail until they have the new file.`,
		Example: `  ha keys rotate
  ha keys rotate --finish                              the API clients have the new CA
  ha keys rotate --away gamma                          gamma is offline, and still trusted
  ha node remove gamma && ha keys rotate --revoke-ca   gamma was stolen`,
		Args: cobra.NoArgs,
	}
	f := addOrderFlags(cmd)
	away := cmd.Flags().StringSlice("away", nil, "members that are not online, and may fetch the new keys when they return")
	cmd.RegisterFlagCompletionFunc("away", completeNodes)
	finish := cmd.Flags().Bool("finish", false, "create no new keys; switch the API to the CA of the last rotation")
	revoke := cmd.Flags().Bool("revoke-ca", false, "switch the API to the new CA at once; clients with the previous one fail")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *finish && *revoke {
			return usage("--finish creates no new keys and --revoke-ca does: use only one of them")
		}
		for _, node := range *away {
			if err := knownNode(cmd.Context(), node); err != nil {
				return err
			}
		}
		if len(*away) > 0 && !*f.asJSON && !*f.dryRun {
			fmt.Fprintln(cmd.ErrOrStderr(), "each step also tries the offline nodes, which takes up to 20s")
		}
		done, err := connect().RotateKeys(cmd.Context(), client.Rotation{Away: *away, Finish: *finish, RevokeCA: *revoke, DryRun: *f.dryRun})
		switch out := cmd.OutOrStdout(); {
		case err != nil:
			return err
		case *f.asJSON:
			return printJSON(out, done)
		case *f.dryRun:
			printRotationPlan(out, done, *finish)
		default:
			printRotated(out, done, *finish)
		}
		return nil
	}
	return cmd
}

func printRotationPlan(out io.Writer, plan *client.Rotated, finish bool) {
	fmt.Fprintln(out, dryRunHeading)
	if !finish {
		fmt.Fprintf(out, "%s would get new keys, and join tokens would be revoked\n", strings.Join(plan.Nodes, ", "))
	}
	for _, node := range plan.Away {
		fmt.Fprintf(out, "%s would fetch the keys when it returns\n", node)
	}
	if plan.PreviousCA {
		fmt.Fprintln(out, "the API would keep using the previous CA until 'ha keys rotate --finish'")
	} else {
		fmt.Fprintf(out, "the API would use the newest CA; its clients fail unless their copy of %s has it\n", daemon.Root(rootDir).Authority())
	}
}

func printRotated(out io.Writer, done *client.Rotated, finished bool) {
	file, nodes := daemon.Root(rootDir).Authority(), strings.Join(done.Nodes, ", ")
	if finished {
		fmt.Fprintf(out, "the API uses the newest CA on %s\n", nodes)
	} else {
		fmt.Fprintf(out, "new keys are in use on %s; the nodes refuse the old ones\n", nodes)
	}
	for _, node := range done.Away {
		fmt.Fprintf(out, "%s fetches the keys when it returns\n", node)
	}
	switch {
	case finished:
		fmt.Fprintf(out, "copy %s to the API clients again, so that they stop trusting the previous CA\n", file)
		return
	case done.PreviousCA:
		fmt.Fprintf(out, "the API keeps using the previous CA, without a deadline; to complete the rotation:\n"+
			"  1. copy %s from a node to load balancers, Prometheus and other API clients\n"+
			"  2. run 'ha keys rotate --finish'\n", file)
	default:
		fmt.Fprintf(out, "load balancers, Prometheus and other API clients fail until they have a new copy of %s\n", file)
	}
	fmt.Fprintln(out, "if a host was stolen, change the passwords of fence devices and services as well: they were on its disk")
}
