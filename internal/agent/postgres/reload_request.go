package postgres

import (
	"context"
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Duties implements plugin.Feature.
func (a *Agent) Duties() plugin.Duties { return plugin.Duties{Answer: a.answerHost} }

func (a *Agent) answerHost(ctx context.Context, q client.HostQuestion, view *client.HostView) (answered bool, err error) {
	if q.Reload == "" {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, plugin.QuestionTime)
	defer cancel()
	view.Reloaded, err = a.reloadOnRequest(ctx, q.By, q.Reload)
	return true, err
}

// reloadOnRequest records who has asked, and then has this node's server of a database read its files again.
func (a *Agent) reloadOnRequest(ctx context.Context, by, resource string) (*client.Reloaded, error) {
	if !slices.Contains(a.host.State().Agreed().Replicated(), resource) {
		return nil, event.Refuse(cluster.RefusedInvalid, "%.80q is not the server of a postgres block", resource)
	}
	text := fmt.Sprintf("%s reloads %s on %s", by, resource, a.host.Node)
	audit := &cluster.Event{Kind: "resource", Node: a.host.Node, Resource: resource, Details: cluster.Ordered(by), Text: text}
	if err := a.host.Daemon.Commit(ctx, cluster.Command{Event: audit}); err != nil {
		return nil, err
	}
	running, faults, err := a.Reload(ctx, resource)
	return &client.Reloaded{Running: running, NotInForce: faults}, err
}
