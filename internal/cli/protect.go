package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/adoption"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/readiness"
)

// protectTime is how long 'ha protect' waits for the cluster: more than a unit's default start timeout.
const protectTime = 3 * time.Minute

func newProtect() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "protect UNIT --address IP",
		Short: "Make a running systemd unit highly available on a virtual IP",
		Long: "Take over a running systemd unit without restarting it, and give it a virtual IP and a health check. The command prints the\n" +
			"configuration that it adds, asks, applies it, and disables the unit at boot. Every node must be online and have the unit.\n\n" +
			"A stateless unit runs on all nodes; nginx, apache2, httpd, haproxy and caddy count as stateless. Any other unit runs on one node\n" +
			"at a time, and its data is not copied.\n\n" +
			"If the cluster can fence every node, the address has only one holder at any time (--takeover fence). Otherwise the nodes can\n" +
			"elect the holder by VRRP, for a stateless unit. That needs its own confirmation or --takeover vrrp; --yes does not imply it.\n\n" +
			"The exit code is 3 if the configuration was applied, but the service is not up or the unit could not be disabled. If you\n" +
			"interrupt the command after it has applied the configuration, run 'systemctl disable UNIT' on each node.",
		Example: "  ha protect nginx --address 10.0.1.100\n  ha protect myapp --address 10.0.1.101 --stateless --takeover vrrp --yes",
		Args:    cobra.ExactArgs(1),
	}
	o := addProposal(cmd)
	address := cmd.Flags().String("address", "", "an unused address for the virtual IP")
	stateless := cmd.Flags().Bool("stateless", false, "the unit keeps no data, and may run on all nodes; --stateless=false for the opposite")
	takeover := cmd.Flags().String("takeover", "", "fence or vrrp")
	cmd.Flags().MarkHidden("allow-removal")
	cmd.Flags().MarkHidden("confirm-within")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r := adoption.Request{Unit: args[0], Address: *address, Takeover: adoption.Takeover(*takeover)}
		if r.Stateless = *stateless; !cmd.Flags().Changed("stateless") {
			r.Stateless = adoption.KnownStateless(r.Unit)
		}
		if _, err := config.ParseAgent("systemd:" + r.Unit); err != nil {
			return usage("%q is not the name of a systemd unit", r.Unit)
		}
		if _, err := cluster.ParseAddress(r.Address); err != nil {
			return usage("--address needs an unused address such as 10.0.1.100, not %q", r.Address)
		}
		if !slices.Contains([]adoption.Takeover{"", adoption.Fence, adoption.VRRP}, r.Takeover) {
			return usage("--takeover is fence or vrrp, not %q", r.Takeover)
		}
		if *o.within > 0 {
			return usage("--confirm-within cannot be used here: a rollback would stop the unit")
		}
		return o.protect(r)
	}
	return cmd
}

func (o *proposal) protect(r adoption.Request) error {
	ctx := o.cmd.Context()
	running, err := wholeConfig(ctx)
	if err != nil {
		return err
	}
	hosts, err := inspectUnit(o.cmd, r)
	if err != nil {
		return err
	}
	p, err := adoption.Propose(r, hosts, &running.Config)
	if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	const name = "the new configuration"
	doc, err := config.Read(config.Source{Name: "the running configuration", Text: config.Format(config.OfFiles(&running.Config))}, config.Source{Name: name, Text: []byte(p.Text)})
	if err != nil {
		return unusable(name, err)
	}
	if p.Takeover == adoption.VRRP && r.Takeover == "" && !*o.dryRun {
		if *o.yes || !onTerminal() {
			return usage("nothing was changed: the cluster cannot fence every node. --takeover vrrp gives a failover without fencing, " +
				"but nodes that cannot reach each other then both answer for the address. Add that flag, or a fence device")
		}
		o.question = "use VRRP, and apply this?"
	}
	o.show = func(plan *filePlan) {
		out := o.cmd.OutOrStdout()
		fmt.Fprintf(out, "%s\n%s\n", p.Text, strings.Join(p.Summary, "\n"))
		// The plan does not know yet that the unit runs, and would announce its start.
		others := slices.DeleteFunc(slices.Clone(plan.Moves), func(m client.PlanMove) bool { return m.What == "start" })
		if printFences(out, styleOf(out), plan.Plan); len(others) > 0 {
			printPlanMoves(out, styleOf(out), others)
		}
		printWarnings(o.cmd.ErrOrStderr(), slices.DeleteFunc(slices.Clone(plan.Warnings), func(w *config.Error) bool {
			return w.Code == cluster.UnitEnabled
		}))
	}
	if err := o.apply(name, doc, running); err != nil || *o.dryRun {
		return err
	}
	if err := o.finishProtection(r.Unit, p); err != nil {
		return &ExitError{Code: ExitTrouble, Err: fmt.Errorf("the configuration was applied, but %w", err)}
	}
	return nil
}

