package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cli/protect"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/config"
	"linuxha/internal/view/coverage"
)

// protectTime is how long 'ha protect' waits for the cluster: more than a unit's default start timeout.
const protectTime = 3 * time.Minute

// verifyTime is how long it then waits for the election of a holder, and for the nodes' probes.
const verifyTime = 20 * time.Second

// leastVerifyTime is the least of that: nodes report only the checks that fail, and not at once.
const leastVerifyTime = 3 * time.Second

func newProtect() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "protect UNIT...|DIRECTORY --address IP",
		Short: "Make a running systemd service or Compose project highly available on a virtual IP",
		Long: "Take over running systemd units without restarting them, and give them a virtual IP and health checks. The command prints the\n" +
			"configuration that it adds, asks, applies it, and disables the units at boot. Every node must be online and have the units.\n" +
			"Several units form one group, and start in the order given; a stateless service has only one server. Their active sockets\n" +
			"are included.\n\n" +
			"A stateless service runs on all nodes; nginx, apache2, httpd, haproxy and caddy count as stateless. Any other runs on one node\n" +
			"at a time. If it shows signs of data, it needs --data or --no-data. A --data directory must be on a mounted shared disk, a\n" +
			"network file system, or a file system that the cluster mounts.\n\n" +
			"Or add --disk, with a blank disk, partition or LVM volume on each of two nodes (experimental). The command formats and mirrors\n" +
			"them, stops the service, copies the directories, and starts it again. It ends when both copies are current. The original\n" +
			"stays in DIRECTORY.before-ha. An interruption loses nothing; repeat the command to continue.\n\n" +
			"For a Docker Compose project, name its directory, on the node that runs it (experimental). The command finds its volumes,\n" +
			"ports, files and images. --disk then needs no --data. Without --disk, the named volumes move into the first --data directory.\n\n" +
			"For nginx, Apache and HAProxy it checks the front page and the certificate of each port and virtual host, at most 10 in all,\n" +
			"and refuses nodes that answer differently. --check selects other pages, or adds a command\n" +
			"or a DNS query for the first unit. Without it and --yes, the command asks for those on a terminal. A\n" +
			"front page that you have not accepted still moves the traffic, but does not count as verified.\n\n" +
			"Repeat the command to update the checks after the sites have changed, or to add a unit, directory or address. It shows and\n" +
			"applies only the difference, and keeps your own settings.\n\n" +
			"If the cluster can fence every node, the address has only one holder at any time (--takeover fence). Otherwise the nodes can\n" +
			"elect the holder by VRRP, for a stateless unit. That needs its own confirmation or --takeover vrrp; --yes does not imply it.\n" +
			"For any other unit, a cluster with a third vote is offered the kernel's software watchdog, or gets it with --softdog.\n\n" +
			"A cloud network does not notice that an address has moved. There, add --claim with a command that tells the provider, and omit\n" +
			"--address if the hosts need none. Or use the provider's load balancer, with --health-port in place of --address.\n\n" +
			"The exit code is 3 if the configuration was applied, but the address does not have exactly one holder and a fit backup, or\n" +
			"does not answer the other nodes although the hosts' own addresses do, or the unit could not be disabled. If you interrupt the\n" +
			"command after it has applied the configuration, run it again. 'ha unprotect' undoes it.",
		Example: "  ha protect nginx --address 10.0.1.100\n  ha protect apache2 --address 10.0.1.100 --check https://www.example.org/healthz\n" +
			"  ha protect mariadb --address 10.0.1.100 --data /var/lib/mysql --disk /dev/sdb\n" +
			"  ha protect /srv/shop --address 10.0.1.100 --disk /dev/sdb\n" +
			"  ha protect myapp worker cleanup.timer --address 10.0.1.101 --data /var/lib/myapp --check 'myapp ping'\n" +
			"  ha protect unbound --address 10.0.1.53 --stateless --no-data --check dns:www.example.org\n" +
			"  ha protect myapp --address 10.0.1.101 --stateless --takeover vrrp --yes\n" +
			"  ha protect nginx --address 203.0.113.10 --claim /usr/local/sbin/claim-address\n  ha protect nginx --health-port 62500",
		Args: cobra.MinimumNArgs(1),
	}
	o := addProposal(cmd)
	var r protect.Request
	f := cmd.Flags()
	addresses := f.StringArray("address", nil, "an unused `IP` address for the virtual IP, or that of a service to join")
	f.StringVar(&r.Claim, "claim", "", "a `COMMAND` that makes the network deliver the address to the node that runs it")
	f.StringVar(&r.Verify, "verify", "", "a `COMMAND` that exits with 0 if the address is delivered to its node, and with 10 if elsewhere")
	f.Uint16Var(&r.HealthPort, "health-port", 0, "answer a load balancer's HTTP checks on this unused `PORT`, and add no virtual IP")
	f.BoolVar(&r.Stateless, "stateless", false, "the service keeps no data, and may run on all nodes; --stateless=false for the opposite")
	f.StringVar((*string)(&r.Takeover), "takeover", "", "fence or vrrp")
	checks := f.StringArray("check", nil,
		"check this `URL` in place of the front pages, or this command, or the query dns:NAME; can be repeated")
	data := f.StringArray("data", nil, "a `DIRECTORY` with the service's data, on storage that all nodes can use unless --disk is given; can be repeated")
	disks := f.StringArray("disk", nil, "move the data to a volume that mirrors this blank `DEVICE` of two nodes; NODE=DEVICE names that of one node")
	f.StringVar(&r.Encryption, "encryption", "", "of the replication of --disk: esp, the default, or none for a link that is private or already encrypted")
	f.StringVar(&r.PromoteAfter, "promote-after", "", "with --disk: fencing, the default, or sealing to fail over before the watchdog has reset the lost node")
	f.BoolVar(&r.Softdog, "softdog", false, "if the cluster cannot fence, give it the kernel's software watchdog")
	left := f.StringArray("leave-behind", nil, "with --data: a `PATH` that each node may keep for itself, although a link in the data leads there; "+
		"or a volume or path of a Compose project; can be repeated")
	f.BoolVar(&r.NoData, "no-data", false, "a failover may leave the service's files behind")
	f.MarkHidden("allow-removal")
	f.MarkHidden("confirm-within")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		units, err := withDirectories(args)
		if err != nil {
			return err
		}
		r.Unit, r.StatelessGiven, r.Now = protect.ShortName(units[0]), f.Changed("stateless"), time.Now()
		if len(*addresses) > 0 {
			r.Address = (*addresses)[0]
		}
		switch {
		case len(*addresses) > 1:
			return usage("--address can be used once; repeat the command for each further address")
		case !slices.Contains([]protect.Takeover{"", protect.Fence, protect.VRRP}, r.Takeover):
			return usage("--takeover is fence or vrrp, not %q", r.Takeover)
		case len(*disks) > 0 && len(*data) == 0 && (!cluster.NamesProject(units[0]) || r.NoData):
			return usage("--disk needs --data with each directory that is to be mirrored, or the directory of a Compose project")
		case r.Encryption != "" && len(*disks) == 0:
			return usage("--encryption needs --disk")
		case r.Encryption != "" && builtin.CheckVolumeEncryption(r.Encryption) != nil:
			return usage("--encryption is esp or none, not %q", r.Encryption)
		case r.PromoteAfter != "" && len(*disks) == 0:
			return usage("--promote-after needs --disk")
		case r.PromoteAfter != "" && builtin.CheckVolumePromoteAfter(r.PromoteAfter) != nil:
			return usage("--promote-after is fencing or sealing, not %q", r.PromoteAfter)
		case *o.within > 0:
			return usage("--confirm-within cannot be used here: a rollback would stop the unit")
		}
		if err := cmp.Or(checkUnitNames(units), checkFront(cmd, r), readChecks(&r, *checks), readData(&r, *data), readLeftBehind(&r, *left)); err != nil {
			return err
		}
		return o.protect(r, units, *disks)
	}
	return cmd
}

