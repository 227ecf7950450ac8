package cli

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/daemon"
	"linuxha/internal/driver/register/diskinit"
)

func newTiebreaker() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "tiebreaker",
		Short:   "Prepare and test the tie-breaker of a two-node cluster",
		Example: "  ha tiebreaker init /dev/disk/by-id/wwn-0x6001\n  ha tiebreaker test",
	}
	cmd.AddCommand(newTiebreakerInit(), newTiebreakerTest())
	return cmd
}

func newTiebreakerInit() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "init DISK [DISK DISK]",
		Short: "Initialise one or three shared disks as a tie-breaker",
		Long: `Initialise one or three shared disks of at least 1 MiB. Run it once, on one node, before you add
the tiebreaker block. Disks that are initialised already are left unchanged.

A disk must be blank (all zeros) or hold only sbd's data; no flag overrides this. Of a large disk,
the first and last 128 MiB are checked. sbd's data is overwritten only if every member reports
that sbd does not run, and every host with an sbd slot is a member.

To replace or repair a disk, or to reuse the disks of a former cluster:

    1. Apply the configuration without its tiebreaker block (--allow-removal).
    2. Run this command with --reset and all disks of the new set.
    3. Add the block again.

--reset is refused while the disks are this cluster's active tie-breaker, or any cluster writes to them.`,
		Example: "  ha tiebreaker init /dev/disk/by-id/wwn-0x6001\n  ha tiebreaker init --reset /dev/mapper/vote1 /dev/mapper/vote2 /dev/mapper/vote3",
		Args:    cobra.MinimumNArgs(1),
	}
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	reset := cmd.Flags().Bool("reset", false, "also overwrite the disks of a tie-breaker that is not in use")
	asJSON := cmd.Flags().Bool("json", false, "print JSON")
	cmd.RunE = func(cmd *cobra.Command, paths []string) error {
		if len(paths) != 1 && len(paths) != 3 {
			return usage("a tie-breaker needs one disk or three, not %d", len(paths))
		}
		request := diskinit.Request{
			Paths: paths, Reset: *reset, Watch: diskinit.WatchTime,
			Progress: func(text string) { fmt.Fprintln(cmd.ErrOrStderr(), text) },
			Confirm: func(disks []diskinit.Disk) error {
				if *yes {
					return nil
				}
				return confirm(cmd, describeDisks(disks)+"Initialise as a tie-breaker? This overwrites the content.")
			},
		}
		if _, err := daemon.ReadSettings(daemon.Root(rootDir)); !errors.Is(err, daemon.ErrNoCluster) {
			request.Cluster = connect()
		}
		result, err := diskinit.Run(cmd.Context(), request)
		switch {
		case err != nil:
			return err
		case *asJSON:
			return printJSON(cmd.OutOrStdout(), result)
		case result.Changed:
			fmt.Fprintf(cmd.OutOrStdout(), "initialised %s\nadd this block to the configuration, with paths that are the same on both nodes:\n\n"+
				"tiebreaker {\n  disks = [\"%s\"]\n}\n", strings.Join(paths, ", "), strings.Join(paths, `", "`))
		default:
			fmt.Fprintf(cmd.OutOrStdout(), "already initialised: %s\n", strings.Join(paths, ", "))
		}
		return nil
	}
	return cmd
}

func describeDisks(disks []diskinit.Disk) string {
	var b strings.Builder
	for _, d := range disks {
		fmt.Fprintf(&b, "%s: %d MiB, content: %s\n", d.Path, d.Size>>20, d.Content)
	}
	return b.String()
}

func newTiebreakerTest() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "test",
		Short: "Test the configured store from every node",
		Long: `Have every node read the store and test its writes on a scratch record. The tie-breaker's own
record is not changed. The exit code is 3 if a node cannot use the store, cannot be asked, or
finds a failed disk. 'ha plan' and 'ha apply' run the same test for a new or changed block.`,
		Example: "  ha tiebreaker test",
		Args:    cobra.NoArgs,
	}
	asJSON := cmd.Flags().Bool("json", false, "print JSON")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		tests, err := connect().TestTiebreaker(cmd.Context())
		if err != nil {
			return err
		}
		var problem error
		for _, t := range tests {
			if t.Error != "" || t.Degraded != "" {
				problem = &ExitError{Code: ExitTrouble}
			}
			if !*asJSON {
				fmt.Fprintf(cmd.OutOrStdout(), "%s: %s\n", t.Node, describeTest(t))
			}
		}
		if *asJSON {
			if err := printJSON(cmd.OutOrStdout(), tests); err != nil {
				return err
			}
		}
		return problem
	}
	return cmd
}

func describeTest(t client.TiebreakerTest) string {
	switch {
	case !t.Tested:
		return "not tested: " + t.Error
	case t.Error != "":
		return "failed: " + t.Error
	case t.Degraded != "":
		return "degraded: " + t.Degraded
	}
	return fmt.Sprintf("ok (%d ms)", max(1, t.Latency/time.Millisecond))
}
