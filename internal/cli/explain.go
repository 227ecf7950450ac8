package cli

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/status"
)

func newExplain() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "explain RESOURCE",
		Short:   "Explain the placement of a resource",
		Long:    "Show where the scheduler places a resource now, and which constraints and scores decide it.\nFor a failed systemd unit, an admin also sees its last journal lines (not with --json).",
		Example: "  ha explain site",
		Args:    cobra.ExactArgs(1),
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		now, err := connect().Status(cmd.Context())
		if err != nil {
			return err
		}
		r, err := findResource(now, args[0])
		if err != nil {
			return err
		}
		v, err := connect().Config(cmd.Context())
		if err != nil {
			return err
		}
		p, err := connect().Plan(cmd.Context(), &v.Config)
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
			return printJSON(cmd.OutOrStdout(), reasons)
		}
		printReasons(cmd.OutOrStdout(), styleOf(cmd.OutOrStdout()), now, r, reasons)
		checked := checkedFor(now, r)
		printChecks(cmd.OutOrStdout(), styleOf(cmd.OutOrStdout()), checked)
		printTroubles(cmd.OutOrStdout(), styleOf(cmd.OutOrStdout()), append(checkProblems(now, checked), known(now, r)...))
		printJournals(cmd.Context(), cmd.OutOrStdout(), styleOf(cmd.OutOrStdout()), now, r)
		return nil
	}
	return cmd
}

func printReasons(out io.Writer, st style, now *client.Status, r *client.Resource, reasons []cluster.Reason) {
	where := strings.Join(runsOn(r), ", ")
	switch r.State {
	case "failed":
		fmt.Fprintf(out, "%s has failed%s\n", st.bold(r.ID), on(where))
	case "unknown":
		fmt.Fprintf(out, "it is unknown whether %s runs on %s\n", st.bold(r.ID), cmp.Or(where, "another node"))
	default:
		fmt.Fprintf(out, "%s is %s%s\n", st.bold(r.ID), stateAndNodes(r), outageNote(now, r))
	}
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
