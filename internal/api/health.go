package api

import (
	"net/http"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/status"
)

func answerHealth(w http.ResponseWriter, ok bool, yes, no string) {
	if ok {
		answer(w, http.StatusOK, client.Health{OK: true, Text: yes})
		return
	}
	answer(w, http.StatusServiceUnavailable, client.Health{Text: no})
}

func (s *server) health(w http.ResponseWriter, _ *http.Request) {
	state, local := s.State()
	m := state.Member(local.Node)
	no := "this node is not online, or has no quorum"
	if !local.Quorate && state.Agreed().HasStateless() {
		no = "this node has no quorum; stateless services need none, so ask /v1/resources/NAME/here whether one works"
	}
	answerHealth(w, local.Quorate && m != nil && m.State == cluster.NodeOnline, "this node is online and has quorum", no)
}

func (s *server) leads(w http.ResponseWriter, _ *http.Request) {
	_, local := s.State()
	answerHealth(w, local.Quorate && local.Leader == local.Node, "this node is the leader", "this node is not the leader")
}

// here tells whether a resource runs on this node.
func (s *server) here(w http.ResponseWriter, r *http.Request) {
	id, role := r.PathValue("resource"), r.FormValue("role")
	view := s.View()
	found, limited := view.Resource(id), r.Form.Has("lag")
	lag, isSize := status.ParseSize(r.FormValue("lag"))
	switch {
	case role != "" && role != "promoted" && role != "unpromoted":
		refuse(w, event.Refuse(cluster.RefusedInvalid, "role is promoted or unpromoted, not %.40q", role))
	case found == nil:
		refuse(w, event.Refuse(cluster.RefusedNotFound, "there is no resource %.80q", id))
	case limited && !isSize:
		refuse(w, event.Refuse(cluster.RefusedInvalid, "lag is %s, not %.40q", status.SizeSyntax, r.FormValue("lag")))
	case limited && view.Database(id) == nil:
		refuse(w, event.Refuse(cluster.RefusedInvalid, "lag applies only to the database of a postgres block, which %s is not", id))
	default:
		q := status.Question{Resource: id, Role: role}
		if limited {
			q.MaxLag = &lag
		}
		a := view.Here(q)
		answerHealth(w, a.OK, a.Text, a.Text)
	}
}