func checkUnitNames(units []string) error {
	if len(units) > protect.MostUnits {
		return usage("name at most %d units", protect.MostUnits)
	}
	if slices.ContainsFunc(units, cluster.NamesProject) {
		if len(units) > 1 {
			return usage("name a Compose project alone; a further command can add units to it")
		}
		return nil
	}
	for _, unit := range units {
		if _, err := config.ParseAgent("systemd:" + unit); err != nil {
			return usage("%q is not the name of a systemd unit", unit)
		}
	}
	return nil
}

// readChecks sorts the values of --check into URLs, and commands or DNS queries.
func readChecks(r *protect.Request, values []string) error {
	if len(values) > protect.MostChecks {
		return usage("--check can be used at most %d times", protect.MostChecks)
	}
	for _, text := range values {
		if coverage.IsQuery(text) || isCommand(text) {
			if _, err := coverage.NamedCheck(text).Validate(); err != nil {
				return usage("--check %q: %v", text, err)
			}
			r.Commands = append(r.Commands, text)
			continue
		}
		if _, err := (cluster.Check{HTTP: text}).Validate(); err != nil {
			return usage("--check needs a URL without a password, such as https://www.example.org/healthz, " +
				"a path on port 80, dns:NAME, or a command")
		}
		if !slices.Contains(r.Checks, text) {
			r.Checks = append(r.Checks, text)
		}
	}
	return nil
}

