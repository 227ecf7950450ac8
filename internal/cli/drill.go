package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/health"
	"linuxha/internal/readiness"
)

func newDrill() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "drill [SERVICE]",
		Short: "Fail a service over for real, measure its outage, and keep the result",
		Long: `Stop a service where it runs, and have the node take over that would do so after a failure. With
--fence its node is fenced instead, with all that runs there, which also tests its fence device or watchdog.
Clients notice either. Without SERVICE, list the drills so far.

A drill shows what it will do and asks first. It is refused if a service would not come back. The
cluster carries it out by itself, so it ends also if this command does not. It leaves no constraint:
the service stays on the new node unless the configuration prefers another one.

After the takeover it watches the service for the time of --watch, and fails if the service does.
Choose a time that is longer than the service's monitor interval.

The exit code is 1 if the drill is refused, or fails.`,
		Example: `  ha drill site
  ha drill site --fence --dry-run
  ha drill`,
		Args: cobra.MaximumNArgs(1),
	}
	asJSON := addJSON(cmd)
	fence := cmd.Flags().Bool("fence", false, "have the service's node fenced")
	dryRun := cmd.Flags().Bool("dry-run", false, "only show what it would do")
	watch := addPeriod(cmd, "watch", "how long the service must run on its new node (default 30s)")
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, out := cmd.Context(), cmd.OutOrStdout()
		service, err := serviceNamed(ctx, args)
		switch {
		case err != nil:
			return err
		case service == "" && (*fence || *dryRun || *yes || *watch != 0):
			return usage("something is missing: type 'ha drill SERVICE'")
		case service == "":
			return listDrills(cmd, *asJSON)
		}
		plan, err := connect().Drill(ctx, client.DrillRequest{Service: service, Fence: *fence, Watch: *watch, DryRun: true})
		if err != nil {
			return err
		}
		if *asJSON && *dryRun {
			return printJSON(out, plan)
		}
		text := readyText{out, styleOf(out)}
		if *asJSON {
			text = readyText{out: cmd.ErrOrStderr()}
		}
		if text.drillPlan(ctx, plan); *dryRun {
			return nil
		}
		if !*yes {
			if err := confirm(cmd, "Interrupt "+service+" now?"); err != nil {
				return err
			}
		}
		if plan, err = connect().Drill(ctx, client.DrillRequest{Service: service, Fence: *fence, Watch: *watch, Consent: plan.Consent}); err != nil {
			return err
		}
		d, err := awaitDrill(cmd, plan.Drill)
		if err == nil && *asJSON {
			err = printJSON(out, d)
		}
		if err != nil {
			return err
		}
		if d.Result == cluster.DrillFailed {
			return fmt.Errorf("the drill has failed: %s\n'ha ready' says what to do now", d.Error)
		}
		fmt.Fprintf(text.out, "%s %s took %s over. It was down for %s; %s was expected.\n", text.good("Passed:"), d.To, d.Service, readiness.Length(d.Outage), readiness.Length(d.Expected))
		if len(plan.Afterwards) > 0 {
			fmt.Fprintln(text.out, "The move back has begun, and causes a second outage; 'ha wait' waits for its end.")
		}
		if d.Watch == 0 {
			fmt.Fprintf(text.out, "A node runs an older version of ha, so the drill did not watch whether %s keeps running.\n", d.Service)
		}
		return nil
	}
	return cmd
}

func (p readyText) drillPlan(ctx context.Context, plan *client.DrillPlan) {
	d := &plan.Drill
	if !d.Fence {
		fmt.Fprintf(p.out, "The drill takes %s away from %s:\n", d.Service, d.From)
		if p.effects(plan.Effects); len(plan.Afterwards) > 0 {
			fmt.Fprintln(p.out, "Afterwards, since another node is preferred ('ha explain' shows why):")
			p.effects(plan.Afterwards)
		}
		if plan.Risk != "" {
			fmt.Fprintln(p.out, p.warn(plan.Risk))
		}
		return
	}
	fmt.Fprintf(p.out, "The drill has %s, without a shutdown:\n", p.warn(d.From+" fenced"))
	p.effects(plan.Effects)
	fmt.Fprintf(p.out, "What prefers %s goes back when that has joined again.\n", d.From)
	fmt.Fprintln(p.out, p.warn(plan.Risk))
	if s, err := connect().Status(ctx); err == nil && s.Node == d.From && os.Getenv("HA_SERVER") == "" {
		fmt.Fprintln(p.out, p.warn("That is this host, so this session ends with it.")+" 'ha drill' on any node shows the result.")
	}
}

// awaitDrill returns a drill when it has ended.
func awaitDrill(cmd *cobra.Command, d cluster.Drill) (cluster.Drill, error) {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	cmd.SetContext(ctx)
	began := time.Now()
	_, err := waitFor(cmd, d.Deadline().Sub(d.Begun)+d.Watch+time.Minute, func(ctx context.Context) ([]string, error) {
		all, err := connect().Drills(ctx)
		if i := slices.IndexFunc(all, func(x cluster.Drill) bool { return x.ID == d.ID }); i >= 0 {
			d = all[i]
		}
		if d.Result != "" {
			return nil, nil
		}
		if !d.Recovered.IsZero() {
			return []string{fmt.Sprintf("%s to run on %s for %v", d.Service, d.To, d.Watch)}, err
		}
		if time.Since(began) > d.Expected+progressPause {
			if v, err := connect().Verdict(ctx); err == nil && v.Code == health.Away && v.Mend != nil {
				return []string{fmt.Sprintf("%s. %s\n  %s: %s", d.Service, v.Text, v.Detail, v.Mend.Command)}, nil
			}
		}
		return []string{d.To + " to take " + d.Service + " over"}, err
	})
	if ctx.Err() != nil {
		err = errors.New("the drill goes on and ends by itself; 'ha drill' shows its result")
	}
	return d, err
}

func listDrills(cmd *cobra.Command, asJSON bool) error {
	out := cmd.OutOrStdout()
	all, err := connect().Drills(cmd.Context())
	switch {
	case err != nil:
		return err
	case asJSON:
		return printJSON(out, all)
	case len(all) == 0:
		fmt.Fprintln(out, "there has been no drill; 'ha drill SERVICE' makes one")
		return nil
	}
	p, t := readyText{out, styleOf(out)}, &table{}
	p.heading(t, "BEGUN", "SERVICE", "FROM", "TO", "EXPECTED", "AWAY", "BY", "RESULT")
	for _, d := range all {
		away, result := "", "under way"
		switch d.Result {
		case cluster.DrillPassed:
			away, result = readiness.Length(d.Outage), p.good("passed")
		case cluster.DrillFailed:
			result = p.bad("failed") + ": " + d.Error
		}
		if d.Fence {
			d.From += ", fenced"
		}
		t.add(d.Begun.Local().Format(time.DateTime), d.Service, d.From, d.To, readiness.Length(d.Expected), away, d.By, result)
	}
	t.print(out)
	return nil
}
