package api

import (
	"context"
	"errors"
	"net/http"

	"linuxha/internal/cluster"
)

// Rotation asks for new keys.
type Rotation struct {
	// Away are members that are not online and may fetch the new keys when they return.
	Away []string `json:"away,omitempty"`
	// RevokeCA switches the API to the new CA at once. Otherwise it keeps the previous one until Finish.
	RevokeCA bool `json:"revoke_ca,omitempty"`
	// Finish makes no new keys, and switches the API to the CA of the last rotation.
	Finish bool `json:"finish,omitempty"`
}

// Rotated tells which members have the new keys, and which have yet to fetch them.
type Rotated struct {
	Nodes []string `json:"nodes"`
	Away  []string `json:"away"`
	// PreviousCA: the API still uses the CA that its clients knew before.
	PreviousCA bool `json:"previous_ca,omitempty"`
}

func (s *server) rotateKeys(w http.ResponseWriter, r *http.Request) {
	var asked Rotation
	if !decode(w, r, &asked) {
		return
	}
	if asked.Finish && asked.RevokeCA {
		refuse(w, refusal(cluster.RefusedInvalid, "finish makes no new keys and revoke_ca does: set only one of them"))
		return
	}
	if reply := s.Request(r.Context(), Request{Barrier: true}); reply.Err != nil { // it has to be known who is a member
		refuse(w, reply.Err)
		return
	}
	state, local := s.State()
	if state.FormatInUse() < cluster.FormatAccess {
		refuse(w, refusal(cluster.RefusedConflict, cluster.AccessTooNew))
		return
	}
	// It goes on to its end when the client goes.
	done, err := s.RotateKeys(context.WithoutCancel(r.Context()), callerOf(r).signature("", local.Node), asked)
	if err != nil {
		kind := cluster.RefusedConflict
		if no, is := errors.AsType[*Refusal](err); is {
			kind = no.Kind
		}
		refuse(w, refusal(kind, "%v", err))
		return
	}
	answer(w, http.StatusOK, done)
}

// RotateKeys replaces the secrets that all members share.
func (c *Client) RotateKeys(ctx context.Context, r Rotation) (*Rotated, error) {
	var v Rotated
	return &v, c.do(ctx, "POST", "/v1/keys/rotate", r, into(&v))
}
