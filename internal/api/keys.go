package api

import (
	"context"
	"errors"
	"net/http"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func (s *server) rotateKeys(w http.ResponseWriter, r *http.Request) {
	var asked client.Rotation
	if !decode(w, r, &asked) {
		return
	}
	if asked.Finish && asked.RevokeCA {
		refuse(w, event.Refuse(cluster.RefusedInvalid, "finish creates no new keys and revoke_ca does: set only one of them"))
		return
	}
	if reply := s.Request(r.Context(), client.Request{Barrier: true}); reply.Err != nil { // it has to be known who is a member
		refuse(w, reply.Err)
		return
	}
	state, local := s.State()
	if state.FormatInUse() < cluster.FormatAccess {
		refuse(w, event.Refuse(cluster.RefusedConflict, cluster.AccessTooNew))
		return
	}
	// It goes on to its end when the client goes.
	done, err := s.RotateKeys(context.WithoutCancel(r.Context()), callerOf(r).signature("", local.Node), asked)
	if err != nil {
		kind := cluster.RefusedConflict
		if no, is := errors.AsType[*client.Refusal](err); is {
			kind = no.Kind
		}
		refuse(w, event.Refuse(kind, "%v", err))
		return
	}
	answer(w, http.StatusOK, done)
}
