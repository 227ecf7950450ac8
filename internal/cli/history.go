package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/daemon"
)

func newConfigHistory() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "history",
		Short: "List recent configuration revisions",
		Long: `List the last 50 configurations that were applied while this node was online, with the changes of
each. Overrides (standby, maintenance, bans) are not included. --json also shows the file in which
this node stores each one.`,
		Example: "  ha config history\n  ha config diff 348\n  ha config rollback 348",
		Args:    cobra.NoArgs,
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		kept, err := connect().History(cmd.Context())
		byFiles := err != nil
		if byFiles { // root needs no daemon for this
			if kept, _ = daemon.FormerConfigurations(daemon.Root(rootDir)); len(kept) == 0 {
				return err
			}
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: %v\nthese are the files on this host\n", err)
		}
		if *asJSON {
			return printJSON(cmd.OutOrStdout(), kept)
		}
		t := &table{}
		t.add("TIME", "REVISION", "CHANGED BY")
		for _, f := range kept {
			who, note, _ := cluster.DecodeConfigEvent(f.Change) // The files on this host have only this field.
			if who != "" && note != "" {
				who += ": "
			}
			who += note
			if byFiles {
				who += " (" + f.File + ")"
			}
			t.add(f.Time.Local().Format(time.DateTime), fmt.Sprint(f.Revision), who)
		}
		t.print(cmd.OutOrStdout())
		return nil
	}
	return cmd
}

// readRevision reads a configuration of the history; "" is the one before the last.
func readRevision(ctx context.Context, number string) (doc *config.Document, name string, err error) {
	revision, err := strconv.ParseUint(number, 10, 64)
	if number == "" {
		kept, err := connect().History(ctx)
		if err != nil {
			return nil, "", err
		}
		if len(kept) < 2 {
			return nil, "", errors.New("this node has no earlier configuration; a longer-standing member may have one")
		}
		revision = kept[len(kept)-2].Revision
	} else if err != nil {
		return nil, "", usage("%q is not a revision; 'ha config history' lists them", number)
	}
	f, err := connect().Former(ctx, revision)
	if r, ok := errors.AsType[*client.Refusal](err); ok && r.Kind == cluster.RefusedNotFound {
		err = usage("%w", err)
	}
	if err != nil {
		return nil, "", err
	}
	name = fmt.Sprint("revision ", revision)
	doc, err = readSources(name, []config.Source{{Name: f.File, Text: []byte(f.Text)}}, config.Inputs{})
	return doc, name, err
}

func newConfigRollback() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rollback [REVISION]",
		Short: "Roll back to an earlier configuration",
		Long: `Apply a revision from 'ha config history' again, with the same checks, plan and confirmation as
'ha apply'. The default is the previous revision, so a second rollback undoes the first. While a
change is unconfirmed, the default is the last confirmed revision. Overrides are kept.`,
		Example: "  ha config rollback\n  ha config rollback 348 --dry-run",
		Args:    cobra.MaximumNArgs(1),
	}
	o := addProposal(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		running, err := connect().Config(cmd.Context())
		if err != nil {
			return err
		}
		s, err := connect().Status(cmd.Context())
		if err != nil {
			return err
		}
		if s.Trial != nil && len(args) == 0 && *o.within == 0 {
			return o.abandon(s.Trial, running)
		}
		doc, name, err := readRevision(cmd.Context(), strings.Join(args, ""))
		if err != nil {
			return err
		}
		if o.note = "back to " + name; !*o.asJSON {
			fmt.Fprintln(cmd.OutOrStdout(), o.note)
		}
		return o.restore(name, doc, running)
	}
	return cmd
}

func newConfigDiff() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "diff [REVISION|FILE] [REVISION|FILE]",
		Short: "Show how two configurations differ",
		Long: `Compare two configurations block by block. Layout, comments and overrides are ignored, and secrets
are hidden. A number is a revision from 'ha config history'. Two files can be compared without a
cluster.`,
		Example: `  ha config diff                           the last change
  ha config diff 348                       from that revision to the running configuration
  ha config diff 348 412
  ha config diff --exit-code cluster.hcl   from the running configuration to a file`,
		Args: cobra.MaximumNArgs(2),
	}
	asJSON := addJSON(cmd)
	exitCode := cmd.Flags().Bool("exit-code", false, "exit with 3 if they differ")
	var vars variableFlags
	vars.add(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		sides, names, err := diffSides(cmd.Context(), args, vars)
		if err != nil {
			return err
		}
		out := cmd.OutOrStdout()
		sides[0], sides[1] = config.WithDigestsOf(sides[0], sides[1]), config.WithDigestsOf(sides[1], sides[0])
		changes := append([]config.Change{}, config.Diff(sides[0].WithoutSecrets(nil), sides[1].WithoutSecrets(sides[0]))...)
		switch {
		case *asJSON:
			err = printJSON(out, map[string]any{"from": names[0], "to": names[1], "changes": changes})
		case len(changes) == 0:
			fmt.Fprintf(out, "%s and %s are equivalent\n", names[0], names[1])
		default:
			fmt.Fprintf(out, "from %s to %s\n", names[0], names[1])
			printChanges(out, styleOf(out), changes, true)
		}
		if err == nil && *exitCode && len(changes) > 0 {
			err = &ExitError{Code: ExitTrouble}
		}
		return err
	}
	return cmd
}

// diffSides reads the older and the newer configuration that the arguments of diff mean.
func diffSides(ctx context.Context, args []string, vars variableFlags) (sides []*cluster.Config, names []string, err error) {
	if len(args) == 0 {
		args = []string{""}
	}
	runningAt := 0
	for _, name := range args {
		var doc *config.Document
		if strings.Trim(name, "0123456789") == "" {
			doc, name, err = readRevision(ctx, name)
			runningAt = 1
		} else {
			doc, err = readConfig(name, vars)
		}
		if err != nil {
			return nil, nil, err
		}
		sides, names = append(sides, config.WithoutAgentRecords(doc.Config)), append(names, name)
	}
	if len(sides) == 2 {
		return sides, names, nil
	}
	v, err := wholeConfig(ctx)
	if err != nil {
		return nil, nil, err
	}
	running := config.OfFiles(&v.Config)
	config.KeepClusterBlock(running, sides[0])
	return slices.Insert(sides, runningAt, running), slices.Insert(names, runningAt, "the running configuration"), nil
}
