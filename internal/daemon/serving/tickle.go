package serving

import (
	"context"
	"encoding/json"
	"net"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/driver/stream"
	"linuxha/internal/driver/tickle"
)

func (sv *Serving) newTickler() *tickle.Tickler {
	return tickle.New(tickle.Options{
		Node: sv.Node, State: plugin.Watch(sv.Daemon), Log: sv.Log,
		Send: func(ctx context.Context, to *cluster.Member, lists tickle.Lists) error {
			return plugin.Ask(ctx, sv.Daemon, to, stream.ProtocolClients, lists, &struct{}{})
		},
	})
}

// serveClients takes the connections to a member's virtual IPs.
func (sv *Serving) serveClients(ctx context.Context, conn net.Conn, peer string) {
	var lists tickle.Lists
	if !sv.readQuestion(conn, peer, &lists) {
		return
	}
	if sv.tickler.Receive(ctx, peer, lists) {
		_ = json.NewEncoder(conn).Encode(struct{}{}) // without it the peer sends them again
	}
}
