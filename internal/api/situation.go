package api

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
)

// Situation is what a node knows, whole but for what grows with time and what is
// secret: Pacemaker's tools answer from it.
type Situation struct {
	Node    string         `json:"node"` // who answers
	Leader  string         `json:"leader,omitempty"`
	Quorate bool           `json:"quorate"`
	State   *cluster.State `json:"state"` // without events and tokens
	// When the configuration was last changed, and by whom, as far back as events go.
	Changed   time.Time `json:"changed,omitzero"`
	ChangedBy string    `json:"changed_by,omitempty"`
}

// situation answers with the state, or with ?history=0 without what ran where: agents
// ask for attributes all the time, and have no use for the rest.
func (s *server) situation(w http.ResponseWriter, r *http.Request) {
	state, local := s.State()
	known := *state
	known.Outbox, known.Chronicle = cluster.Outbox{}, cluster.Chronicle{}
	known.Events, known.Tokens, known.Trial = nil, nil, state.Trial.Shown()
	if r.FormValue("history") == "0" {
		known.Members = slices.Clone(known.Members)
		for i := range known.Members {
			known.Members[i].History = nil
		}
	}
	v := Situation{Node: local.Node, Leader: local.Leader, Quorate: local.Quorate, State: &known}
	for _, e := range slices.Backward(state.Events) {
		if by, is := strings.CutPrefix(e.Text, "configuration changed"); is && e.Kind == "config" {
			by, _, _ = strings.Cut(strings.TrimPrefix(by, " by "), ": ")
			v.Changed, v.ChangedBy = e.Time, by
			break
		}
	}
	answer(w, http.StatusOK, v)
}

// Situation returns what the daemon's node knows, with or without what ran where.
func (c *Client) Situation(ctx context.Context, history bool) (*Situation, error) {
	path := "/v1/situation"
	if !history {
		path += "?history=0"
	}
	var v Situation
	return &v, c.get(ctx, path, &v)
}
