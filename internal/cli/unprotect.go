package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cli/protect"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/view/readiness"
)

func newUnprotect() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "unprotect UNIT...|DIRECTORY",
		Short: "Hand a unit back to systemd, or a Compose project to Docker, without stopping it",
		Long: "Remove a systemd unit from the cluster, and leave it running. It is enabled at boot on the nodes where it runs. The virtual\n" +
			"IPs that 'ha protect' has added are removed, so first point their clients to a host's own address. Any other virtual IP\n" +
			"stays in the cluster, and no longer follows the unit.\n\n" +
			"The file systems of its group leave the cluster too, and stay mounted. The unit is then not enabled: the command prints the\n" +
			"lines to add to /etc/fstab first.\n\n" +
			"The data on a mirrored volume is first copied back to the serving node's own disk, for which the service stops. The volume\n" +
			"leaves the configuration, and its disks keep their content.\n\n" +
			"A Compose project gets its restart policy and its units back, unless a boot would start it without its file systems.\n\n" +
			"Every node must be online. The command refuses a unit that a group, colocation or order ties to any other resource, such as\n" +
			"DRBD. Name all units of a group together. If you interrupt it, run it again.\n\n" +
			"The exit code is 3 if the unit was removed, but has stopped or could not be enabled.",
		Example: "  ha unprotect nginx",
		Args:    cobra.MinimumNArgs(1),
	}
	o := addProposal(cmd)
	cmd.Flags().MarkHidden("allow-removal")
	cmd.Flags().MarkHidden("confirm-within")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		if *o.within > 0 {
			return usage("--confirm-within cannot be used here: a rollback would leave the unit enabled")
		}
		*o.allowRemoval = true
		args, err := withDirectories(args)
		if err != nil {
			return err
		}
		if proceed, err := o.leaveVolumes(args); !proceed {
			return err
		}
		return o.unprotect(args)
	}
	return cmd
}

// handover is the return of units to systemd.
type handover struct {
	units, nodes []string
	active       map[string][]string // the nodes that run each unit
	mounts       map[string][]string // the resources that stay mounted for each
	triggers     []string            // sockets, timers and paths that start them, and are no resources
	static       []string            // the units that cannot be enabled
	released     []string            // the nodes that were asked to
	submitted    bool                // all have agreed, so the removal was sent
}

func (o *proposal) unprotect(names []string) error {
	ctx, out := o.cmd.Context(), o.cmd.OutOrStdout()
	running, err := wholeConfig(ctx)
	if err != nil {
		return err
	}
	doc, err := config.Read(runningSource(running))
	if err != nil {
		return err
	}
	units := unitsNamed(doc.Config, names)
	removal, err := protect.Remove(doc.Config, units...)
	if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	h := &handover{units: units, mounts: removal.Mounts, active: map[string][]string{}}
	if err := h.inspect(o.cmd, removal); err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	o.show = func(plan *filePlan) {
		printChanges(out, styleOf(out), plan.Config, false)
		printSideEffects(out, plan, removal.Resources)
		fmt.Fprintln(out)
		for _, unit := range units {
			fmt.Fprintln(out, h.describe(unit))
		}
		printLosses(out, removal)
	}
	o.prepare = h.release
	if err := o.apply("the configuration without "+units[0], doc, running); err != nil || *o.dryRun {
		return h.undo(context.WithoutCancel(ctx), err)
	}
	if _, err = waitFor(o.cmd, protectTime, pendingWork()); err == nil {
		err = h.verify(ctx)
	}
	if err != nil {
		return &ExitError{Code: ExitTrouble, Err: fmt.Errorf("the configuration was applied, but %w", err)}
	}
	if !*o.asJSON {
		fmt.Fprintf(out, "The cluster no longer manages %s.\n", readiness.List(units))
		h.printBootSteps(out, removal.Fstab)
	}
	return nil
}

func unitsNamed(cfg *cluster.Config, names []string) (units []string) {
	for _, name := range names {
		units = append(units, protect.UnitOf(cfg, name))
	}
	return units
}

// printLosses shows what the clients lose.
func printLosses(out io.Writer, removal *protect.Removal) {
	for _, note := range removal.Notes {
		fmt.Fprintln(out, note)
	}
	for _, address := range removal.Addresses {
		fmt.Fprintf(out, "The virtual IP %s goes away: clients must use a host's own address.\n", address)
	}
}

func (h *handover) inspect(cmd *cobra.Command, removal *protect.Removal) error {
	status, err := awaitAllOnline(cmd, cluster.FormatGuard)
	if err != nil {
		return err
	}
	for _, s := range status.Services {
		if s.Unmanaged && slices.ContainsFunc(s.Members, func(id string) bool { return slices.Contains(removal.Resources, id) }) {
			return fmt.Errorf("%s is unmanaged or in maintenance; end that first", s.ID)
		}
	}
	for _, n := range status.Nodes {
		if n.Witness {
			continue
		}
		if n.Maintenance {
			return fmt.Errorf("%s is in maintenance; end that first", n.Name)
		}
		h.nodes = append(h.nodes, n.Name)
		for _, unit := range h.units {
			facts, err := askUnit(cmd.Context(), n.Name, client.UnitQuestion{Name: unit})
			if err != nil {
				return err
			}
			if facts.Active {
				h.active[unit] = append(h.active[unit], n.Name)
			}
			if facts.Static {
				h.static = append(h.static, unit)
			}
			for _, trigger := range facts.TriggeredBy {
				if !slices.Contains(h.units, trigger) && !slices.Contains(h.triggers, trigger) {
					h.triggers = append(h.triggers, trigger)
				}
			}
		}
	}
	h.addStaticMounts()
	return nil
}

