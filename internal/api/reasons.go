package api

import (
	"net/http"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/explain"
	"linuxha/internal/view/status"
)

// reasons tells why a resource, and all that it is made of, belongs where it does.
func (s *server) reasons(w http.ResponseWriter, r *http.Request) {
	view := s.View()
	if resource, plan := s.placement(w, r, view); plan != nil {
		answer(w, http.StatusOK, status.ReasonsOf(&view.Status, resource, plan))
	}
}

// explanation answers with the sentences of 'ha explain'.
func (s *server) explanation(w http.ResponseWriter, r *http.Request) {
	view := s.View()
	if resource, plan := s.placement(w, r, view); plan != nil {
		answer(w, http.StatusOK, explain.Of(view.State, &view.Status, plan, resource))
	}
}

// placement returns the resource of a request, and the plan of the running configuration. The plan
// is nil if placement has refused the request.
func (s *server) placement(w http.ResponseWriter, r *http.Request, v *status.View) (*client.Resource, *cluster.Plan) {
	resource := v.Resource(r.PathValue("resource"))
	if resource == nil {
		refuse(w, event.Refuse(cluster.RefusedNotFound, "there is no resource %.80q", r.PathValue("resource")))
		return nil, nil
	}
	plan, err := s.planFor(r.Context(), callerOf(r), &v.State.Config)
	if err != nil {
		refuse(w, &client.Refusal{Text: err.Error()})
		return nil, nil
	}
	return resource, plan
}
