package api

import (
	"net/http"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/status"
)

// situation answers with the state, or with ?history=0 without what ran where: agents
// ask for attributes all the time, and have no use for the rest.
func (s *server) situation(w http.ResponseWriter, r *http.Request) {
	uncommitted := s.Uncommitted() // first, or a change that commits in between would be in neither
	state, local := s.State()
	known := *status.Partition(state, local).WithAttributes(uncommitted) // agents wait until they read what they wrote
	known.Outbox, known.Chronicle, known.Facts = cluster.Outbox{}, cluster.Chronicle{}, cluster.Facts{}
	known.Events, known.Tokens, known.Trial = nil, nil, state.Trial.Shown()
	if r.FormValue("history") == "0" {
		known.Members = slices.Clone(known.Members)
		for i := range known.Members {
			known.Members[i].History = nil
		}
	}
	v := client.Situation{Node: local.Node, Leader: local.Leader, Quorate: local.Quorate, State: &known}
	for _, e := range slices.Backward(state.Events) {
		if e.ChangesConfig() {
			by, _, _ := cluster.DecodeConfigEvent(e.Text)
			v.Changed, v.ChangedBy = e.Time, by
			break
		}
	}
	answer(w, http.StatusOK, v)
}
