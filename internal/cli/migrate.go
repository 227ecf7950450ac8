package cli

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"linuxha/internal/compat/migrate"
	"linuxha/internal/compat/migrate/steps"
)

func newMigrate() *cobra.Command {
	cmd := &cobra.Command{
		Use: "migrate", Short: "Take over running services from Pacemaker, or hand them back",
		Long: `Replace Pacemaker without restarting its services. First form an empty ha cluster on the same hosts,
with the same node names. Run these commands as root on one of them.`,
	}
	cmd.AddCommand(newMigrateCheck(), migrateTo(steps.Migrated, &cobra.Command{
		Use: "start", Short: "Take over the running services from Pacemaker", Example: "  ha migrate start",
		Long: `Run 'ha migrate check', put Pacemaker in maintenance, import its configuration, and probe the
services. If ha finds them where Pacemaker has them and would change nothing, stop and mask Pacemaker
and Corosync, and manage the services. Otherwise Pacemaker resumes. Nothing fails over in between.
After an interruption, run this command again or run 'ha migrate back', on any node.`,
	}), migrateTo(steps.Returned, &cobra.Command{
		Use: "back", Short: "Hand the running services back to Pacemaker", Example: "  ha migrate back",
		Long: `Put ha in maintenance, start Pacemaker in maintenance, and give it the current node attributes,
agents' records and tickets. If it finds the services where ha has them and would change nothing, end
its maintenance, and disable ha. Otherwise ha resumes. Pacemaker has its configuration from before
'ha migrate start', so the command refuses if that of ha has changed since.`,
	}))
	return cmd
}

func newMigrateCheck() *cobra.Command {
	cmd := &cobra.Command{
		Use: "check", Short: "Compare ha with the running Pacemaker, and change nothing", Example: "  ha migrate check", Args: cobra.NoArgs,
		Long: `Import the live CIB and corosync.conf, and have every node check the result. Compare each host's links,
start at boot, variables for agents, systemd drop-ins and fence devices. Compare both schedulers'
decisions: now, with each node lost, with each resource failed, and in Pacemaker's recent transitions.
The exit code is 3 if 'ha migrate start' would refuse.`,
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		m, err := migrate.Open(cmd.Context(), connect())
		switch {
		case err != nil:
			return err
		case m.Phase().Unfinished():
			return errors.New(unfinishedMigration)
		case m.Phase() == steps.Migrated:
			return migrate.ErrMigrated
		}
		r, err := m.Check(cmd.Context())
		if err != nil {
			return err
		}
		ready := len(r.Refusals(false)) == 0
		if *asJSON {
			err = printJSON(cmd.OutOrStdout(), r)
		} else if printMigrateReport(cmd.OutOrStdout(), r); ready {
			fmt.Fprintln(cmd.OutOrStdout(), "no differences found; 'ha migrate start' takes over")
		}
		if err == nil && !ready {
			err = &ExitError{Code: ExitTrouble}
		}
		return err
	}
	return cmd
}

const unfinishedMigration = "the migration is unfinished, so services may not fail over: run 'ha migrate start' or 'ha migrate back'"

// migrateTo completes the command that goes to a goal.
func migrateTo(goal steps.Phase, cmd *cobra.Command) *cobra.Command {
	from, to, next := "Pacemaker", "ha", "Run 'ha ready', and save the configuration with 'ha config show'. 'ha migrate back' returns to Pacemaker."
	if goal == steps.Returned {
		from, to, next = to, from, "To migrate again, first run 'systemctl start ha' on every node."
	}
	var o migrate.Options
	cmd.Args = cobra.NoArgs
	asJSON := addJSON(cmd)
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	cmd.Flags().BoolVar(&o.AcceptDifferences, "accept-differences", false, "continue despite the listed differences between the two managers")
	cmd.Flags().BoolVar(&o.Force, "force", false, "continue even if the probes differ, or "+to+" would start, stop or move a service")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		out := cmd.OutOrStdout()
		if *asJSON {
			out = cmd.ErrOrStderr()
		}
		o.Say = func(line string) { fmt.Fprintln(out, "-", oneLine(line)) }
		m, err := migrate.Open(cmd.Context(), connect())
		if err != nil {
			return err
		}
		r, err := m.CheckTowards(cmd.Context(), goal)
		if err != nil {
			return err
		}
		if printMigrateReport(out, r); len(r.Refusals(o.AcceptDifferences)) > 0 {
			return errors.New("nothing was changed")
		}
		if !*yes {
			if err := confirm(cmd, "Hand the services to "+to+"? Nothing fails over until that is done."); err != nil {
				return err
			}
		}
		switch err := m.Run(cmd.Context(), goal, o); {
		case errors.Is(err, steps.ErrUndone):
			return fmt.Errorf("%w: %s manages the services again", err, from)
		case err != nil && m.Phase().Unfinished():
			return fmt.Errorf("%w\n%s", err, unfinishedMigration)
		case err != nil:
			return err
		case *asJSON:
			return printJSON(cmd.OutOrStdout(), map[string]string{"manager": to})
		}
		fmt.Fprintf(out, "%s manages the services.\n%s\n", to, next)
		return nil
	}
	return cmd
}

func printMigrateReport(out io.Writer, r *migrate.Report) {
	list := func(title string, lines []string) {
		if len(lines) > 0 {
			fmt.Fprintln(out, title)
		}
		for _, line := range lines {
			fmt.Fprintln(out, " ", oneLine(line))
		}
	}
	list(`not possible while the services run (follow "Migrating with downtime" in docs/start/pacemaker.md):`, r.Unsupported)
	list("fix first:", r.Obstacles)
	list("differences (fix them, or use --accept-differences):", r.Differences)
	list("notes:", r.Notes)
	if r.Compared > 0 {
		fmt.Fprintf(out, "compared with Pacemaker: the links, units, variables and fence devices, and the decisions in %d of %d situations and %d past transitions\n", r.Compared, r.Compared+r.NotCompared, r.Past)
		fmt.Fprintln(out, "not compared: firewall rules, scripts on the other hosts, and cron jobs or monitoring that call Pacemaker's tools")
	}
}
