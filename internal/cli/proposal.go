package cli

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/ops"
)

// proposal is the way of every new configuration, wherever it comes from: it is planned, shown,
// agreed to and applied.
type proposal struct {
	cmd                               *cobra.Command
	asJSON, yes, dryRun, allowRemoval *bool
	force                             *bool
	base                              *uint64
	within                            *time.Duration
	note                              string // for the event log, in place of a list of changes
	question                          string
	asksAlways                        bool // further steps follow, even if the configuration is unchanged
	show                              func(*filePlan)
	review                            func(*filePlan)             // if set, it edits the plan before any output
	prepare                           func(context.Context) error // if set, it runs between the confirmation and the change
}

// addProposal gives a command the flags for that.
func addProposal(cmd *cobra.Command) *proposal {
	f := cmd.Flags()
	o := &proposal{
		cmd: cmd, question: "apply this?", asJSON: addJSON(cmd),
		yes:          f.BoolP("yes", "y", false, "do not ask for confirmation"),
		dryRun:       f.Bool("dry-run", false, "show the plan, and change nothing"),
		allowRemoval: f.Bool("allow-removal", false, "allow removing the last fence device, the tie-breaker, or a third or more of the services"),
		force:        f.Bool("force", false, "accept the outage of a service that the change neither stops nor removes"),
		base:         f.Uint64("base", 0, "fail unless the running configuration has this revision"),
		within:       addPeriod(cmd, "confirm-within", "roll back after this time unless 'ha config confirm' is run"),
	}
	o.show = o.showPlan
	return o
}

func (o *proposal) showPlan(p *filePlan) {
	out := o.cmd.OutOrStdout()
	printPlan(out, styleOf(out), p.Plan)
	printOverrides(out, "are kept", p.Kept)
	printRecords(out, p.Records)
	printWarnings(o.cmd.ErrOrStderr(), p.Warnings)
}

// apply makes a document, which is called name, the configuration in place of running.
func (o *proposal) apply(name string, doc *config.Document, running *client.ConfigView) error {
	ctx, out := o.cmd.Context(), o.cmd.OutOrStdout()
	p, err := planDocument(ctx, name, doc, running)
	if err != nil {
		return err
	}
	if err := o.checkBase(running); err != nil {
		return err
	}
	if o.review != nil {
		o.review(p)
	}
	if !*o.asJSON {
		o.show(p)
	}
	prolongs := p.Trial != nil && *o.within > 0
	switch {
	case *o.dryRun:
	case len(p.Removes) > 0 && !*o.allowRemoval:
		return usage("nothing was changed: %s; if that is intended, add --allow-removal", removes(name, p))
	case len(p.Down) > 0 && !*o.force:
		return fmt.Errorf("nothing was changed: %s; to accept the outage, add --force", ops.DescribeOutages(p.Down, p.WhyDown))
	case p.Trial != nil && !prolongs:
		return fmt.Errorf("nothing was changed: the change by %s is unconfirmed, and this one would be rolled back with it;\n%s", p.Trial.By, unconfirmedAdvice(o.cmd))
	case len(p.Config) > 0 || prolongs:
		if err := o.commit(doc.Config, p); err != nil {
			return err
		}
		if store := doc.Config.Tiebreaker; store != nil && !store.SameRecord(running.Config.Tiebreaker) {
			o.awaitTiebreaker(p)
		}
	case o.asksAlways:
		if err := o.ask("continue?"); err != nil {
			return err
		}
	}
	switch {
	case *o.asJSON:
		return printJSON(out, p)
	case p.Applied && p.Trial != nil:
		fmt.Fprintf(out, "applied; it will be rolled back at %s unless you run 'ha config confirm'\n", p.Trial.Until.Local().Format(time.DateTime))
	case p.Applied:
		fmt.Fprintln(out, "applied")
	}
	return nil
}

func unconfirmedAdvice(cmd *cobra.Command) string {
	const advice = "first run 'ha config confirm' or 'ha config rollback'"
	if cmd.Flag("confirm-within").Hidden {
		return advice
	}
	return advice + ", or add --confirm-within"
}

// tiebreakerWait covers the change to a store that works.
const tiebreakerWait = 30 * time.Second

// awaitTiebreaker waits until a new tie-breaker protects the cluster, and otherwise warns. It leaves
// most of the time of an unconfirmed change for the confirmation.
func (o *proposal) awaitTiebreaker(p *filePlan) {
	_, err := waitFor(o.cmd, min(tiebreakerWait, cmp.Or(*o.within/4, tiebreakerWait)), func(ctx context.Context) ([]string, error) {
		state, err := connect().State(ctx)
		if err != nil {
			return nil, err
		}
		s, err := connect().Status(ctx)
		if err != nil {
			return nil, err
		}
		t, current := s.Tiebreaker, state.Tiebreaker != nil && state.Tiebreaker.Store.SameRecord(state.Config.Tiebreaker)
		switch {
		case state.Revision == p.Base: // this node has yet to apply the change
		case t == nil, t.State == client.TiebreakerUnused, len(s.Nodes) < 2, current && t.State == client.TiebreakerReady:
			return nil, nil
		}
		return []string{"the new tie-breaker"}, nil
	})
	if p.TiebreakerPending = err != nil; err != nil {
		fmt.Fprintf(o.cmd.ErrOrStderr(), "warning: %v; it does not protect the cluster yet: see 'ha status' and 'ha tiebreaker test'\n", err)
	}
}

