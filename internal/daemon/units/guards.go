package units

import (
	"context"
	"path/filepath"
	"slices"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/compat/migrate/host"
	"linuxha/internal/compat/migrate/steps"
	"linuxha/internal/config"
)

// guardPause is how often the guards are renewed: a unit can get new parts, and a rule can begin a maintenance.
const guardPause = time.Minute

// guardInputs is what the guards depend on, besides the time and the units themselves.
type guardInputs struct {
	revision             uint64
	maintenance, removed bool
}

// guardUnits keeps the drop-ins of the exclusive units in step with the configuration.
func (u *Units) guardUnits(ctx context.Context) {
	var applied guardInputs
	var renewal <-chan time.Time
	due := true
	for {
		changed := u.o.Daemon.Changed()
		state, local := u.o.Daemon.State()
		inputs := guardInputs{state.Revision, state.InMaintenance(local.Incarnation), local.Removed != ""}
		// Before that format, the node may return to a release that writes no markers.
		current := plugin.ReportingMember(state, local) != nil && state.FormatInUse() >= cluster.FormatExclusiveUnits
		if (current || inputs.removed) && (due || inputs != applied) {
			var uses []systemd.Use
			if !inputs.removed && !u.leavesUnitsToPacemaker(state) {
				uses = unitUses(state, local.Incarnation, time.Now(), u.o.Runner.Unit)
			}
			applied, due, renewal = inputs, false, nil
			mayChange := slices.ContainsFunc(uses, func(use systemd.Use) bool { return use.Exclusive || use.Lifted })
			if done := u.applyGuards(ctx, uses); !done || mayChange {
				renewal = time.After(guardPause)
			}
		}
		select {
		case <-changed:
		case <-renewal:
			due = true
		case <-ctx.Done():
			if u.leavesUnitsToPacemaker(state) {
				u.removeGuards()
			}
			return
		}
	}
}

func (u *Units) applyGuards(ctx context.Context, uses []systemd.Use) (done bool) {
	ctx, cancel := context.WithTimeout(ctx, guardPause)
	defer cancel()
	why := ""
	if err := u.guard(ctx, uses); err != nil {
		why = err.Error()
	}
	u.guardError.Store(why)
	return why == ""
}

// removeGuards is for an administrator who completes an interrupted 'ha migrate back' by hand. After any
// other stop they stay, because the other nodes still run the units.
func (u *Units) removeGuards() {
	ctx, cancel := context.WithTimeout(context.Background(), guardPause)
	defer cancel()
	if err := systemd.RemoveGuards(ctx); err != nil {
		u.o.Log.Error("cannot remove the drop-ins of the exclusive units", "error", err)
	}
}

// leavesUnitsToPacemaker reports whether 'ha migrate' has handed the services back, or not yet taken them.
func (u *Units) leavesUnitsToPacemaker(state *cluster.State) bool {
	record, _ := u.o.Handover() // 'ha migrate' reports a damaged file
	phase := steps.Phase(record.Phase)
	return phase != steps.None && !phase.WithHA() && host.Paused(&state.Config)
}

// unitUses returns the units that a node may run, each once.
func unitUses(s *cluster.State, self cluster.Incarnation, now time.Time, unitOf func(cluster.Agent) string) (uses []systemd.Use) {
	if s.IsWitness(s.Member(self.Node)) {
		return nil
	}
	options := s.Config.At(now)
	paused := options.Cluster().Maintenance || s.InMaintenance(self)
	permanent := s.Config // 'ha resource ban' often moves a service, so that node still needs its guard
	permanent.Locations = slices.DeleteFunc(slices.Clone(permanent.Locations), func(l cluster.Location) bool {
		return l.ID == cluster.Hold{Resource: l.Resource, Node: l.Node}.Constraint()
	})
	for _, u := range config.Uses(&permanent) {
		if u.Agent == cluster.ComposeAgent {
			meta := options.Resource(cluster.PathTo(s.Config.Resources, u.Resource))
			spec, _, _ := builtin.ParseCompose(u.Params) // The configuration's check has reported an error.
			for _, unit := range spec.Units {
				uses = append(uses, systemd.Use{Unit: unit, Exclusive: true, Replaced: true, Lifted: paused || meta.Maintenance || !meta.Managed})
			}
		}
		unit := unitOf(u.Agent)
		directory := cluster.Value([]cluster.AttrSet{{Pairs: u.Params}}, "directory")
		bypassed := cluster.MountsDirectly(u.Agent) && filepath.IsAbs(directory) && cluster.InspectsStorage(s, u.Resource)
		if bypassed {
			unit = systemd.MountUnitName(directory)
		}
		if unit == "" || !u.MayRun(self.Node) {
			continue
		}
		i := slices.IndexFunc(uses, func(known systemd.Use) bool { return known.Unit == unit })
		if i < 0 {
			i, uses = len(uses), append(uses, systemd.Use{Unit: unit, Exclusive: true, Bypassed: bypassed})
		}
		meta := options.Resource(cluster.PathTo(s.Config.Resources, u.Resource))
		uses[i].Exclusive = uses[i].Exclusive && s.Exclusive(u.Resource)
		uses[i].Unmanaged = !meta.Managed
		uses[i].Lifted = uses[i].Lifted || paused || meta.Maintenance || !meta.Managed
	}
	return uses
}
