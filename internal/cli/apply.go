package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/ops"
)

func newPlan() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "plan FILE",
		Short: "Preview a configuration change and its effects",
		Long: `Show how a configuration differs from the running one, and what the cluster would do if it were
applied. Nothing is changed. The exit code is 0, even if there are differences.`,
		Example: "  ha plan cluster.hcl",
		Args:    cobra.ExactArgs(1),
	}
	asJSON := addJSON(cmd)
	var vars variableFlags
	vars.add(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		doc, running, err := readBeside(cmd.Context(), args[0], vars)
		if err != nil {
			return err
		}
		p, err := planDocument(cmd.Context(), args[0], doc, running)
		if err != nil {
			return err
		}
		if *asJSON {
			return printJSON(cmd.OutOrStdout(), p)
		}
		printPlan(cmd.OutOrStdout(), styleOf(cmd.OutOrStdout()), p.Plan)
		printOverrides(cmd.OutOrStdout(), "are kept", p.Kept)
		printRecords(cmd.OutOrStdout(), p.Records)
		printWarnings(cmd.ErrOrStderr(), p.Warnings)
		if len(p.Removes) > 0 {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s; 'ha apply' refuses that without --allow-removal\n", removes(args[0], p))
		}
		if len(p.Config) > 0 {
			fmt.Fprintf(cmd.OutOrStdout(), "\ncompared with revision %d: 'ha apply --base %d %s' fails if the configuration has changed since\n", p.Base, p.Base, args[0])
		}
		return nil
	}
	return cmd
}

func newApply() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "apply FILE",
		Short: "Apply a configuration to the cluster",
		Long: `Show the plan, ask for confirmation, and apply the configuration. It replaces the whole running
configuration; a file without a cluster block keeps the running one. Overrides (standby,
maintenance, stopped or moved resources) are kept unless the file sets the same values. Agents'
records of which replica is current are always kept (promotion scores, other permanent node
attributes, DRBD's fence constraint); a file supplies them only for a new resource.

Removing the last fence device, all services, or a third of them (at least three) requires
--allow-removal. A change that takes down a service which it neither stops nor removes requires
--force, also with --yes.

With --confirm-within, the cluster rolls the change back unless you run 'ha config confirm' in time,
even if this terminal, this host or the leader fails. The rollback needs quorum. Further changes
until then also require the flag: they set a new deadline, and are confirmed or rolled back together
with the first.`,
		Example: "  ha apply cluster.hcl\n  ha apply --yes site.d/\n  ha apply --confirm-within 5m cluster.hcl\n  ha apply --yes --base 348 cluster.hcl     only if the running revision is still 348",
		Args:    cobra.ExactArgs(1),
	}
	o := addProposal(cmd)
	var vars variableFlags
	vars.add(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		doc, running, err := readBeside(cmd.Context(), args[0], vars)
		if err != nil {
			return err
		}
		return o.apply(args[0], doc, running)
	}
	return cmd
}

// filePlan is what a file would change, and what one should be warned of in it.
type filePlan struct {
	*client.Plan
	Kept     []config.Kept        `json:"kept,omitempty"` // set by hand, and left alone
	Records  []config.AgentRecord `json:"agent_records,omitempty"`
	Warnings []*config.Error      `json:"warnings,omitempty"`
	Applied  bool                 `json:"applied"`
	Trial    *cluster.Trial       `json:"trial,omitempty"` // the running configuration is yet to be confirmed

	TiebreakerPending bool `json:"tiebreaker_pending,omitempty"` // a new one was applied, and is not ready
}

// removes says what a file takes away that one has to allow.
func removes(path string, p *filePlan) string {
	return path + " removes " + strings.Join(p.Removes, " and ")
}

// readBeside reads a file, and the running configuration that it is to replace.
func readBeside(ctx context.Context, path string, vars variableFlags) (*config.Document, *client.ConfigView, error) {
	doc, err := readConfig(path, vars) // the daemon checks the rest, and knows what runs already
	if err != nil {
		return nil, nil, err
	}
	running, err := connect().Config(ctx)
	return doc, running, err
}

