package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/agent/check"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// answerUnit inspects or disables a systemd unit for 'ha protect'.
func (d *Daemon) answerUnit(ctx context.Context, by string, q *client.UnitQuestion) (*client.UnitFacts, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*checkTime)
	defer cancel()
	l := d.life.Load()
	if l == nil {
		return nil, errors.New("it is not taking part in the cluster just now")
	}
	if q.Disable {
		return &client.UnitFacts{}, d.disableUnit(ctx, by, systemd.Unit(q.Name))
	}
	address, err := cluster.ParseAddress(q.Address)
	if err != nil {
		return nil, refusal(cluster.RefusedInvalid, "%v", err)
	}
	s, err := l.runner.InspectUnit(ctx, q.Name)
	if err != nil {
		return nil, err
	}
	facts := &client.UnitFacts{Installed: s.Loaded, Active: s.Active, Enabled: s.Enabled, Listens: s.Listens}
	facts.Interface, facts.AddressProblem = l.runner.VacantAddress(ctx, q.Address)
	facts.Check = check.Suggest(ctx, s.Listens, address.Addr(), q.Web)
	return facts, nil
}

func (d *Daemon) disableUnit(ctx context.Context, by, unit string) error {
	state, _ := d.State()
	if !slices.ContainsFunc(config.Uses(&state.Config), func(u config.Use) bool { return u.Agent.MayBeUnit() && systemd.Unit(u.Agent.Type) == unit }) {
		return refusal(cluster.RefusedNotFound, "no resource runs the unit %.60q", unit)
	}
	if err := d.announce(ctx, cluster.Event{Kind: "node", Text: fmt.Sprintf("%s disables %s at boot on %s", by, unit, d.settings.Node)}); err != nil {
		return err
	}
	return systemd.Disable(ctx, unit)
}