// isCommand tells a command from a URL. A path alone is a page, unless this host has such a program.
func isCommand(check string) bool {
	words := strings.Fields(check)
	switch {
	case len(words) == 0 || strings.Contains(words[0], "://"):
		return false
	case len(words) == 1 && path.IsAbs(check):
		_, err := exec.LookPath(check)
		return err == nil
	}
	return true
}

// readLeftBehind follows readData.
func readLeftBehind(r *protect.Request, paths []string) error {
	if cluster.NamesProject(r.Unit) { // Only its node knows the names of its volumes.
		r.LeftBehind = paths
		return nil
	}
	if len(paths) > 0 && r.Data == nil {
		return usage("--leave-behind needs --data; to leave all files behind, use --no-data")
	}
	for _, name := range paths {
		left, err := cluster.CleanDirectory(name)
		if err != nil {
			return usage("--leave-behind: %v", err)
		}
		for _, dir := range r.Data {
			if cluster.PathWithin(left, dir) || cluster.PathWithin(dir, left) {
				return usage("--leave-behind %s overlaps with --data %s", left, dir)
			}
		}
		r.LeftBehind = append(r.LeftBehind, left)
	}
	return nil
}

func readData(r *protect.Request, dirs []string) error {
	switch {
	case len(dirs) > 0 && (r.NoData || r.Stateless):
		return usage("--data cannot be combined with --no-data or --stateless")
	case len(dirs) > protect.MostData:
		return usage("--data can be used at most %d times", protect.MostData)
	}
	for _, name := range dirs {
		dir, err := cluster.CleanDirectory(name)
		if err != nil {
			return usage("--data: %v", err)
		}
		if !slices.Contains(r.Data, dir) {
			r.Data = append(r.Data, dir)
		}
	}
	return nil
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
	case err != nil && given("address"):
		return usage("--address needs an unused address such as 10.0.1.100, not %q; for a cloud, see --claim and --health-port", r.Address)
	}
	return nil
}

func (o *proposal) protect(r protect.Request, names, disks []string) error {
	ctx := o.cmd.Context()
	unchanged := func(err error) error { return fmt.Errorf("nothing was changed: %w", err) }
	if len(disks) > 0 {
		if _, err := awaitAllOnline(o.cmd, cluster.FormatVolumes); err != nil {
			return unchanged(err)
		}
		if err := o.resumeInterrupted(names[0]); err != nil {
			return err
		}
		// An interrupted command may have left the service starting. If that does not end, the inspection says why.
		waitFor(o.cmd, protectTime, pendingWork())
	}
	running, err := wholeConfig(ctx)
	if err != nil {
		return err
	}
	edited, err := editableCopy(running)
	if err != nil {
		return err
	}
	units, err := findUnits(o.cmd, r, names, edited)
	if err != nil {
		return unchanged(err)
	}
	isProject := units[0].IsProject()
	if isProject {
		r.Unit = units[0].Title(edited)
	}
	if r, err = r.Complete(units, edited); err != nil {
		return unchanged(err)
	}
	if r.Service == "" && !r.HasFront() {
		return usage("--address needs an unused address such as 10.0.1.100; for a cloud, see --claim and --health-port")
	}
	if len(disks) > 0 {
		if r.Disks, err = findDisks(ctx, disks, units[0].Hosts); err != nil {
			return unchanged(err)
		}
	}
	if isProject {
		if r, err = r.WithMounts(units[0], edited); err != nil {
			return unchanged(err)
		}
	}
	if err := surveyUnits(ctx, r, units); err != nil {
		return unchanged(err)
	}
	state, err := connect().State(ctx)
	if err != nil {
		return unchanged(err)
	}
	r.Format, r.HasThirdVote = state.FormatInUse(), hasThirdVote(state)
	r.Link = protect.ChooseLink(state, r.Disks, units[0].Hosts)
	if o.asksForChecks(r) {
		if err := o.askForChecks(&r, units, running); err != nil {
			return unchanged(err)
		}
	}
	p, err := protect.Propose(r, units, edited)
	if err != nil {
		return unchanged(err)
	}
	if p.Move != nil {
		if err := o.checkMove(r, p, units, edited); err != nil {
			return unchanged(err)
		}
	}
	switch {
	case p.Repeats && isProject:
		err = p.ResumeProjectFiles(r, units[0], state, edited, o.comparePaths)
	case p.Repeats: // a block that is missing later was removed on purpose
	case isProject:
		err = p.AddProjectFiles(r, units[0], &running.Config, o.comparePaths)
	default:
		p.AddFiles(units[0].Hosts, &running.Config, o.compareDirectory)
	}
	if err != nil {
		return unchanged(err)
	}
	if p.VolumeMove != nil {
		o.prepare = func(ctx context.Context) error { return o.moveVolumes(ctx, units[0], *p.VolumeMove) }
	}
	if err := o.applyProtection(r, p, edited, running); err != nil || *o.dryRun {
		return err
	}
	return o.finishProtection(r, p, units)
}