// restore applies a configuration that was in force before: a backup or an earlier revision.
func (o *proposal) restore(name string, doc *config.Document, running *client.ConfigView) error {
	o.cmd.SetContext(client.Restoring(o.cmd.Context()))
	for _, r := range config.AgentRecords(doc.Config) { // earlier versions saved them
		p := config.Problem{At: r.Problem().At, Text: cmp.Or(r.Attribute, r.Property, "DRBD's fence constraint") + " is not restored: an agent's record may be out of date"}
		doc.Warnings = append(doc.Warnings, doc.Locate(p))
	}
	doc.Config = config.WithoutAgentRecords(doc.Config)
	return o.apply(name, doc, running)
}

func (o *proposal) checkBase(running *client.ConfigView) error {
	if o.cmd.Flags().Changed("base") && *o.base != running.Revision {
		return fmt.Errorf("nothing was changed: the running configuration has revision %d, not %d; run 'ha plan' and try again", running.Revision, *o.base)
	}
	return nil
}

func (o *proposal) ask(question string) error {
	if *o.yes {
		return nil
	}
	return confirm(o.cmd, question)
}

func (o *proposal) commit(cfg *cluster.Config, p *filePlan) error {
	if err := o.ask(o.question); err != nil {
		return err
	}
	if o.prepare != nil {
		if err := o.prepare(o.cmd.Context()); err != nil {
			return fmt.Errorf("the configuration was not changed: %w", err)
		}
	}
	order := client.Order{Do: "apply", Config: cfg, Base: p.Base, Note: o.note, For: *o.within, AllowRemoval: *o.allowRemoval, Force: *o.force}

	if *o.within > 0 {
		p.Trial = &cluster.Trial{Until: time.Now().Add(*o.within).UTC(), By: whoami()}
	}
	if _, err := give(o.cmd.Context(), order); err != nil {
		return fmt.Errorf("apply: %w", err)
	}
	p.Applied = true
	return nil
}

func newConfigConfirm() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "confirm",
		Short:   "Keep a configuration that was applied with --confirm-within",
		Long:    "Keep a configuration that was applied with --confirm-within. Run it on any node. The exit code is 1 if the deadline has passed.",
		Example: "  ha apply --yes --confirm-within 5m cluster.hcl && ha wait && ha check && ha config confirm",
		Args:    cobra.NoArgs,
	}
	f := addOrderFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		order := client.Order{Do: "confirm"}
		if *f.dryRun {
			return f.show(order)
		}
		if _, err := give(cmd.Context(), order); err != nil {
			return err
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]bool{"confirmed": true})
		}
		fmt.Fprintln(cmd.OutOrStdout(), "confirmed: the configuration is kept")
		return nil
	}
	return cmd
}

// abandon has the cluster take back now what it would at the end of a trial.
func (o *proposal) abandon(t *cluster.Trial, running *client.ConfigView) error {
	if err := o.checkBase(running); err != nil {
		return err
	}
	what := fmt.Sprintf("the unconfirmed change by %s", t.By)
	said := "this would roll back " + what
	if !*o.dryRun {
		if err := o.ask("roll back " + what + "?"); err != nil {
			return err
		}
		if _, err := give(o.cmd.Context(), client.Order{Do: "take-back"}); err != nil {
			return err
		}
		_, err := waitFor(o.cmd, time.Minute, func(ctx context.Context) ([]string, error) {
			s, err := connect().Status(ctx)
			if err == nil && (s.Trial != nil || !s.Quorate) {
				return []string{"the leader to roll it back"}, nil
			}
			return nil, err
		})
		if err != nil {
			return err
		}
		said = "rolled back: " + what
	}
	if *o.asJSON {
		return printJSON(o.cmd.OutOrStdout(), filePlan{Applied: !*o.dryRun, Plan: &client.Plan{Base: running.Revision, Config: []client.Change{}, Actions: []client.PlanAction{}, Moves: []client.PlanMove{}}})
	}
	fmt.Fprintln(o.cmd.OutOrStdout(), said)
	return nil
}

// wholeConfig returns the running configuration with its secrets, or an error: what others than
// admins get cannot be edited, compared or saved.
func wholeConfig(ctx context.Context) (*client.ConfigView, error) {
	if err := needAdmin(ctx); err != nil {
		return nil, err
	}
	return connect().Config(ctx)
}

// needAdmin refuses whom the daemon knows as less. If it does not answer, the next question tells.
func needAdmin(ctx context.Context) error {
	if me, err := connect().Whoami(ctx); err == nil && me.Role != cluster.Admin {
		return fmt.Errorf("this needs the role admin, and %s has the role %s", me.Name, me.Role)
	}
	return nil
}
