package daemon

import (
	"context"
	"crypto/tls"
	"encoding/json"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/driver/stream"
	"linuxha/internal/driver/tickle"
)

func (d *Daemon) newTickler() *tickle.Tickler {
	return tickle.New(tickle.Options{
		Node: d.settings.Node, State: plugin.Watch(d), Log: d.log,
		Send: func(ctx context.Context, to *cluster.Member, lists tickle.Lists) error {
			return plugin.Ask(ctx, d, to, stream.ProtocolClients, lists, &struct{}{})
		},
	})
}

func (l *life) runTickler() {
	ctx, cancel := l.context()
	defer cancel()
	l.tickler.Run(ctx)
}

// serveClients takes the connections to a member's virtual IPs.
func (d *Daemon) serveClients(conn *tls.Conn, peer string) {
	defer conn.Close()
	var lists tickle.Lists
	l := d.life.Load()
	if l == nil || !d.readQuestion(conn, peer, &lists) {
		return
	}
	ctx, cancel := l.context()
	defer cancel()
	if l.tickler.Receive(ctx, peer, lists) {
		_ = json.NewEncoder(conn).Encode(struct{}{}) // without it the peer sends them again
	}
}