func hasThirdVote(state *cluster.State) bool {
	voters := slices.DeleteFunc(slices.Clone(state.Members), func(m cluster.Member) bool { return !m.Voter })
	return len(voters) > 2 || len(voters) == 2 && state.Tiebreaker != nil
}

func (o *proposal) attachAddress(p *protect.Proposal) error {
	if _, err := waitFor(o.cmd, protectTime, pendingWork()); err != nil {
		return err
	}
	return editConfig(o.cmd.Context(), 0, "", p.Attach)
}

func (o *proposal) applyProtection(r protect.Request, p *protect.Proposal, edited *cluster.Config, running *client.ConfigView) error {
	const name = "the new configuration"
	doc, err := config.Read(config.Source{Name: "the running configuration", Text: config.Format(edited)}, config.Source{Name: name, Text: []byte(p.Text)})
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
	if p.Softdog && !r.Softdog && !*o.dryRun {
		if *o.yes || !onTerminal() {
			return errors.New("nothing was changed: the cluster cannot fence every node. --softdog gives it the kernel's software watchdog, " +
				"which resets a node that loses quorum. Add that flag, or a fence device")
		}
		o.question = "use softdog, and apply this?"
	}
	o.show = func(plan *filePlan) {
		out := o.cmd.OutOrStdout()
		switch {
		case len(plan.Config) == 0 && p.Move != nil:
		case len(plan.Config) == 0:
			fmt.Fprintf(out, "The configuration of %s is up to date.\n", r.Unit)
		case p.Edits:
			printChanges(out, styleOf(out), plan.Config, true)
			fmt.Fprintln(out)
		default:
			fmt.Fprintln(out, p.Result())
		}
		for _, line := range p.Summary {
			fmt.Fprintln(out, line)
		}
		printSideEffects(out, plan, slices.Concat(p.Resources, p.Members))
		printWarnings(o.cmd.ErrOrStderr(), plan.Warnings)
	}
	o.review = func(plan *filePlan) { plan.Warnings = protectWarnings(plan.Warnings, p) }
	o.asksAlways = p.Move != nil || p.Pushes != ""
	return o.apply(name, doc, running)
}

// finishVolume returns when the service runs on two current copies.
func (o *proposal) finishVolume(r protect.Request, p *protect.Proposal, units []protect.Unit) error {
	if p.Move != nil {
		if _, err := waitFor(o.cmd, protectTime, pendingWork()); err != nil {
			return err
		}
		// The first sync can take hours, and may be interrupted.
		if err := disableUnits(o.cmd.Context(), units); err != nil {
			return err
		}
		if err := o.moveToVolume(r, p.Move); err != nil {
			return err
		}
	}
	return awaitVolume(o.cmd.Context(), o.progress(), p.Volume, firstSyncTime, 0, isMirrored)
}

