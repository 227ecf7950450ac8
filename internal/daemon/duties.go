package daemon

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"slices"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/driver/stream"
)

// checkProtocols fails unless featureProtocols lists each server of the features, and lists it once.
func checkProtocols(all []plugin.Duties) error {
	var served []string
	for _, duties := range all {
		served = slices.AppendSeq(served, maps.Keys(duties.Servers))
	}
	slices.Sort(served)
	if listed := slices.Sorted(slices.Values(featureProtocols)); !slices.Equal(served, listed) {
		return fmt.Errorf("the features serve the protocols %v, but the listener offers %v", served, listed)
	}
	return nil
}

// startTasks starts those of all features. ctx ends with this run of the core.
func (l *coreRun) startTasks(ctx context.Context) {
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
		l := d.coreRun.Load()
		if l == nil || !d.fromMember(conn, peer) {
			return
		}
		ctx, cancel := l.context()
		defer cancel()
		for _, duties := range l.duties {
			if serve := duties.Servers[protocol]; serve != nil {
				serve(ctx, conn, peer)
				return
			}
		}
	}
}

// askFeatures passes a request to this host on to the feature that answers it.
func (d *Daemon) askFeatures(ctx context.Context, q client.HostQuestion, view *client.HostView) error {
	l := d.coreRun.Load()
	if l == nil {
		return errNotTakingPart
	}
	for _, duties := range l.duties {
		if duties.Answer == nil {
			continue
		}
		if answered, err := duties.Answer(ctx, q, view); answered {
			return err
		}
	}
	return errors.New("no feature of its daemon answers this request")
}
