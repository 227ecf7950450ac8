package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cli/protect"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/config"
)

// protectTime is how long 'ha protect' waits for the cluster: more than a unit's default start timeout.
const protectTime = 3 * time.Minute

// verifyTime is how long it then waits for the election of a holder, and for the nodes' probes.
const verifyTime = 20 * time.Second

// leastVerifyTime is the least of that: nodes report only the checks that fail, and not at once.
const leastVerifyTime = 3 * time.Second

func newProtect() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "protect UNIT --address IP",
		Short: "Make a running systemd unit highly available on a virtual IP",
		Long: "Take over a running systemd unit without restarting it, and give it a virtual IP and health checks. The command prints the\n" +
			"configuration that it adds, asks, applies it, and disables the unit at boot. Every node must be online and have the unit.\n\n" +
			"A stateless unit runs on all nodes; nginx, apache2, httpd, haproxy and caddy count as stateless. Any other unit runs on one node\n" +
			"at a time, and its data is not copied.\n\n" +
			"For nginx, Apache and HAProxy it checks the front page and the certificate of each port and virtual host, at most 10 in all,\n" +
			"and refuses nodes that answer differently. --check selects other pages; each node requests them from itself.\n\n" +
			"If the cluster can fence every node, the address has only one holder at any time (--takeover fence). Otherwise the nodes can\n" +
			"elect the holder by VRRP, for a stateless unit. That needs its own confirmation or --takeover vrrp; --yes does not imply it.\n\n" +
			"A cloud network does not notice that an address has moved. There, add --claim with a command that tells the provider, and omit\n" +
			"--address if the hosts need none. Or use the provider's load balancer, with --health-port in place of --address.\n\n" +
			"The exit code is 3 if the configuration was applied, but the address does not have exactly one holder and a fit backup, or\n" +
			"does not answer the other nodes although the hosts' own addresses do, or the unit could not be disabled. If you interrupt the\n" +
			"command after it has applied the configuration, run 'systemctl disable UNIT' on each node. 'ha unprotect' undoes it.",
		Example: "  ha protect nginx --address 10.0.1.100\n  ha protect apache2 --address 10.0.1.100 --check https://www.example.org/healthz\n" +
			"  ha protect myapp --address 10.0.1.101 --stateless --takeover vrrp --yes\n" +
			"  ha protect nginx --address 203.0.113.10 --claim /usr/local/sbin/claim-address\n  ha protect nginx --health-port 62500",
		Args: cobra.ExactArgs(1),
	}
	o := addProposal(cmd)
	address := cmd.Flags().String("address", "", "an unused address for the virtual IP")
	claim := cmd.Flags().String("claim", "", "a `COMMAND` that makes the network deliver the address to the node that runs it")
	verify := cmd.Flags().String("verify", "", "a `COMMAND` that exits with 0 if the address is delivered to its node, and with 10 if elsewhere")
	healthPort := cmd.Flags().Uint16("health-port", 0, "answer a load balancer's HTTP checks on this unused `PORT`, and add no virtual IP")
	stateless := cmd.Flags().Bool("stateless", false, "the unit keeps no data, and may run on all nodes; --stateless=false for the opposite")
	takeover := cmd.Flags().String("takeover", "", "fence or vrrp")
	checks := cmd.Flags().StringArray("check", nil, "check this `URL` in place of the front pages; can be repeated")
	cmd.Flags().MarkHidden("allow-removal")
	cmd.Flags().MarkHidden("confirm-within")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r := protect.Request{Unit: args[0], Address: *address, Claim: *claim, Verify: *verify, HealthPort: *healthPort,
			Takeover: protect.Takeover(*takeover), Now: time.Now()}
		if r.Stateless = *stateless; !cmd.Flags().Changed("stateless") {
			r.Stateless = protect.KnownStateless(r.Unit)
		}
		if _, err := config.ParseAgent("systemd:" + r.Unit); err != nil {
			return usage("%q is not the name of a systemd unit", r.Unit)
		}
		if err := checkFront(cmd, r); err != nil {
			return err
		}
		if !slices.Contains([]protect.Takeover{"", protect.Fence, protect.VRRP}, r.Takeover) {
			return usage("--takeover is fence or vrrp, not %q", r.Takeover)
		}
		for _, text := range *checks {
			if _, err := (cluster.Check{HTTP: text}).Validate(); err != nil {
				return usage("--check needs a URL without a password, such as https://www.example.org/healthz, or a path on port 80")
			}
			if r.Checks = append(r.Checks, text); len(r.Checks) > protect.MostChecks {
				return usage("--check can be used at most %d times", protect.MostChecks)
			}
		}
		if *o.within > 0 {
			return usage("--confirm-within cannot be used here: a rollback would stop the unit")
		}
		return o.protect(r)
	}
	return cmd
}

