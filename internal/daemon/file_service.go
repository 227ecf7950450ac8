package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/daemon/files"
	"linuxha/internal/policy/fitness"
)

const reloadTime = 100 * time.Second

var errRestarting = errors.New("the daemon is restarting")

// fileService is the resource of a files block, as package files needs it.
type fileService struct{ d *Daemon }

func (f fileService) primitives(resource string) (*cluster.State, []*cluster.Resource) {
	state, _ := f.d.State()
	if r := state.Config.FindResource(resource); r != nil {
		return state, r.Primitives()
	}
	return state, nil
}

func (f fileService) Validate(ctx context.Context, resource string) (note string, err error) {
	l := f.d.life.Load()
	if l == nil {
		return "", errRestarting
	}
	state, primitives := f.primitives(resource)
	validations := l.validations(state)
	for _, r := range primitives {
		v, ok := validations[r.ID]
		if !ok {
			continue
		}
		result, err := v.Require()
		if result != l.validator.Results()[r.ID] { // or the status would lag by minutes
			l.validate(ctx, r.ID)
		}
		switch {
		case err != nil:
			return "", fmt.Errorf("validate fails for %s: %w", r.ID, err)
		case result.State != cluster.ValidationPassed:
			note = "not validated (" + result.Reason + ")"
		case note == "":
			note = "validated"
		}
	}
	return note, nil
}

func (f fileService) Reload(ctx context.Context, resource string) (result files.Reloaded, err error) {
	l := f.d.life.Load()
	if l == nil {
		return result, errRestarting
	}
	ctx, cancel := context.WithTimeout(ctx, reloadTime)
	defer cancel()
	state, primitives := f.primitives(resource)
	self := state.Member(f.d.settings.Node)
	for _, r := range primitives {
		agent, _ := state.Config.FenceParams(r)
		reloaded, err := l.runner.ReloadUnit(ctx, agent)
		starting := agent.Class != "systemd" && self != nil && self.MayRun(r.ID) // a unit that starts is reloaded
		switch active, _ := l.checks.Runs(r.ID); {
		case err != nil:
			return result, err
		case reloaded:
			result.Any = true
		case (active || starting) && agent != cluster.VirtualIPAgent:
			result.Stale = append(result.Stale, r.ID)
		}
	}
	return result, nil
}

// Serves goes by the last known placement if there is no quorum.
func (f fileService) Serves(resource, node string) bool {
	state, local := f.d.State()
	if !local.Quorate {
		return f.Load(resource, node) > 0
	}
	return fitness.In(state).Serves(state.Agreed().ServiceOf(resource), node)
}

// Load counts the resource and its virtual IPs.
func (f fileService) Load(resource, node string) (load int) {
	view := f.d.View()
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
