package cli

import (
	"cmp"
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
	"linuxha/internal/cluster/report"
	"linuxha/internal/view/health"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

func newDrill() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "drill [SERVICE]",
		Short: "Run a real test failover, and record its downtime",
		Long: `Stop a service, and start it on the node that would take over after a failure. With --fence, its
node is fenced instead, which affects all services there and also tests the fence device or
watchdog. Both cause downtime. Without SERVICE, list past drills.

The command shows the plan and asks for confirmation. It is refused if a service would not recover.
The cluster completes the drill even if this command is interrupted. No constraint is left behind:
the service stays on the new node unless the configuration prefers another one.

After the takeover, the drill watches the service for the duration of --watch, and fails if the
service fails. Choose a duration longer than the service's monitor interval.

A drill of a clone moves its virtual IP. Another node measures the downtime at the virtual IP, and
the drill fails if that answered before and does not afterwards.

With --rehearse, nothing is interrupted. The spare of a mirrored volume starts the volume's services
in a sandbox without a network, on a snapshot of its copy, and runs their health checks.

The exit code is 1 if the drill is refused or fails.`,
		Example: `  ha drill site
  ha drill site --fence --dry-run
  ha drill mariadb --rehearse
  ha drill`,
		Args: cobra.MaximumNArgs(1),
	}
	asJSON := addJSON(cmd)
	fence := cmd.Flags().Bool("fence", false, "fence the service's node")
	rehearses := cmd.Flags().Bool("rehearse", false, "start the service in a sandbox on its spare instead, without downtime")
	dryRun := cmd.Flags().Bool("dry-run", false, "only show the plan")
	watch := addPeriod(cmd, "watch", "how long the service must run on its new node (default 30s)")
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, out := cmd.Context(), cmd.OutOrStdout()
		s, err := connect().Status(ctx)
		if err != nil {
			return err
		}
		chosen, err := chooseService(s, args)
		service := chosen.resource
		switch {
		case err != nil:
			return err
		case service == "" && (*fence || *rehearses || *dryRun || *yes || *watch != 0):
			return usage("missing argument; usage: 'ha drill SERVICE'")
		case service == "":
			return listDrills(cmd, status.Names(s), *asJSON)
		case *rehearses && (*fence || *watch != 0):
			return usage("--rehearse cannot be combined with --fence or --watch")
		case *rehearses:
			return rehearse(cmd, chosen, *dryRun, *asJSON)
		}
		plan, err := connect().Drill(ctx, client.DrillRequest{Service: service, Fence: *fence, Watch: *watch, DryRun: true})
		if err != nil {
			return err
		}
		if *asJSON && *dryRun {
			return printJSON(out, plan)
		}
		text := readyText{out: out, style: styleOf(out)}
		if *asJSON {
			text = readyText{out: cmd.ErrOrStderr()}
		}
		if text.drillPlan(s, chosen.name, plan); *dryRun {
			text.surveyAndList(ctx, append([]string{plan.Drill.Service}, plan.Drill.With...)...)
			return nil
		}
		if !*yes {
			if err := confirm(cmd, "Interrupt "+chosen.name+" now?"); err != nil {
				return err
			}
		}
		if plan, err = connect().Drill(ctx, client.DrillRequest{Service: service, Fence: *fence, Watch: *watch, Consent: plan.Consent}); err != nil {
			return err
		}
		d, err := awaitDrill(cmd, chosen.name, plan.Drill)
		if err == nil && *asJSON {
			err = printJSON(out, d)
		}
		if err != nil {
			return err
		}
		if d.Result == cluster.DrillFailed {
			return fmt.Errorf("the drill failed: %s\nrun 'ha ready' for the next steps", d.Error)
		}
		fmt.Fprintf(text.out, "%s %s took %s over. It was down for %s; %s was expected.\n", text.good("Passed:"), d.To, chosen.name, readiness.Length(d.Outage), readiness.Length(d.Expected))
		fmt.Fprintln(text.out, "A drill does not compare the data that clients see; check that from a client.")
		if d.Observed {
			fmt.Fprintf(text.out, "Measured from %s; %s answered before and after.\n", d.Observer, readiness.List(d.Addresses))
			if d.Observer == d.To {
				fmt.Fprintln(text.out, "That node is the new holder, so the downtime excludes the time that switches and routers take to follow.")
			}
		} else {
			fmt.Fprintln(text.out, "No virtual IP answered probes before the drill, so it did not test whether clients reach the service.")
		}
		if d.Fence {
			fmt.Fprintf(text.out, "Run 'ha check' when %s is back: only then can it report a wrong fence device.\n", d.From)
		}
		if len(plan.Afterwards) > 0 {
			fmt.Fprintln(text.out, "The failback has begun and causes a second outage; 'ha wait' waits until it is complete.")
		}
		if d.Watch == 0 {
			fmt.Fprintf(text.out, "A node runs an older version of ha, so the drill did not watch whether %s keeps running.\n", chosen.name)
		}
		text.surveyAndList(ctx, append([]string{d.Service}, d.With...)...)
		return nil
	}
	return cmd
}

