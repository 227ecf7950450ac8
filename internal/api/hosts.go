package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"

	"linuxha/client"
	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
)

// Hosts is what the server needs of a daemon beyond the replicated state.
type Hosts interface {
	// AskHost has the daemon of a member answer.
	AskHost(ctx context.Context, node string, q client.HostQuestion) (*client.HostView, error)
	// History lists the configurations that this node has kept, oldest first.
	History() ([]client.Former, error)
}

// refusalOf returns the refusal that err is, or else one that says that a node is silent.
func refusalOf(node string, err error) *client.Refusal {
	if r, ok := errors.AsType[*client.Refusal](err); ok {
		return r
	}
	return &client.Refusal{Kind: cluster.RefusedTimeout, Text: fmt.Sprintf("%s does not respond: %v", node, err)}
}

// views asks all members at once that are not known to be off.
func (s *server) views(ctx context.Context) []client.HostView {
	ctx, cancel := context.WithTimeout(ctx, forecast.HostTime)
	defer cancel()
	state, local := s.State()
	out := make([]client.HostView, len(state.Members))
	var asking sync.WaitGroup
	for i := range state.Members {
		m := &state.Members[i]
		out[i] = client.HostView{Node: m.Name, Addresses: m.Links, OnlyVoters: local.OnlyVoters(m), Error: &client.Refusal{Kind: cluster.RefusedConflict, Text: m.Name + " is offline"}}
		if m.Off() && local.Quorate {
			continue
		}
		if state.Bypassed(m) && local.Quorate { // that can last, and each question would wait for its timeout
			out[i].Error.Text = m.Name + " is lost"
			continue
		}
		asking.Go(func() {
			if v, err := s.AskHost(ctx, m.Name, client.HostQuestion{}); err != nil {
				out[i].Error = refusalOf(m.Name, err)
			} else {
				out[i] = *v
			}
		})
	}
	asking.Wait()
	return out
}

func (s *server) hosts(w http.ResponseWriter, r *http.Request) {
	answer(w, http.StatusOK, s.views(r.Context()))
}

// host passes a question on to a node.
func (s *server) host(w http.ResponseWriter, r *http.Request) {
	var q client.HostQuestion
	if !decode(w, r, &q) {
		return
	}
	if no := s.stillEntitled(r.Context(), callerOf(r)); no != nil {
		refuse(w, no)
		return
	}
	_, local := s.State()
	q.By = callerOf(r).signature("", local.Node)
	node := r.PathValue("node")
	v, err := s.AskHost(r.Context(), node, q)
	if err != nil {
		refuse(w, refusalOf(node, err))
		return
	}
	answer(w, http.StatusOK, v)
}
