package cli

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/view/health"
)

func newCluster() *cobra.Command {
	cmd := &cobra.Command{
		Use: "cluster", Short: "Stop or reboot the whole cluster gracefully, or put it in maintenance",
		Example: `  ha cluster stop
  ha cluster stop --help       what it does, and how the cluster starts again`,
	}
	cmd.AddCommand(newClusterStop(), newClusterStart(), newClusterReboot())
	cmd.AddCommand(withOnOff(maintenanceSwitch("cluster", "maintenance", true), maintenanceSwitch("cluster", "ready", false))...)
	return cmd
}

func newClusterStop() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "stop",
		Short: "Stop all services, and then the daemon of every node",
		Long: `Stop all services, and then the daemon of every node, for example before you power off all hosts.

To start the cluster again, boot a majority of the voters, or run 'systemctl start ha' on them. No
node is fenced. If the set of voters has ever changed, rebooted hosts also need a majority of all
members that have ever voted. With an active tie-breaker, one node that its record lists is enough.
(If you stop the daemons one by one instead, the cluster cannot start without the last one.)

No other change is accepted until everything has stopped. The command reports what it is waiting
for: a lost node, or a service that does not stop. Stop such a service manually, then run
'ha resource cleanup'. 'ha cluster start' cancels the shutdown.

The command is refused while a running service is unmanaged or in maintenance.`,
		Example: "  ha cluster stop", Args: cobra.NoArgs,
	}
	f := addOrderFlags(cmd)
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	wait := cmd.Flags().Duration("wait", 10*time.Minute, "how long to wait until everything has stopped; 0: do not wait")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		order := client.Order{Do: "cluster-stop"}
		if *f.dryRun {
			return f.show(order)
		}
		if !*yes {
			if err := confirm(cmd, "Stop all services, and the daemons of all nodes?"); err != nil {
				return err
			}
		}
		if _, err := give(cmd.Context(), order); err != nil {
			return fmt.Errorf("stop the cluster: %w", err)
		}
		var stopped *client.Status
		if *wait > 0 {
			var err error
			if stopped, err = awaitStop(cmd, *wait); err != nil {
				return fmt.Errorf("stop the cluster: %w", err)
			}
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]bool{"stopped": *wait > 0})
		}
		if *wait > 0 {
			fmt.Fprintf(cmd.OutOrStdout(), "all services have stopped, and the daemons are exiting; %s\n", health.RestartHint(stopped))
		} else {
			fmt.Fprintln(cmd.OutOrStdout(), "the cluster is stopping; see 'ha status'")
		}
		return nil
	}
	return cmd
}

func newClusterStart() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "start",
		Short: "Cancel 'ha cluster stop' while the daemons are still running",
		Long: `Cancel 'ha cluster stop' while the daemons are still running: services start again.

A cluster that has stopped starts by itself as soon as a majority of its voters is up:
boot the hosts, or run 'systemctl start ha' on them. If the set of voters has ever
changed, rebooted hosts also need a majority of all members that have ever voted. With an
active tie-breaker, one node that its record lists is enough.`,
		Example: "  ha cluster start", Args: cobra.NoArgs,
	}
	f := addOrderFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		order := client.Order{Do: "cluster-start"}
		if *f.dryRun {
			return f.show(order)
		}
		if _, err := give(cmd.Context(), order); err != nil {
			return fmt.Errorf("start the cluster: %w", err)
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]bool{"started": true})
		}
		fmt.Fprintln(cmd.OutOrStdout(), "the shutdown was cancelled")
		return nil
	}
	return cmd
}

// awaitStop waits until everything has stopped, and says now and then for what.
func awaitStop(cmd *cobra.Command, limit time.Duration) (last *client.Status, err error) {
	done, said, since := false, "", time.Now()
	err = waitStatus(cmd.Context(), limit, func(s *client.Status) bool {
		if s.Stop == nil {
			return true // somebody has taken it back
		}
		last, done = s, s.Stop.Done
		newReason := s.Stop.Waits != "" && s.Stop.Waits != said
		if newReason && time.Since(since) > 3*time.Second && !done {
			said = s.Stop.Waits
			fmt.Fprintln(cmd.ErrOrStderr(), "still waiting:", said)
		}
		return done
	})
	switch {
	case done:
		return last, nil
	case err == nil:
		return nil, fmt.Errorf("the shutdown was cancelled by another request; see 'ha events'")
	case said != "":
		return nil, fmt.Errorf("%w; still waiting: %s", err, said)
	}
	return nil, fmt.Errorf("%w; this node cannot tell whether everything has stopped: run 'ha status' on another node", err)
}
