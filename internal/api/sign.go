package api

import (
	"context"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/ops"
)

// Request sends log commands, with events for those that would not record who sent them.
func (s *server) Request(ctx context.Context, r client.Request) event.Reply {
	return s.submit(ctx, r, func(by string) []cluster.Command {
		r.By = by
		return ops.AuditCommands(&r, callerIn(ctx).proof.root)
	})
}

// submit is the way of every change from a route to the daemon. It signs the request with who
// has asked and from where, and adds the events that audit returns for that signature.
func (s *server) submit(ctx context.Context, r client.Request, audit func(by string) []cluster.Command) event.Reply {
	c := callerIn(ctx)
	if r.ForceQuorum && !c.proof.root {
		return event.Reply{Err: event.Refuse(client.RefusedForbidden, "only root on the node itself can force quorum: permissions cannot be verified without quorum")}
	}
	if no := s.stillEntitled(ctx, c); no != nil {
		return event.Reply{Err: no}
	}
	state, local := s.State()
	ops.Sign(&r, c.signature(r.By, local.Node))
	for _, x := range r.Commands {
		// An older leader would not even see what is asked of it.
		if no := state.TooNew(&x); no != nil {
			return event.Reply{Err: event.Refuse(no.Kind, "%s", no.Text)}
		}
	}
	if r.Fence != nil && r.Fence.Reason != "" {
		r.Fence.Reason += " (" + r.By + ")"
	}
	r.Commands = slices.Concat(r.Commands, audit(r.By))
	reply := s.Daemon.Request(ctx, r)
	if e := ops.AuditWithoutCommand(&r); e != nil && reply.Err == nil {
		if told := s.Daemon.Request(ctx, client.Request{By: r.By, Commands: []cluster.Command{{Event: e}}}); told.Err != nil {
			s.log.Warn("a request is missing from the event log", "order", e.Text, "error", told.Err)
		}
	}
	return reply
}

// stillEntitled checks the caller's right against a state that a majority vouches for: a node
// that was cut off may not have heard yet that it was revoked.
func (s *server) stillEntitled(ctx context.Context, c Caller) *client.Refusal {
	if c.proof.root {
		return nil
	}
	if reply := s.Daemon.Request(ctx, client.Request{Barrier: true}); reply.Err != nil {
		return reply.Err
	}
	if state, _ := s.State(); !c.proof.caller(state).Role.Includes(c.Role) {
		return event.Refuse(client.RefusedForbidden, "%s %s no longer has the role %s", c.Kind, c.Name, c.Role)
	}
	return nil
}