// checkFront checks the flags that specify how clients find the service.
func checkFront(cmd *cobra.Command, r protect.Request) error {
	given := cmd.Flags().Changed
	switch _, err := cluster.ParseAddress(r.Address); {
	case given("health-port") && r.HealthPort == 0:
		return usage("--health-port needs an unused port such as 62500")
	case given("health-port") && (given("address") || given("claim") || r.Takeover == protect.VRRP):
		return usage("with --health-port a load balancer moves the traffic; omit --address, --claim and --takeover vrrp")
	case (given("claim") || given("verify")) && strings.TrimSpace(r.Claim) == "":
		return usage("--claim needs a command, and --verify needs --claim")
	case err != nil && (given("address") || r.Claim == "" && r.HealthPort == 0):
		return usage("--address needs an unused address such as 10.0.1.100, not %q; for a cloud, see --claim and --health-port", r.Address)
	}
	return nil
}

func (o *proposal) protect(r protect.Request) error {
	ctx := o.cmd.Context()
	running, err := wholeConfig(ctx)
	if err != nil {
		return err
	}
	hosts, err := inspectUnit(o.cmd, r)
	if err != nil {
		return err
	}
	p, err := protect.Propose(r, hosts, &running.Config)
	if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	p.AddFiles(hosts, &running.Config, o.compareDirectory)
	const name = "the new configuration"
	doc, err := config.Read(runningSource(running), config.Source{Name: name, Text: []byte(p.Text)})
	if err != nil {
		return unusable(name, err)
	}
	if p.Takeover == protect.VRRP && r.Takeover == "" && !*o.dryRun {
		if *o.yes || !onTerminal() {
			return usage("nothing was changed: the cluster cannot fence every node. --takeover vrrp gives a failover without fencing, " +
				"but nodes that cannot reach each other then both answer for the address. Add that flag, or a fence device")
		}
		o.question = "use VRRP, and apply this?"
	}
	o.show = func(plan *filePlan) {
		out := o.cmd.OutOrStdout()
		fmt.Fprintf(out, "%s\n%s\n", p.Text, strings.Join(p.Summary, "\n"))
		printSideEffects(out, plan, p.Resources)
		printWarnings(o.cmd.ErrOrStderr(), plan.Warnings)
	}
	o.review = func(plan *filePlan) { plan.Warnings = protectWarnings(plan.Warnings, p) }
	if err := o.apply(name, doc, running); err != nil || *o.dryRun {
		return err
	}
	// In this order, a node that reboots after an interruption starts the unit in one way or the other.
	outcome := o.awaitProtection(p)
	if err = disableUnit(ctx, r.Unit, p.Disable); outcome.Problem != "" {
		err = errors.Join(fmt.Errorf("%s is not protected: %s\n  see 'ha status' and 'ha ready'; 'ha unprotect %[1]s' undoes the change", r.Unit, outcome.Problem), err)
	}
	if err != nil {
		return &ExitError{Code: ExitTrouble, Err: fmt.Errorf("the configuration was applied, but %w", err)}
	}
	for _, w := range outcome.Warnings {
		fmt.Fprintln(o.cmd.ErrOrStderr(), "warning:", w)
	}
	if !*o.asJSON {
		fmt.Fprintf(o.cmd.OutOrStdout(), "\n%s\n", p.Success(r, outcome))
	}
	return nil
}

func runningSource(running *client.ConfigView) config.Source {
	return config.Source{Name: "the running configuration", Text: config.Format(config.OfFiles(&running.Config))}
}

// printSideEffects shows what a plan does to other resources than these. It would announce the
// start or stop of a unit that only changes hands.
func printSideEffects(out io.Writer, plan *filePlan, own []string) {
	others := slices.DeleteFunc(slices.Clone(plan.Moves), func(m client.PlanMove) bool { return slices.Contains(own, cluster.ConfiguredID(m.Instance)) })
	if printFences(out, styleOf(out), plan.Plan); len(others) > 0 {
		printPlanMoves(out, styleOf(out), others)
	}
}

