package vm

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/digitalocean/go-libvirt"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// receive connects the source of a migration to this node's libvirt.
func (a *Agent) receive(ctx context.Context, resource string) (net.Conn, error) {
	uuid := anyUUID // if this daemon has not read the definition yet
	if last, known := a.lastUUIDs.Load(resource); known {
		uuid = last.(string)
	}
	err, answered := plugin.Within(ctx, func() error { return saveTPMs(uuid) })
	if !answered {
		err = context.Cause(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot save the TPM state that the migration would overwrite on %s: %w", a.host.Node, err)
	}
	conn, err := a.dial(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w on %s", err, a.host.Node)
	}
	return conn, nil
}

// migrateFrom takes over a guest, and resumes it unless the source has. The cluster runs it only
// after migrate_to has succeeded, so the source's process is gone.
func (a *Agent) migrateFrom(ctx context.Context, g *guest) (outcome event.Result) {
	defer func() { a.reportEnd(g, outcome) }()
	for began := time.Now(); ; {
		q, err := a.find(g, "")
		if err != nil {
			return failed(err)
		}
		if q == nil {
			return event.Result{Code: cluster.CodeError, Reason: "the migrated guest has no process on this node"}
		}
		// The source resumes it unless this libvirt fails, which inspect takes seconds to find out.
		if saved, _ := a.savedStates(); a.held(saved[q.uuid]) {
			a.report(g, func(c *cluster.ResourceCondition) { c.FrozenSince = began })
		}
		s, err := a.inspect(ctx, q)
		a.reportLibvirt(g, err)
		if known := err == nil || s.DomainState != libvirt.DomainNostate; known && !a.held(s) {
			return event.Result{}
		}
		if err == nil {
			err = a.ask(ctx, func(s *session) error { _, err := s.release(q.uuid, g.name); return err })
		}
		if err == nil {
			return event.Result{}
		}
		if !cadence.Sleep(ctx, retryPause) {
			return failed(fmt.Errorf("the guest has arrived, but may still be paused: %w", err))
		}
	}
}
