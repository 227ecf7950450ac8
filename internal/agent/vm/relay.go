package vm

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/relay"
	"linuxha/internal/driver/stream"
)

// newRelay returns the driver that carries migrations over the cluster's port, and checks their grants.
func (a *Agent) newRelay() *relay.Relay {
	return relay.New(relay.Options{Node: a.host.Node, State: plugin.Watch(a.host.Daemon), Connect: a.connectTarget, Receive: a.admit})
}

// admit opens the local end of a connection whose grant the relay has checked.
func (a *Agent) admit(ctx context.Context, resource string) (net.Conn, error) {
	state := a.host.State()
	r := state.Config.FindResource(resource)
	if r == nil {
		return nil, fmt.Errorf("%s is no longer configured", resource)
	}
	if agent, _ := state.Config.ParamsOf(r); agent != cluster.VMAgent {
		return nil, fmt.Errorf("the agent %s does not migrate over the cluster's port", agent)
	}
	return a.receive(ctx, resource)
}

// connectTarget uses the first link that is up, so that administrators know which link the
// bandwidth limit has to suit.
func (a *Agent) connectTarget(ctx context.Context, target string) (net.Conn, error) {
	state, local := a.host.Daemon.State()
	m := state.Member(target)
	if m == nil {
		return nil, errors.New("it is not a member of the cluster")
	}
	over := *m
	for _, p := range local.Peers {
		i := slices.IndexFunc(p.Links, func(l event.LinkView) bool { return l.Up && l.Link < len(m.Links) })
		if p.Node == target && i >= 0 {
			over.Links = []string{m.Links[p.Links[i].Link]}
		}
	}
	return a.host.Daemon.Dial(ctx, &over, stream.ProtocolMigrate)
}

// serveMigration passes a member's connection to the relay.
func (a *Agent) serveMigration(ctx context.Context, conn net.Conn, peer string) {
	if err := a.relay.Serve(ctx, conn, peer); err != nil {
		a.host.Log.Info("a migration's connection was refused or cut", "from", peer, "reason", err)
	}
}