// planDocument adds to a configuration what stays of the running one, and asks the daemon what
// it would change.
func planDocument(ctx context.Context, path string, doc *config.Document, running *client.ConfigView) (*filePlan, error) {
	cfg := doc.Config
	records, kept, no := ops.Merge(path, &running.Config, cfg, running.RemovedDRBDFences)
	if no != nil {
		return nil, usage("%w", no)
	}
	status, err := connect().Status(ctx)
	if err != nil {
		return nil, err
	}
	for _, m := range status.Moved {
		if cfg.FindResource(m.Resource) != nil {
			kept = append(kept, config.Kept{Kind: "resource", Name: m.Resource, Set: config.Moved, Value: m.Node})
		}
	}
	p, err := connect().Plan(ctx, cfg)
	if bad, ok := errors.AsType[*client.Invalid](err); ok {
		return nil, refusedPlan(path, doc, bad.Problems)
	}
	if err != nil {
		return nil, fmt.Errorf("plan %s: %w", path, err)
	}
	*cfg = *cfg.WithImages(p.Images) // a tag may move again before this is applied
	p.Base = running.Revision        // what was changed since is not in cfg
	out := &filePlan{Plan: p, Kept: kept, Records: records, Warnings: doc.Warnings, Trial: status.Trial}
	for _, r := range p.Remarks {
		out.Warnings = append(out.Warnings, doc.Locate(r))
	}
	p.Remarks = nil // they are among the warnings, with their places
	return out, nil
}

// refusedPlan lists the errors in a file, and then the warnings that came with them.
func refusedPlan(path string, doc *config.Document, problems []config.Problem) error {
	var wrong []config.Problem
	var warnings strings.Builder
	for _, p := range problems {
		if p.Remark {
			printWarnings(&warnings, []*config.Error{doc.Locate(p)})
		} else {
			wrong = append(wrong, p)
		}
	}
	err := unusable(path, located(doc, wrong))
	if warnings.Len() == 0 {
		return err
	}
	return &ExitError{Code: ExitUsage, Err: fmt.Errorf("%w\n%s", err, strings.TrimSpace(warnings.String()))}
}

// located puts problems to their places in a file.
func located(doc *config.Document, problems []config.Problem) error {
	errs := make([]error, len(problems))
	for i, p := range problems {
		errs[i] = doc.Locate(p)
	}
	return errors.Join(errs...)
}

func printPlan(out io.Writer, st style, p *client.Plan) {
	if len(p.Config) == 0 {
		fmt.Fprintln(out, "no configuration changes")
	}
	printChanges(out, st, p.Config, false)
	fences := printFences(out, st, p)
	if len(p.Moves) == 0 && len(p.Config) > 0 && !fences {
		fmt.Fprintln(out, "no service is affected")
	}
	if len(p.Moves) > 0 {
		printPlanMoves(out, st, p.Moves)
	}
	if len(p.Down) > 0 {
		fmt.Fprintf(out, "\n%s\n", st.bad("this causes an outage: "+ops.DescribeOutages(p.Down, p.WhyDown)))
	}
}

func printPlanMoves(out io.Writer, st style, moves []client.PlanMove) {
	fmt.Fprintln(out, "\nthis will")
	t := &table{}
	for _, m := range moves {
		where := ""
		switch {
		case m.What == "move":
			where = strings.Join(m.From, ",") + " -> " + m.To
		case m.What == "stop":
			where = "on " + strings.Join(m.From, ",")
		case m.To != "":
			where = "on " + m.To
		}
		t.add("  "+st.bold(m.What), m.Instance, where, st.faint(strings.TrimPrefix(m.Reason, "on "+m.To+": ")))
	}
	t.print(out)
}

// printChanges lists the blocks that differ, with the lines of those that have changed, or
// with whole those of all.
func printChanges(out io.Writer, st style, changes []config.Change, whole bool) {
	signs := map[string]string{"added": st.good("+"), "removed": st.bad("-"), "changed": st.warn("~")}
	for _, c := range changes {
		if c.What == "reordered" {
			fmt.Fprintf(out, "%s the order of blocks\n", st.warn("~"))
			continue
		}
		fmt.Fprintf(out, "%s %s %s\n", signs[c.What], c.Kind, c.Name)
		addsNode := c.What == "added" && c.Kind == "node" // it may set standby or maintenance
		if c.What != "changed" && !whole && !addsNode {
			continue
		}
		for _, l := range lineDiff(c.Old, c.New) {
			paint := st.good
			if l[0] == '-' {
				paint = st.bad
			}
			fmt.Fprintf(out, "    %s\n", paint(l))
		}
	}
}

// printFences says which hosts are cut off, before anything else that a plan does, and tells
// whether there are any.
func printFences(out io.Writer, st style, p *client.Plan) bool {
	any := false
	for _, a := range p.Actions {
		if a.Kind != string(cluster.ActionFence) || a.Detail == "on" {
			continue
		}
		how := "power-cycle it"
		if a.Detail != "reboot" {
			how = "power it off"
		}
		why := ""
		if a.Reason != "" {
			why = ": " + a.Reason
		}
		fmt.Fprintf(out, "\n%s\n", st.bad(fmt.Sprintf("this will fence %s (%s)%s", a.Node, how, why)))
		any = true
	}
	return any
}

