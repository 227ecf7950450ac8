package cli

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/explain"
	"linuxha/internal/view/status"
)

func newExplain() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "explain RESOURCE",
		Short: "Explain where a service runs, and why",
		Long: `Explain where a service runs, why there, and what keeps it from each other node. RESOURCE is the
service or one of its parts. For a failed systemd unit, an admin also sees its last journal lines.

--scores adds the scheduler's constraints and scores for each instance. --json prints only those.`,
		Example: "  ha explain nginx\n  ha explain db --scores",
		Args:    cobra.ExactArgs(1),
	}
	asJSON := addJSON(cmd)
	withScores := cmd.Flags().Bool("scores", false, "also show the scheduler's scores")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, out, st := cmd.Context(), cmd.OutOrStdout(), styleOf(cmd.OutOrStdout())
		now, err := connect().Status(ctx)
		if err != nil {
			return err
		}
		r, err := findResource(now, args[0])
		if err != nil {
			return err
		}
		v, err := connect().Config(ctx)
		if err != nil {
			return err
		}
		p, err := connect().Plan(ctx, &v.Config)
		if err != nil {
			return fmt.Errorf("explain %s: %w", r.ID, err)
		}
		reasons := status.ReasonsOf(now, r, p.Plan)
		if !now.Quorate {
			for i := range reasons {
				reasons[i].Summary = fmt.Sprintf("%s has no quorum, so nothing is started; %s", now.Node, reasons[i].Summary)
			}
		}
		if *asJSON {
			return printJSON(out, reasons)
		}
		state, err := connect().State(ctx)
		if err != nil {
			return err
		}
		state = state.WithConfig(state.Config)
		printAccount(out, explain.Of(state, now, p.Plan, r))
		if recovery := recoveryText(explain.RecoveryOf(state, now)); recovery != "" && isDatabase(state, now, r) {
			fmt.Fprint(out, "\n"+recovery)
		}
		if *withScores {
			printReasons(out, st, reasons)
		}
		if n := cluster.NamedServiceOf(state, r.ID); n != nil && n.Name == r.ID {
			r = cmp.Or(status.Find(now.Resources, n.Main.ID), r) // the failures of all its members
		}
		checked := checkedFor(now, r)
		printChecks(out, st, checked)
		if troubles := append(checkProblems(now, checked), known(now, r)...); len(troubles) > 0 {
			fmt.Fprintln(out)
			printTroubles(out, st, troubles)
		}
		printJournals(ctx, out, st, now, r)
		return nil
	}
	return cmd
}

// isDatabase reports whether r belongs to a postgres block.
func isDatabase(state *cluster.State, s *client.Status, r *client.Resource) bool {
	return s.Database(cluster.ServiceName(state, r.ID)) != nil
}

func printAccount(out io.Writer, a client.Explanation) {
	fmt.Fprintln(out, strings.Join(a.Placement, "\n"))
	if len(a.OtherNodes) > 0 {
		fmt.Fprintf(out, "\n%s\n", strings.Join(a.OtherNodes, "\n"))
	}
}

func printReasons(out io.Writer, st style, reasons []cluster.Reason) {
	for _, reason := range reasons {
		if reason.Node == "" {
			fmt.Fprintf(out, "\n%s belongs nowhere: %s\n", st.bold(reason.Instance), strings.TrimPrefix(reason.Summary, "stopped: "))
		} else {
			fmt.Fprintf(out, "\n%s belongs on %s: %s\n", st.bold(reason.Instance), reason.Node, strings.TrimPrefix(reason.Summary, "on "+reason.Node+": "))
		}
		if reason.Promotion != "" {
			fmt.Fprintf(out, "  %s\n", reason.Promotion)
		}
		t := &table{} // what the columns say is all that a reason's own text says
		for _, f := range reason.Because {
			t.add("  "+cmp.Or(f.Node, "everywhere"), f.Score, f.Constraint)
		}
		t.print(out)
	}
}

// on says where something is, if it is anywhere.
func on(nodes string) string {
	if nodes == "" {
		return ""
	}
	return " on " + nodes
}