func (p readyText) drillPlan(s *client.Status, name string, plan *client.DrillPlan) {
	d, names := &plan.Drill, status.Names(s)
	if !d.Fence {
		fmt.Fprintf(p.out, "The drill moves %s off %s:\n", name, d.From)
		if p.effects(report.EffectsByName(plan.Effects, names)); len(plan.Afterwards) > 0 {
			fmt.Fprintln(p.out, "Afterwards, since another node is preferred ('ha explain' shows why):")
			p.effects(report.EffectsByName(plan.Afterwards, names))
		}
		if plan.Risk != "" {
			fmt.Fprintln(p.out, p.warn(plan.Risk))
		}
		return
	}
	fmt.Fprintf(p.out, "The drill has %s, without a shutdown:\n", p.warn(d.From+" fenced"))
	p.effects(report.EffectsByName(plan.Effects, names))
	fmt.Fprintf(p.out, "Services that prefer %s fail back when it has rejoined.\n", d.From)
	fmt.Fprintln(p.out, p.warn(plan.Risk))
	if s.Node == d.From && os.Getenv("HA_SERVER") == "" {
		fmt.Fprintln(p.out, p.warn("That is this host, so this session will end.")+" 'ha drill' on any node shows the result.")
	}
}

// awaitDrill returns a drill when it has ended.
func awaitDrill(cmd *cobra.Command, name string, d cluster.Drill) (cluster.Drill, error) {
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
		if !d.Recovered.IsZero() && d.Unobserved() {
			return []string{readiness.List(d.Addresses) + " to answer on " + d.To}, err
		}
		if !d.Recovered.IsZero() {
			return []string{fmt.Sprintf("%s to run on %s for %v", name, d.To, d.Watch)}, err
		}
		if time.Since(began) > d.Expected+progressPause {
			if v, err := connect().Verdict(ctx); err == nil && v.Code == health.Away && v.Mend != nil {
				return []string{fmt.Sprintf("%s. %s\n  %s: %s", name, v.Text, v.Detail, v.Mend.Command)}, nil
			}
		}
		return []string{d.To + " to take " + name + " over"}, err
	})
	if ctx.Err() != nil {
		err = errors.New("the drill continues without this command; 'ha drill' shows its result")
	}
	return d, err
}

func listDrills(cmd *cobra.Command, names report.Names, asJSON bool) error {
	out := cmd.OutOrStdout()
	all, err := connect().Drills(cmd.Context())
	switch {
	case err != nil:
		return err
	case asJSON:
		return printJSON(out, all)
	case len(all) == 0:
		fmt.Fprintln(out, "no drill has been run; start one with 'ha drill SERVICE'")
		return nil
	}
	p, t := readyText{out: out, style: styleOf(out)}, &table{}
	p.heading(t, "BEGUN", "SERVICE", "FROM", "TO", "EXPECTED", "DOWNTIME", "BY", "RESULT")
	for _, d := range all {
		away, result := "", "in progress"
		switch d.Result {
		case cluster.DrillPassed:
			away, result = readiness.Length(d.Outage), p.good("passed")
		case cluster.DrillFailed:
			result = p.bad("failed") + ": " + d.Error
		}
		if d.Fence {
			d.From += ", fenced"
		}
		t.add(d.Begun.Local().Format(time.DateTime), cmp.Or(names[d.Service], d.Service), d.From, d.To, readiness.Length(d.Expected), away, d.By, result)
	}
	t.print(out)
	return nil
}