// printOverrides lists overrides, and how to end each.
func printOverrides(out io.Writer, fate string, kept []config.Kept) {
	if len(kept) == 0 {
		return
	}
	fmt.Fprintln(out, "\noverrides that", fate)
	t := &table{}
	for _, k := range kept {
		what, ends := "in "+k.Set, ""
		switch k.Set {
		case config.Standby:
			ends = "ha node online " + k.Name
		case config.Maintenance:
			ends = "ha " + k.Kind + " ready " + k.Name
		case config.MaintenanceMode:
			what, ends = "in maintenance", "ha cluster ready"
		case config.TargetRole:
			what, ends = strings.ToLower(k.Value), "ha resource start "+k.Name
		case config.Managed:
			what, ends = "unmanaged", "ha resource manage "+k.Name
		case config.Moved:
			what, ends = "on "+k.Value, "ha resource clear "+k.Name
		default:
			what, ends = k.Set+" = "+k.Value, "crm_attribute --delete --name "+k.Set
			switch k.Kind {
			case "node":
				ends += " --node " + k.Name
			case "resource":
				ends = "crm_resource --meta --delete-parameter " + k.Set + " --resource " + k.Name
			case "location":
				ends = fmt.Sprintf(`cibadmin --delete --xpath //rsc_location[@id="%s"]`, k.Name)
				if node, banned := strings.CutPrefix(k.Name, cluster.Hold{Resource: k.Value}.Constraint()); banned {
					k.Name, what, ends = k.Value, "banned from "+node, "ha resource clear "+k.Value+" "+node
				}
			}
		}
		t.add("  "+k.Name, what, "'"+ends+"' ends it")
	}
	t.print(out)
}

// printRecords lists what a change does with the records of agents.
func printRecords(out io.Writer, records []config.AgentRecord) {
	if len(records) > 0 {
		fmt.Fprintln(out, "\nrecorded by agents")
	}
	for _, r := range records {
		fmt.Fprintf(out, "  %s\n", r.Problem())
	}
}

// lineDiff lists the lines that only one of two texts has, in order. How they are
// aligned does not count.
func lineDiff(old, new string) []string {
	unaligned := func(line string) string {
		name, value, _ := strings.Cut(line, "=")
		return strings.TrimRight(name, " ") + "=" + value
	}
	isBreak := func(r rune) bool { return r == '\n' }
	a, b := strings.FieldsFunc(old, isBreak), strings.FieldsFunc(new, isBreak)
	// Lines are matched in sequence, because all closing braces look alike.
	common := make([][]int32, len(a)+1) // how many lines a[i:] and b[j:] share
	for i := len(a); i >= 0; i-- {
		common[i] = make([]int32, len(b)+1)
		for j := len(b) - 1; j >= 0 && i < len(a); j-- {
			common[i][j] = max(common[i+1][j], common[i][j+1])
			if unaligned(a[i]) == unaligned(b[j]) {
				common[i][j] = common[i+1][j+1] + 1
			}
		}
	}
	var out, added []string
	for i, j := 0, 0; i < len(a) || j < len(b); {
		switch {
		case i < len(a) && j < len(b) && unaligned(a[i]) == unaligned(b[j]):
			i, j = i+1, j+1
		case i < len(a) && common[i+1][j] == common[i][j]:
			out, i = append(out, "-"+a[i]), i+1
		default:
			added, j = append(added, "+"+b[j]), j+1
		}
	}
	return append(out, added...)
}

func onTerminal() bool { return term.IsTerminal(int(os.Stdin.Fd())) }

// confirm asks a person; without a terminal it says how to go on.
func confirm(cmd *cobra.Command, question string) error {
	if !onTerminal() {
		return usage("cannot ask for confirmation without a terminal; nothing was changed; use --yes")
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "%s [y/N] ", question)
	line, err := bufio.NewReader(os.Stdin).ReadString('\n')
	if err != nil && err != io.EOF {
		return err
	}
	if a := strings.ToLower(strings.TrimSpace(line)); a != "y" && a != "yes" {
		return &ExitError{Code: ExitFailure, Err: fmt.Errorf("nothing was changed")}
	}
	return nil
}

// whoami names the person behind a change, for the event log.
func whoami() string {
	for _, name := range []string{"SUDO_USER", "USER", "LOGNAME"} {
		if v := os.Getenv(name); v != "" {
			return v
		}
	}
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return fmt.Sprintf("uid %d", os.Getuid())
}
