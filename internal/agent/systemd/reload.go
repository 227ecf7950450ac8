package systemd

import (
	"context"
	"errors"

	"github.com/coreos/go-systemd/v22/dbus"

	"linuxha/internal/cluster"
)

// ReloadIfActive has a unit read its files again, unless it is down or has no reload.
func (a *Agent) ReloadIfActive(ctx context.Context, name string) (reloaded bool, err error) {
	unit := Unit(name)
	properties, err := a.properties(ctx, unit)
	if state, _ := properties["ActiveState"].(string); err != nil || down(state) || properties["CanReload"] != true {
		return false, err
	}
	if result := a.job(ctx, "reload", unit, (*dbus.Conn).ReloadUnitContext); result.Code != cluster.CodeOK {
		return false, errors.New(result.Reason)
	}
	return true, nil
}
