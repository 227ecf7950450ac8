package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"linuxha/client"
)

func newFiles() *cobra.Command {
	cmd := &cobra.Command{Use: "files", Short: "Compare and copy configuration files and certificates between nodes"}
	cmd.AddCommand(newFilesDiff(), withFilesChange(client.FilesPush, &cobra.Command{
		Use:   "push NAME",
		Short: "Copy this node's files to the others, and reload the service",
		Long: `Validate the files of a files block on this node, list what would change on the others, and ask. Then, on
one node at a time, spares first: install, validate, reload and check. After a failure or an interruption,
every receiver restores its files. A node that is down catches up when it returns.`,
		Example: "  ha files push nginx\n  ha files push nginx --dry-run",
	}), withFilesChange(client.FilesRollback, &cobra.Command{
		Use:   "rollback NAME",
		Short: "Undo this node's edits, or else the last push",
		Long: `On a node with edits that were not pushed, return that node to the version on which all nodes last
agreed. This needs --force.

Otherwise undo the last push on all nodes, in the same steps as a push. Only the files that it changed
are restored, and a second rollback undoes the first. Replaced files are saved in both cases.`,
		Example: "  ha files rollback nginx",
	}))
	return cmd
}

func newFilesDiff() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "diff [NAME]",
		Short: "Show how the other nodes' files differ from those here",
		Long: `Show what a push from this node would change, for one files block or for all. Changed lines are shown for
small text files that every user may read, and never for private keys or env files.
It exits with 3 if files differ, or a node could not be compared.`,
		Example: "  ha files diff\n  ha files diff nginx",
		Args:    cobra.MaximumNArgs(1), ValidArgsFunction: completeFileSets,
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, names []string) (err error) {
		if len(names) == 0 {
			if names, err = fileSetNames(cmd.Context()); len(names) == 0 {
				return cmp.Or(err, errors.New("the configuration has no files block; add one with 'ha config edit'"))
			}
		}
		var plans []*client.FilesPlan
		var differ error
		for _, name := range names {
			plan, err := filesPlan(cmd.Context(), client.FilesRequest{Action: client.FilesDiff, Set: name})
			if err != nil {
				return err
			}
			if slices.ContainsFunc(plan.Nodes, func(n client.NodeFiles) bool { return n.Skipped != "" || len(n.Changes) > 0 }) {
				differ = &ExitError{Code: ExitTrouble}
			}
			if plans = append(plans, plan); !*asJSON {
				printFilesPlan(cmd.OutOrStdout(), client.FilesDiff, plan)
			}
		}
		if *asJSON {
			err = printJSON(cmd.OutOrStdout(), plans)
		}
		return cmp.Or(err, differ)
	}
	return cmd
}

func fileSetNames(ctx context.Context) (names []string, err error) {
	running, err := wholeConfig(ctx)
	if err != nil {
		return nil, err
	}
	for _, set := range running.Config.Files {
		names = append(names, set.ID)
	}
	return names, nil
}

func completeFileSets(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
	names, _ := fileSetNames(cmd.Context()) // without a daemon there is nothing to offer
	return names, cobra.ShellCompDirectiveNoFileComp
}

func filesPlan(ctx context.Context, r client.FilesRequest) (plan *client.FilesPlan, err error) {
	err = connect().Files(ctx, r, func(u *client.FilesUpdate) error {
		plan = cmp.Or(u.Plan, plan)
		return nil
	})
	return plan, err
}

// compareDirectory is a diff for 'ha protect', before there is a files block.
func (o *proposal) compareDirectory(dir string) (*client.FilesPlan, error) {
	return o.comparePaths([]string{dir})
}

func (o *proposal) comparePaths(paths []string) (*client.FilesPlan, error) {
	return filesPlan(o.cmd.Context(), client.FilesRequest{Action: client.FilesDiff, Paths: paths})
}

