package daemon

import (
	"context"
	"crypto/tls"

	"linuxha/internal/driver/stream"
)

// startTasks starts those of all features. ctx ends with this life.
func (l *life) startTasks(ctx context.Context) {
	for _, duties := range l.duties {
		for _, task := range duties.Tasks {
			l.working.Go(func() { task(ctx) })
		}
		for _, task := range duties.Detached {
			go task(ctx)
		}
	}
}

// serveFeature returns the handler that passes a member's connections to the server of a protocol.
func (d *Daemon) serveFeature(protocol string) stream.Handler {
	return func(conn *tls.Conn, peer string) {
		defer conn.Close()
		l := d.life.Load()
		if l == nil || !d.fromMember(conn, peer) {
			return
		}
		ctx, cancel := l.context()
		defer cancel()
		for _, duties := range l.duties {
			if serve := duties.Servers[protocol]; serve != nil {
				serve(ctx, conn, peer)
			}
		}
	}
}
