package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func (d *Daemon) reloadDatabase(ctx context.Context, by, resource string) (*client.Reloaded, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	l := d.life.Load()
	if l == nil {
		return nil, errors.New("the daemon is restarting; try again")
	}
	if state, _ := d.State(); !slices.Contains(state.Agreed().Replicated(), resource) {
		return nil, event.Refuse(cluster.RefusedInvalid, "%.80q is not the server of a postgres block", resource)
	}
	text := fmt.Sprintf("%s reloads %s on %s", by, resource, d.settings.Node)
	if err := d.announce(ctx, cluster.Event{Kind: "resource", Resource: resource, Details: cluster.Ordered(by), Text: text}); err != nil {
		return nil, err
	}
	running, faults, err := l.runner.ReloadDatabase(ctx, resource)
	return &client.Reloaded{Running: running, NotInForce: faults}, err
}
