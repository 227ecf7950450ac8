package postgres

import (
	"context"
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// ReloadOnRequest has this node's server of a database read its files again, after announce has recorded
// who asked for that.
func (a *Agent) ReloadOnRequest(ctx context.Context, by, resource string, announce func(context.Context, cluster.Event) error) (*client.Reloaded, error) {
	if !slices.Contains(a.host.State().Agreed().Replicated(), resource) {
		return nil, event.Refuse(cluster.RefusedInvalid, "%.80q is not the server of a postgres block", resource)
	}
	text := fmt.Sprintf("%s reloads %s on %s", by, resource, a.host.Node)
	if err := announce(ctx, cluster.Event{Kind: "resource", Resource: resource, Details: cluster.Ordered(by), Text: text}); err != nil {
		return nil, err
	}
	running, faults, err := a.Reload(ctx, resource)
	return &client.Reloaded{Running: running, NotInForce: faults}, err
}
