package daemon

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/relay"
	"linuxha/internal/driver/stream"
)

func (l *life) newRelay() *relay.Relay {
	return relay.New(relay.Options{
		Node: l.d.settings.Node, Connect: l.d.connectTarget, State: plugin.Watch(l.d),
		Receive: func(ctx context.Context, resource string) (net.Conn, error) {
			state, _ := l.d.State()
			r := state.Config.FindResource(resource)
			if r == nil {
				return nil, fmt.Errorf("%s is no longer configured", resource)
			}
			agent, _ := state.Config.FenceParams(r)
			return l.runner.Receive(ctx, agent, resource)
		},
	})
}

// connectTarget uses the first link that is up, so that administrators know which link the
// bandwidth limit has to suit.
func (d *Daemon) connectTarget(ctx context.Context, target string) (net.Conn, error) {
	state, local := d.State()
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
	conn, err := d.connect(ctx, &over, stream.ProtocolMigrate)
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// serveMigration passes a member's connection to the relay.
func (d *Daemon) serveMigration(conn *tls.Conn, peer string) {
	l := d.life.Load()
	if l == nil || !d.fromMember(conn, peer) {
		conn.Close()
		return
	}
	ctx, cancel := l.context()
	defer cancel()
	if err := l.relay.Serve(ctx, conn, peer); err != nil {
		d.log.Info("a migration's connection was refused or cut", "from", peer, "reason", err)
	}
}