// addStaticMounts counts a mount unit that cannot be enabled among the mounts of the other units.
func (h *handover) addStaticMounts() {
	isMount := func(unit string) bool { return strings.HasSuffix(unit, ".mount") }
	for _, mount := range h.static {
		for _, unit := range h.units {
			if isMount(mount) && !isMount(unit) && !slices.Contains(h.mounts[unit], mount) {
				h.mounts[unit] = append(h.mounts[unit], mount)
			}
		}
	}
}

func (h *handover) describe(unit string) string {
	nodes := readiness.List(h.active[unit])
	switch {
	case nodes == "":
		return unit + " runs on no node, and will not be started or enabled."
	case cluster.NamesProject(unit) && h.mounts[unit] != nil:
		return fmt.Sprintf("The project in %s keeps running on %s, with its file systems mounted. A boot will not mount them, so it gets no restart policy.", unit, nodes)
	case cluster.NamesProject(unit):
		return fmt.Sprintf("The project in %s keeps running on %s, and gets its restart policy back.", unit, nodes)
	case h.mounts[unit] != nil:
		return fmt.Sprintf("%s keeps running on %s, with its file systems mounted. A boot will not mount them, so it is not enabled.", unit, nodes)
	case slices.Contains(h.static, unit):
		return fmt.Sprintf("%s keeps running on %s. It has no [Install] section, so it starts at boot only if another unit wants it.", unit, nodes)
	}
	return fmt.Sprintf("%s keeps running on %s, and systemd will start it there at boot.", unit, nodes)
}

// printBootSteps shows how the units with mounts can start at boot.
func (h *handover) printBootSteps(out io.Writer, fstab map[string]string) {
	for _, node := range h.nodes {
		var units, projects, lines []string
		for _, unit := range h.units {
			if h.mounts[unit] == nil || !slices.Contains(h.active[unit], node) {
				continue
			}
			if cluster.NamesProject(unit) {
				projects = append(projects, unit)
			} else if !slices.Contains(h.static, unit) {
				units = append(units, unit)
			}
			for _, id := range h.mounts[unit] {
				line := cmp.Or(fstab[id], "(a line with the What, Where and Type of "+id+")")
				if !slices.Contains(lines, line) {
					lines = append(lines, line)
				}
			}
		}
		if lines != nil {
			fmt.Fprintf(out, "\nBefore %s reboots, add this to its /etc/fstab, and to that of no other host:\n  %s\n", node, strings.Join(lines, "\n  "))
			fmt.Fprintln(out, "A disk on iSCSI also needs the option _netdev.")
		}
		for _, directory := range projects {
			fmt.Fprintf(out, "Then run 'docker compose up -d --force-recreate' in %s there, or enable its unit again.\n", directory)
		}
		if units != nil {
			fmt.Fprintln(out, "Then run there: systemctl enable", settings.QuoteIfNeeded(units...))
		}
	}
	if len(h.mounts) > 0 && h.triggers != nil {
		fmt.Fprintln(out, "Other units could start the service without its data. On each host that does not mount that at boot, run:")
		fmt.Fprintln(out, "  systemctl disable --now", settings.QuoteIfNeeded(h.triggers...))
	}
}

// release precedes the removal, which would otherwise stop the units.
func (h *handover) release(ctx context.Context) error {
	for _, node := range h.nodes {
		h.released = append(h.released, node)
		for _, unit := range h.units {
			facts, err := askUnit(ctx, node, client.UnitQuestion{Name: unit, Release: true, Mounts: h.mounts[unit]})
			if err != nil {
				return err
			}
			if facts.Active != slices.Contains(h.active[unit], node) {
				return fmt.Errorf("%s has started or stopped on %s meanwhile; try again", unit, node)
			}
		}
	}
	h.submitted = true
	return nil
}

// undo takes the release back after a failure, unless the removal may still commit and would then stop the unit.
func (h *handover) undo(ctx context.Context, failure error) error {
	if no, refused := errors.AsType[*client.Refusal](failure); h.submitted && (!refused || no.Kind == client.RefusedTimeout) {
		return fmt.Errorf("%w\n%s keeps running; if 'ha status' still lists it, run this command again", failure, h.units[0])
	}
	for _, unit := range h.units {
		failure = errors.Join(failure, disableUnit(ctx, unit, h.released))
	}
	return failure
}

func (h *handover) verify(ctx context.Context) (failures error) {
	for _, unit := range h.units {
		for _, node := range h.active[unit] {
			facts, err := askUnit(ctx, node, client.UnitQuestion{Name: unit, FindData: cluster.NamesProject(unit)})
			switch hasMounts := h.mounts[unit] != nil; {
			case err != nil:
			case facts.Project != nil && !hasMounts && !restartsByItself(facts.Project):
				err = fmt.Errorf("the project in %s is stopped on %s, or lacks its restart policy; run there: docker compose up -d --force-recreate", unit, node)
			case hasMounts && !facts.Active:
				err = fmt.Errorf("%s is stopped on %s; make sure that its file systems are mounted there, and start it", unit, node)
			case !hasMounts && !(facts.Active && (facts.Enabled || facts.Static)):
				err = fmt.Errorf("%s is stopped or not enabled on %s; run there: systemctl enable --now %[1]s", unit, node)
			}
			failures = errors.Join(failures, err)
		}
	}
	return failures
}

// restartsByItself reports whether a project is known to run with the restart policies of its files.
func restartsByItself(p *client.ProjectFacts) bool { return p.Name != "" && p.Unrestarted == nil }