func withFilesChange(action client.FilesAction, cmd *cobra.Command) *cobra.Command {
	cmd.Args, cmd.ValidArgsFunction = cobra.ExactArgs(1), completeFileSets
	asJSON := addJSON(cmd)
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask")
	dryRun := cmd.Flags().Bool("dry-run", false, "only list the changes")
	force := cmd.Flags().Bool("force", false, "save and overwrite files that were edited on a node, and ignore maintenance")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r := client.FilesRequest{Action: action, Set: args[0], Force: *force, DryRun: *dryRun || !*yes}
		plan, err := changeFiles(cmd, r, *asJSON)
		if err != nil || *dryRun || *yes || plan.Version == 0 && !plan.UndoesEdits {
			return err
		}
		if err := confirm(cmd, "install this?"); err != nil {
			return err
		}
		r.DryRun, r.Expect = false, plan.Digest
		_, err = changeFiles(cmd, r, *asJSON)
		return err
	}
	return cmd
}

// changeFiles prints the progress of a request.
func changeFiles(cmd *cobra.Command, r client.FilesRequest, asJSON bool) (plan *client.FilesPlan, err error) {
	out := cmd.OutOrStdout()
	err = connect().Files(cmd.Context(), r, func(u *client.FilesUpdate) error {
		switch plan = cmp.Or(u.Plan, plan); {
		case asJSON:
			return json.NewEncoder(out).Encode(u)
		case u.Plan != nil && r.Expect == "":
			printFilesPlan(out, r.Action, plan)
		case u.Step != "":
			fmt.Fprintf(out, "%s: %s\n", u.Node, withoutControls(u.Step))
		case u.Done && plan.UndoesEdits && r.DryRun:
		case u.Done && plan.UndoesEdits:
			fmt.Fprintf(out, "The edits on %s are undone.\n", plan.From)
		case u.Done && plan.Version == 0:
			fmt.Fprintln(out, "Nothing has changed since the last push.")
		case u.Done && !r.DryRun:
			fmt.Fprintf(out, "Version %d is installed.\n", plan.Version)
		}
		u.Error = withoutControls(u.Error) // validate may quote a file
		return nil
	})
	return plan, err
}

func printFilesPlan(out io.Writer, action client.FilesAction, plan *client.FilesPlan) {
	s, source := styleOf(out), plan.From
	if plan.UndoesEdits {
		source = "agreed version"
	} else if action == client.FilesRollback {
		source = "previous version"
	}
	if len(plan.Nodes) == 0 {
		fmt.Fprintf(out, "%s: no other node keeps these files\n", plan.Set)
	}
	for _, n := range plan.Nodes {
		summary := fmt.Sprint(len(n.Changes)+n.Omitted, " changes")
		switch {
		case n.Skipped != "" && action != client.FilesDiff:
			summary = s.warn(n.Skipped + "; it catches up when it returns")
		case n.Skipped != "":
			summary = s.warn(n.Skipped)
		case len(n.Changes) == 0:
			summary = "identical"
		case len(n.Changes) == 1:
			summary = "1 change"
		}
		fmt.Fprintf(out, "%s, %s -> %s: %s\n", s.bold(plan.Set), source, n.Node, summary)
		for _, c := range n.Changes {
			line := fmt.Sprintf("  %-7s  %s", c.Action, c.Path)
			if c.Detail != "" {
				line += " (" + c.Detail + ")"
			}
			if c.Edited {
				line += s.warn(" (edited on " + n.Node + ")")
			}
			fmt.Fprintln(out, line)
			for _, changed := range lineDiff(c.Old, c.New) {
				fmt.Fprintln(out, "    "+withoutControls(changed))
			}
		}
		if n.Omitted > 0 {
			fmt.Fprintf(out, "  and %d more\n", n.Omitted)
		}
		for _, text := range n.Warnings {
			fmt.Fprintln(out, s.warn("  warning: "+text))
		}
	}
	if len(plan.Excluded) > 0 {
		fmt.Fprintln(out, "Excluded, and neither compared nor copied: "+withoutControls(strings.Join(plan.Excluded, ", ")))
	}
	if plan.Warning != "" {
		fmt.Fprintln(out, s.warn("warning: "+plan.Warning))
	}
}

func withoutControls(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsGraphic(r) || r == '\t' || r == '\n' {
			return r
		}
		return unicode.ReplacementChar
	}, text)
}
