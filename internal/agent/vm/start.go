package vm

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/digitalocean/go-libvirt"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// start creates the guest paused, and resumes it once its process is known. A request that libvirt
// completes after the start has timed out thus never gives a running guest that a stop has missed.
func (a *Agent) start(ctx context.Context, g *guest, params builtin.VMParams) event.Result {
	if result := a.monitor(ctx, g, params, true); result.Code != cluster.CodeNotRunning {
		return result
	}
	domain, err := validate(params)
	if params.Err != nil || params.Definition == "" {
		return event.Result{Code: cluster.CodeNotConfigured, Reason: err.Error()}
	} else if err != nil { // another node's copy of the file may be intact
		return event.Result{Code: cluster.CodeArgs, Reason: err.Error()}
	}
	if err := a.boot(ctx, g, domain.UUID, params.Definition); err != nil {
		if ctx.Err() != nil {
			return failed(err)
		}
		return event.Result{Code: cluster.CodeError, Reason: err.Error()}
	}
	return event.Result{}
}

func (a *Agent) boot(ctx context.Context, g *guest, uuid, definition string) error {
	a.setStarting(g, true)
	defer a.setStarting(g, false)
	definition, err := a.complete(uuid, definition)
	if err == nil {
		definition, err = withMark(definition, mark{Resource: g.name, ResumeOn: a.host.Node})
	}
	if err != nil {
		return err
	}
	s, err := a.awaitLibvirt(ctx)
	if err != nil {
		return err
	}
	defer s.end()
	if !s.awaitInactive(uuid) && len(a.processesOf(uuid)) == 0 {
		s.DomainDestroy(domainOf(uuid)) // libvirt has missed the end; if this does not help, the next call fails
	}
	if _, err := s.DomainCreateXML(definition, libvirt.DomainStartPaused); err != nil {
		return explain(err)
	}
	if q, err := a.find(g, definition); err != nil {
		return err
	} else if q == nil {
		return fmt.Errorf("libvirt has created the guest, but no QEMU process has the UUID %s", uuid)
	}
	_, err = s.release(uuid, g.name)
	return err
}

// awaitLibvirt connects to the local libvirt, and gives it a moment if it is just starting.
func (a *Agent) awaitLibvirt(ctx context.Context) (*session, error) {
	for deadline := time.Now().Add(patience); ; {
		s, err := a.connect(ctx)
		if !errors.Is(err, errNotRunning) || time.Now().After(deadline) || !cadence.Sleep(ctx, retryPause) {
			return s, err
		}
	}
}

func (a *Agent) setStarting(g *guest, starting bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	g.starting = starting
}
