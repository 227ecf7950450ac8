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

	"linuxha/internal/agent/container"
	"linuxha/internal/cli/upgrade"
	"linuxha/internal/cluster"
)

func newUpgrade() *cobra.Command {
	cmd := &cobra.Command{
		Use: "upgrade", Short: "Check and follow a rolling upgrade of ha",
		Example: `  ./ha upgrade check           the new binary, before it is installed
  ha upgrade wait              after it is installed on a node`,
	}
	cmd.AddCommand(newUpgradeCheck(), newUpgradeWait())
	return cmd
}

func newUpgradeCheck() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Check whether anything blocks an upgrade to this binary's version",
		Long: `Show each node's version, and anything that blocks an upgrade to this binary's version: no quorum; a
node that is lost, joining or leaving; a service that is starting, or that this version would stop,
restart or move; a fence device that this version would not use; or a DRBD resource or a container
that it would not fail over. A running node with a version before 0.7 blocks a rolling upgrade.

Run the new binary as root on any node; it need not be installed. Nothing is changed. The exit code
is 3 if the upgrade is blocked.`,
		Example: "  ./ha upgrade check", Args: cobra.NoArgs,
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		report, state, err := checkUpgrade(cmd.Context())
		if err != nil {
			return err
		}
		report.CheckImages(state, func(use cluster.AgentUse) ([]string, bool) {
			return container.ReadImageVolumes(cmd.Context(), use)
		})
		if err := printUpgrade(cmd.OutOrStdout(), report, *asJSON); err != nil || len(report.Obstacles) == 0 {
			return err
		}
		return &ExitError{Code: ExitTrouble}
	}
	return cmd
}

func newUpgradeWait() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "wait",
		Short:   "Wait until this node runs this binary's version, and the next can be upgraded",
		Example: "  apt install ./linux-ha_*.deb && ha upgrade wait", Args: cobra.NoArgs,
	}
	asJSON := addJSON(cmd)
	timeout := cmd.Flags().Duration("timeout", 2*time.Minute, "how long to wait")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		const quiet = 2 * time.Second // a daemon that starts anew is no news
		for begun, told := time.Now(), ""; ; time.Sleep(200 * time.Millisecond) {
			report, _, err := checkUpgrade(cmd.Context())
			if err == nil {
				err = upgradeAwaits(report)
			}
			switch waited := time.Since(begun); {
			case err == nil:
				return printUpgrade(cmd.OutOrStdout(), report, *asJSON)
			case waited >= *timeout:
				return fmt.Errorf("after %v: %w", *timeout, err)
			case waited > quiet && err.Error() != told:
				told = err.Error()
				fmt.Fprintln(cmd.ErrOrStderr(), "waiting:", told)
			}
		}
	}
	return cmd
}

func checkUpgrade(ctx context.Context) (*upgrade.Report, *cluster.State, error) {
	c := connect()
	state, err := c.State(ctx)
	if err != nil {
		return nil, nil, err
	}
	status, err := c.Status(ctx)
	if err != nil {
		return nil, nil, err
	}
	return upgrade.Check(Version, state, status), state, nil
}

// upgradeAwaits says why the turn of the node that was asked is not over.
func upgradeAwaits(r *upgrade.Report) error {
	for _, obstacle := range r.Obstacles {
		concernsConfiguration := obstacle.Code == upgrade.DRBDFencing || obstacle.Code == upgrade.ContainerData
		if !concernsConfiguration {
			return errors.New(obstacle.Text)
		}
	}
	if slices.Contains(r.Left(), r.Node) {
		return fmt.Errorf("%s does not run version %s; install it, run 'systemctl reload ha', and see 'journalctl -u ha'", r.Node, r.Version)
	}
	return nil
}

func printUpgrade(out io.Writer, r *upgrade.Report, asJSON bool) error {
	if asJSON {
		return printJSON(out, r)
	}
	st := styleOf(out)
	fmt.Fprintf(out, "upgrade to %s (format %d); the cluster uses format %d\n\n", r.Version, r.Format, r.FormatInUse)
	var t table
	t.add("NODE", "STATE", "VERSION", "FORMAT")
	for _, n := range r.Nodes {
		t.add(n.Name, n.State, n.Version, strconv.Itoa(n.Format))
	}
	t.print(out)
	fmt.Fprintln(out)
	for _, f := range r.Notes {
		fmt.Fprintf(out, "%s %s\n  %s\n", st.warn("note:"), f.Text, f.Hint)
	}
	for _, f := range r.Obstacles {
		fmt.Fprintf(out, "%s %s\n  %s\n", st.bad("blocker:"), f.Text, f.Hint)
	}
	switch left := r.Left(); {
	case len(left) == 0:
		fmt.Fprintln(out, st.good("every node runs "+r.Version))
	case len(r.Obstacles) == 0:
		fmt.Fprintf(out, "%s; still to upgrade, one at a time: %s\n", st.good("nothing blocks the upgrade"), strings.Join(left, ", "))
	}
	return nil
}
