package api

import (
	"context"
	"crypto/tls"
	"net/http"
	"runtime/debug"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/ops"
)

// guard serves a route to those who may call it.
func (s *server) guard(route route) http.HandlerFunc {
	serve := s.admitted(route.class, func(w http.ResponseWriter, r *http.Request) {
		if wantsGzip(r) {
			w = slowLine{w}
		}
		route.serve(s, s.writerFor(w, callerOf(r), &route), r)
	})
	if !route.early {
		serve = s.settled(serve)
	}
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		// Permissions are part of the state, so this comes first. Agents must not wait for the
		// node to rejoin, because that waits for their probes.
		s.awaitStart(r.Context(), route.class != lookup && !route.local && r.Header.Get(client.AgentHeader) == "")
		state, local := s.State()
		shown := s.proofOf(r)
		shown.signIns = &s.signIns
		c := shown.caller(state)
		c.filter = s.filter
		if no := s.refuses(&route, c, state); no != nil {
			if c.Role != "" { // strangers must not fill the disk
				s.log.Warn("a request is refused", "by", c.signature("", local.Node), "route", route.pattern)
			}
			refuse(w, no)
			return
		}
		if conn, ok := r.Context().Value(connKey{}).(*tls.Conn); ok && c.Role != "" {
			s.known(conn)
		}
		ctx, cancel := context.WithCancel(context.WithValue(r.Context(), callerKey{}, c))
		defer cancel()
		if r.Header.Get(client.RestoreHeader) == "1" {
			ctx = client.Restoring(ctx)
		}
		if r.Method == http.MethodGet && !c.proof.root {
			go func() { // an answer that goes on ends with the right to it
				s.whileAllowed(ctx, route, c.proof)
				cancel()
			}()
		}
		if c.Role != "" {
			defer s.logPanic(&route)
		}
		serve(w, r.WithContext(ctx))
	}
}

// logPanic makes a handler's panic visible: the HTTP server's own messages are logged at debug level only.
func (s *server) logPanic(route *route) {
	if cause := recover(); cause != nil {
		if cause != http.ErrAbortHandler {
			s.log.Error("internal error in a request; please report it", "route", route.pattern, "panic", cause, "stack", string(debug.Stack()))
		}
		panic(http.ErrAbortHandler)
	}
}

// refuses says why c may not call the route; nil if it may.
func (s *server) refuses(route *route, c Caller, state *cluster.State) *client.Refusal {
	switch {
	case slices.Contains(state.Access.Open, route.open):
		return nil
	case c.Role != "" && !c.proof.root && s.Excluded():
		return event.Refuse(cluster.RefusedNoQuorum, "this node was removed from the cluster or has missed a key rotation, so it cannot know whether this %s still has access: ask another node, or become root on this one", c.Kind)
	case c.Role != "" && c.Role.Includes(route.role):
		return nil
	case c.Role != "":
		return c.lacks(route.role, "this")
	case state.Lineage.ID == "":
		return event.Refuse(cluster.RefusedNoLeader, "this node has no state yet, so it cannot check permissions: try again, or ask another node")
	case c.Kind == cluster.UserRight:
		return event.Refuse(client.RefusedForbidden, "user %s has no access to this cluster: become root, or ask an administrator for 'ha access grant %[1]s'", c.Name)
	case c.Kind == cluster.SessionRight:
		return event.Refuse(client.RefusedUnknown,
			"this session has ended, or its sign-in URL was used, has expired or is for another node: "+
				"'ha web' prints a new one")
	case c.Kind != "":
		return event.Refuse(client.RefusedUnknown, "this %s is unknown, revoked or expired: an administrator grants access with 'ha access grant'", c.Kind)
	}
	return event.Refuse(client.RefusedUnknown, "send 'Authorization: Bearer TOKEN' or a certificate: an administrator creates a token with 'ha access grant NAME --token'")
}

func (c Caller) lacks(role cluster.AccessRole, what string) *client.Refusal {
	return c.forOps().Lacks(role, what)
}

func (c Caller) forOps() ops.Caller {
	return ops.Caller{Name: string(c.Kind) + " " + c.Name, Role: c.Role, Sees: func(cfg *cluster.Config) *cluster.Config { return visible(c, cfg) }}
}

// whileAllowed returns when p does not open the route any more, or ctx ends.
func (s *server) whileAllowed(ctx context.Context, route route, p proof) {
	for {
		changed := s.Changed()
		state, _ := s.State()
		c := p.caller(state)
		if s.refuses(&route, c, state) != nil {
			return
		}
		var expired <-chan time.Time
		if !c.Expires.IsZero() {
			expired = time.After(time.Until(c.Expires))
		}
		select {
		case <-changed:
		case <-expired:
		case <-ctx.Done():
			return
		}
	}
}