// inspectUnit asks each node that can run resources about the unit and the address.
func inspectUnit(cmd *cobra.Command, r adoption.Request) (hosts []adoption.Host, err error) {
	ctx := cmd.Context()
	status, err := awaitAllOnline(cmd)
	if err != nil {
		return nil, fmt.Errorf("nothing was changed: %w; see 'ha status'", err)
	}
	forecast, err := connect().Readiness(ctx, false)
	if err != nil {
		return nil, err
	}
	for _, n := range status.Nodes {
		switch {
		case n.Witness:
			continue
		case n.Standby || n.Maintenance:
			return nil, fmt.Errorf("nothing was changed: %s is in standby or maintenance; end that first", n.Name)
		}
		v, err := connect().AskHost(ctx, n.Name, client.HostQuestion{Unit: &client.UnitQuestion{Name: r.Unit, Address: r.Address, Web: adoption.KnownStateless(r.Unit)}})
		if err != nil {
			return nil, fmt.Errorf("nothing was changed: %w", err)
		}
		if v.Unit == nil {
			return nil, fmt.Errorf("nothing was changed: %s runs an older version of ha; upgrade it first", n.Name)
		}
		fenced := slices.ContainsFunc(forecast.Fencing, func(f readiness.FencePath) bool { return f.Node == n.Name && f.Works })
		hosts = append(hosts, adoption.Host{Name: n.Name, CanFence: fenced, UnitFacts: *v.Unit})
	}
	return hosts, nil
}

// awaitAllOnline gives a node that has just joined some time.
func awaitAllOnline(cmd *cobra.Command) (status *client.Status, err error) {
	_, err = waitFor(cmd, 15*time.Second, func(ctx context.Context) (waits []string, err error) {
		if status, err = connect().Status(ctx); err != nil {
			return nil, err
		}
		for _, n := range status.Nodes {
			if n.State != "online" && !n.Witness {
				waits = append(waits, n.Name+" to be online")
			}
		}
		if waits == nil && !status.Quorate {
			waits = []string{"quorum"}
		}
		return waits, nil
	})
	return status, err
}

// finishProtection waits for the service, and then disables its unit. In that order, a node that
// reboots after an interruption starts the unit in one way or the other.
func (o *proposal) finishProtection(unit string, p *adoption.Proposal) (failures error) {
	ctx := o.cmd.Context()
	_, err := waitFor(o.cmd, protectTime, pendingWork())
	var v verdict
	if err == nil {
		_, err = waitFor(o.cmd, 10*time.Second, func(ctx context.Context) ([]string, error) { // VRRP elects a holder by itself
			for _, id := range []string{p.Service, p.Address} {
				if v, err = verdictOn(ctx, id, "started", ""); err != nil || v.Answer != answerYes {
					return []string{id + " to start"}, err
				}
			}
			return nil, nil
		})
	}
	if err != nil {
		failures = fmt.Errorf("the service is not up (%w); see 'ha status'", err)
	} else if !*o.asJSON {
		fmt.Fprintln(o.cmd.OutOrStdout(), v.Text)
	}
	for _, node := range p.Disable {
		if _, err := connect().AskHost(ctx, node, client.HostQuestion{Unit: &client.UnitQuestion{Name: unit, Disable: true}}); err != nil {
			failures = errors.Join(failures, fmt.Errorf("%s is still enabled on %s (%w); run there: systemctl disable %s", unit, node, err, unit))
		}
	}
	return failures
}
