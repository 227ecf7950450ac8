package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/fitness"
)

// reloadTime applies to each unit.
const reloadTime = 100 * time.Second

var errRestarting = errors.New("the daemon is restarting")

// liveService implements Service with this node's units and checks.
type liveService struct{ *Host }

func (f liveService) primitives(resource string) (*cluster.State, []*cluster.Resource) {
	state, _ := f.Daemon.State()
	if r := state.Config.FindResource(resource); r != nil {
		return state, r.Primitives()
	}
	return state, nil
}

func (f liveService) Validate(ctx context.Context, resource string) (note string, err error) {
	rt := f.Runtime()
	if rt == nil {
		return "", errRestarting
	}
	state, primitives := f.primitives(resource)
	validations := rt.Validator.Validations(state)
	for _, r := range primitives {
		v, ok := validations[r.ID]
		if !ok {
			continue
		}
		result, err := v.Require()
		rt.Validator.NoteValidation(ctx, r.ID, result)
		switch {
		case err != nil:
			return "", fmt.Errorf("validate fails for %s: %w", r.ID, err)
		case result.State != cluster.ValidationPassed:
			note = "not validated (" + result.Reason + ")"
		case note == "":
			note = Validated
		}
	}
	return note, nil
}

func (f liveService) Reload(ctx context.Context, resource string, units Units, ran []string) (result Reloaded, err error) {
	rt := f.Runtime()
	if rt == nil {
		return result, errRestarting
	}
	state, primitives := f.primitives(resource)
	if units.Listed {
		primitives = nil
	}
	// One failure must not keep the other units from loading restored files.
	for _, unit := range units.Names {
		if owners := primitivesOfUnit(state, unit); owners != nil {
			primitives = append(primitives, owners...)
			continue
		}
		err = cmp.Or(err, rt.reloadBackEnd(ctx, unit, slices.Contains(ran, unit), &result))
	}
	for _, r := range primitives {
		err = cmp.Or(err, rt.reloadPrimitive(ctx, state, f.Node, r, &result))
	}
	return result, err
}

func primitivesOfUnit(state *cluster.State, unit string) (primitives []*cluster.Resource) {
	state.Config.EachPath(func(path []*cluster.Resource) {
		if r := path[len(path)-1]; cluster.RunsUnit(&state.Config, r, unit) {
			primitives = append(primitives, r)
		}
	})
	return primitives
}

func (rt *Runtime) reloadBackEnd(ctx context.Context, unit string, ran bool, result *Reloaded) error {
	ctx, cancel := context.WithTimeout(ctx, reloadTime)
	defer cancel()
	before, err := rt.Systemd.BackEnd(ctx, unit)
	if err != nil {
		return err
	}
	reloaded, restarted, err := rt.Systemd.ReloadOrRestart(ctx, unit, ran)
	switch {
	case err != nil && before.Failing: // that says nothing about the files, and must not keep a node from catching up
		result.Failed = append(result.Failed, unit)
		return nil
	case reloaded:
		result.Units = append(result.Units, unit)
	case restarted:
		result.Restarted = append(result.Restarted, unit)
	}
	return err
}

func (rt *Runtime) reloadPrimitive(ctx context.Context, state *cluster.State, node string, r *cluster.Resource, result *Reloaded) error {
	ctx, cancel := context.WithTimeout(ctx, reloadTime)
	defer cancel()
	agent, _ := state.Config.ParamsOf(r)
	needsGrant := !state.Agreed().Stateless(r.ID)
	reloaded, err := rt.ReloadUnit(ctx, agent, needsGrant)
	self := state.Member(node)
	starting := agent.Class != "systemd" && self != nil && self.MayRun(r.ID) // a unit that starts is reloaded
	switch active, _ := rt.Checks.Runs(r.ID); {
	case reloaded:
		result.Units = append(result.Units, agent.Type)
	case (active || starting) && agent != cluster.VirtualIPAgent:
		result.Stale = append(result.Stale, r.ID)
	}
	return err
}

// Serves goes by the last known placement if there is no quorum.
func (f liveService) Serves(resource, node string) bool {
	state, local := f.Daemon.State()
	if !local.Quorate {
		return f.Load(resource, node) > 0
	}
	return fitness.In(state).Serves(state.Agreed().ServiceOf(resource), node)
}

// Load counts the resource and its virtual IPs.
func (f liveService) Load(resource, node string) (load int) {
	view := f.View()
	state := view.State
	m, service := state.Member(node), state.Agreed().ServiceOf(resource)
	if m == nil || service == nil {
		return 0
	}
	if slices.ContainsFunc(service.Parts, m.MayRun) {
		load++
	}
	for _, ip := range state.Config.VirtualIPs() {
		own := state.Agreed().ServiceOf(ip.ID)
		holds := slices.Contains(view.Holders(ip.ID), node) || own != nil && !own.VRRP && m.MayRun(ip.ID)
		if holds && (ip.Serves == "" || state.Agreed().ServiceOf(ip.Serves) == service) { // without serves, a colocation may tie them
			load++
		}
	}
	return load
}