// protectWarnings omits the plan's warnings about what the command intends, and their positions in
// a text that is no file.
func protectWarnings(ofPlan []*config.Error, p *protect.Proposal) (warnings []*config.Error) {
	for _, w := range ofPlan {
		if !slices.Contains([]string{cluster.UnitEnabled, cluster.AlreadyRuns, cluster.ShortTimeout, cluster.VRRPCaveat}, w.Code) {
			warnings = append(warnings, &config.Error{Summary: w.Summary, Hint: w.Hint, Code: w.Code})
		}
	}
	for _, text := range p.Warnings {
		warnings = append(warnings, &config.Error{Summary: text})
	}
	return warnings
}

func askUnit(ctx context.Context, node string, q client.UnitQuestion) (*client.UnitFacts, error) {
	v, err := connect().AskHost(ctx, node, client.HostQuestion{Unit: &q})
	if err != nil {
		return nil, err
	}
	if v.Unit == nil {
		return nil, fmt.Errorf("%s runs an older version of ha; upgrade it first", node)
	}
	return v.Unit, nil
}

// inspectUnit asks each node that can run resources about the unit and the address.
func inspectUnit(cmd *cobra.Command, r protect.Request) (hosts []protect.Host, err error) {
	ctx := cmd.Context()
	status, err := awaitAllOnline(cmd)
	if err != nil {
		return nil, fmt.Errorf("nothing was changed: %w", err)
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
		facts, err := askUnit(ctx, n.Name, client.UnitQuestion{Name: r.Unit, Address: r.Address, Claimed: r.Claim != "", OwnAddress: r.Address == "",
			Web: protect.KnownStateless(r.Unit), URLs: r.Checks})
		if err != nil {
			return nil, fmt.Errorf("nothing was changed: %w", err)
		}
		fenced := slices.ContainsFunc(forecast.Fencing, func(f report.FencePath) bool { return f.Node == n.Name && f.Works })
		hosts = append(hosts, protect.Host{Name: n.Name, CanFence: fenced, UnitFacts: *facts})
	}
	return hosts, nil
}

// awaitAllOnline gives a node that has just joined some time. An older node would misread the questions about a unit.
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
		state, err := connect().State(ctx)
		if err == nil && waits == nil && state.FormatInUse() < cluster.FormatCheckVerify {
			waits = []string{"all nodes to be upgraded to this version of ha"}
		}
		return waits, err
	})
	if err != nil {
		return nil, fmt.Errorf("%w; see 'ha status'", err)
	}
	return status, nil
}

// awaitProtection waits until the outcome is good and complete, or has had its time.
func (o *proposal) awaitProtection(p *protect.Proposal) (outcome protect.Outcome) {
	until := func(done func(context.Context) bool, what string) outstanding {
		return func(ctx context.Context) ([]string, error) {
			state, err := connect().State(ctx)
			if err != nil {
				return nil, err
			}
			if outcome = p.Judge(state); done(ctx) {
				return nil, nil
			}
			return []string{what}, nil
		}
	}
	// Only the outcome counts, and not how a wait has ended.
	outcome.Problem = "the daemon does not respond"
	pending := pendingWork()
	waitFor(o.cmd, protectTime, until(func(ctx context.Context) bool {
		waits, err := pending(ctx)
		return err == nil && len(waits) == 0 && !outcome.Claiming || outcome.Failed
	}, p.Service+" to start"))
	started := time.Now()
	waitFor(o.cmd, verifyTime, until(func(context.Context) bool {
		return outcome.Problem == "" && !outcome.Pending && time.Since(started) > leastVerifyTime
	}, "the checks on all nodes"))
	return outcome
}

func disableUnit(ctx context.Context, unit string, nodes []string) (failures error) {
	for _, node := range nodes {
		if _, err := askUnit(ctx, node, client.UnitQuestion{Name: unit, Disable: true}); err != nil {
			failures = errors.Join(failures, fmt.Errorf("%s may still be enabled on %s (%w); while the cluster runs it, run there: systemctl disable %[1]s", unit, node, err))
		}
	}
	return failures
}
