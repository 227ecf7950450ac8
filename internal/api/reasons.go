package api

import (
	"net/http"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/status"
)

// reasons tells why a resource, and all that it is made of, belongs where it does.
func (s *server) reasons(w http.ResponseWriter, r *http.Request) {
	view := s.View()
	found := view.Resource(r.PathValue("resource"))
	if found == nil {
		refuse(w, event.Refuse(cluster.RefusedNotFound, "there is no resource %.80q", r.PathValue("resource")))
		return
	}
	p, err := s.planFor(r.Context(), callerOf(r), &view.State.Config)
	if err != nil {
		refuse(w, &client.Refusal{Text: err.Error()})
		return
	}
	answer(w, http.StatusOK, status.ReasonsOf(&view.Status, found, p))
}
