package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cli/protect"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/view/readiness"
)

func newUnprotect() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "unprotect UNIT...",
		Short: "Hand a unit back to systemd without stopping it",
		Long: "Remove a systemd unit from the cluster, and leave it running. It is enabled at boot on the nodes where it runs. Its virtual\n" +
			"IPs are removed, so first point its clients to a host's own address.\n\n" +
			"Every node must be online. The command refuses a unit that a group, colocation or order ties to another resource, such as a\n" +
			"file system. Name all units of a group together. If you interrupt it, run it again.\n\n" +
			"The exit code is 3 if the unit was removed, but is not running and enabled where it ran.",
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
		return o.unprotect(args)
	}
	return cmd
}

// handover is the return of units to systemd.
type handover struct {
	units, nodes []string
	active       map[string][]string // the nodes that run each unit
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
	var units []string
	for _, name := range names {
		units = append(units, protect.UnitOf(doc.Config, name))
	}
	removal, err := protect.Remove(doc.Config, units...)
	if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	h := &handover{units: units, active: map[string][]string{}}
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
		for _, note := range removal.Notes {
			fmt.Fprintln(out, note)
		}
		for _, address := range removal.Addresses {
			fmt.Fprintf(out, "The virtual IP %s goes away: clients must use a host's own address.\n", address)
		}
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
	}
	return nil
}

func (h *handover) inspect(cmd *cobra.Command, removal *protect.Removal) error {
	status, err := awaitAllOnline(cmd, cluster.FormatCheckVerify)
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
		}
	}
	return nil
}

func (h *handover) describe(unit string) string {
	nodes := readiness.List(h.active[unit])
	switch {
	case nodes == "":
		return unit + " runs on no node, and will not be started or enabled."
	case slices.Contains(h.static, unit):
		return fmt.Sprintf("%s keeps running on %s. It has no [Install] section, so it starts at boot only if another unit wants it.", unit, nodes)
	}
	return fmt.Sprintf("%s keeps running on %s, and systemd will start it there at boot.", unit, nodes)
}

// release precedes the removal, which would otherwise stop the units.
func (h *handover) release(ctx context.Context) error {
	for _, node := range h.nodes {
		h.released = append(h.released, node)
		for _, unit := range h.units {
			facts, err := askUnit(ctx, node, client.UnitQuestion{Name: unit, Release: true})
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
			facts, err := askUnit(ctx, node, client.UnitQuestion{Name: unit})
			if err == nil && !(facts.Active && (facts.Enabled || facts.Static)) {
				err = fmt.Errorf("%s is stopped or not enabled on %s; run there: systemctl enable --now %[1]s", unit, node)
			}
			failures = errors.Join(failures, err)
		}
	}
	return failures
}