// finishProtection disables the units only when the cluster has them. In this order, a node that
// reboots after an interruption starts them in one way or the other.
func (o *proposal) finishProtection(r protect.Request, p *protect.Proposal, units []protect.Unit) (err error) {
	if p.Pushes != "" {
		err = o.pushFiles(p.Pushes)
	}
	if p.Softdog && err == nil {
		err = o.awaitSoftdog()
	}
	if p.Volume != "" && err == nil {
		err = o.finishVolume(r, p, units)
	}
	if err != nil {
		return &ExitError{Code: ExitTrouble, Err: fmt.Errorf("%s is not protected yet: %w", r.Unit, err)}
	}
	if p.Attaches {
		if err = o.attachAddress(p); err != nil {
			err = fmt.Errorf("%s does not follow %s yet: %w; see 'ha status', and repeat this command", p.Address, r.Unit, err)
		}
	}
	if units[0].IsProject() {
		o.awaitImages(units[0], p)
	}
	outcome := o.awaitProtection(r, p, units)
	if outcome.Problem != "" {
		err = errors.Join(err, p.Failure(r, outcome))
	}
	if err = errors.Join(err, disableUnits(o.cmd.Context(), units)); err != nil {
		return &ExitError{Code: ExitTrouble, Err: fmt.Errorf("the configuration was applied, but %w", err)}
	}
	for _, w := range outcome.Warnings {
		fmt.Fprintln(o.cmd.ErrOrStderr(), "warning:", w)
	}
	out := o.progress()
	if !*o.asJSON {
		fmt.Fprintf(out, "\n%s\n", p.Success(r, outcome))
	}
	readyText{out: out, style: styleOf(out)}.surveyAndList(o.cmd.Context(), p.Service)
	return nil
}

// editableCopy returns the running configuration as a file would have it.
func editableCopy(running *client.ConfigView) (*cluster.Config, error) {
	source := runningSource(running)
	if len(source.Text) == 0 {
		return &cluster.Config{}, nil
	}
	return config.Parse(source)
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
		if !slices.Contains([]string{cluster.UnitEnabled, cluster.AlreadyRuns, cluster.ShortTimeout, cluster.VRRPCaveat, cluster.ProjectLacks}, w.Code) {
			warnings = append(warnings, &config.Error{Summary: w.Summary, Hint: w.Hint, Code: w.Code})
		}
	}
	for _, text := range p.Warnings {
		warnings = append(warnings, &config.Error{Summary: text})
	}
	return warnings
}

// awaitProtection waits until the outcome is good and complete, or has had its time.
func (o *proposal) awaitProtection(r protect.Request, p *protect.Proposal, units []protect.Unit) (outcome protect.Outcome) {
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
	waitFor(o.cmd, verifyTime, until(func(ctx context.Context) bool {
		if time.Since(started) < leastVerifyTime {
			return false
		}
		judgeListeners(ctx, r, units, &outcome)
		return outcome.Problem == "" && !outcome.Pending
	}, "the checks on all nodes"))
	return outcome
}

// judgeListeners asks the holder where the units listen, now that it has the address.
func judgeListeners(ctx context.Context, r protect.Request, units []protect.Unit, outcome *protect.Outcome) {
	if r.Address == "" || outcome.Holder == "" {
		return
	}
	var now []protect.Unit
	for _, u := range units {
		hosts, err := askHosts(ctx, []protect.Host{{Name: outcome.Holder}}, client.UnitQuestion{Name: u.Name})
		if err != nil {
			outcome.Pending = true
			outcome.Warnings = append(outcome.Warnings, fmt.Sprintf("the ports of %s are not verified: %v", u.Name, err))
			return
		}
		now = append(now, protect.Unit{Name: u.Name, Hosts: hosts})
	}
	r.JudgeListeners(now, outcome)
}

// disableUnits notes in units that they are disabled.
func disableUnits(ctx context.Context, units []protect.Unit) (failures error) {
	for _, u := range units {
		failures = errors.Join(failures, disableUnit(ctx, u.Name, u.EnabledOn()))
		for i := range u.Hosts {
			u.Hosts[i].Enabled = false
		}
	}
	return failures
}

func disableUnit(ctx context.Context, unit string, nodes []string) (failures error) {
	for _, node := range nodes {
		if _, err := askUnit(ctx, node, client.UnitQuestion{Name: unit, Disable: true}); err != nil {
			remedy := "while the cluster runs it, run there: systemctl disable " + unit
			if cluster.NamesProject(unit) {
				remedy = "repeat this command"
			}
			failures = errors.Join(failures, fmt.Errorf("%s may still be enabled on %s (%w); %s", unit, node, err, remedy))
		}
	}
	return failures
}
