package api

import (
	"encoding/json"
	"net/http"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// files answers with the progress of a request. A client that goes away cancels it.
func (s *server) files(w http.ResponseWriter, r *http.Request) {
	var request client.FilesRequest
	if !decode(w, r, &request) {
		return
	}
	state, local := s.State()
	no := s.stillEntitled(r.Context(), callerOf(r))
	switch byPaths := len(request.Paths) > 0; {
	case no != nil:
	case !slices.Contains([]client.FilesAction{client.FilesDiff, client.FilesPush, client.FilesRollback}, request.Action):
		no = event.Refuse(cluster.RefusedInvalid, "action is diff, push or rollback, not %.40q", request.Action)
	case byPaths && (request.Action != client.FilesDiff || request.Set != ""):
		no = event.Refuse(cluster.RefusedInvalid, "paths are only for a diff without a set")
	case !byPaths && state.Config.FileSet(request.Set) == nil:
		no = event.Refuse(cluster.RefusedNotFound, "there is no files block %.80q; 'ha files diff' shows all", request.Set)
	}
	if no != nil {
		refuse(w, no)
		return
	}
	w.Header().Set("Content-Type", jsonLines)
	w.Header().Set("X-Accel-Buffering", "no")
	tell := func(u client.FilesUpdate) {
		_ = json.NewEncoder(w).Encode(u)
		_ = http.NewResponseController(w).Flush() // a failure ends the request's context
	}
	if err := s.Files(r.Context(), callerOf(r).signature("", local.Node), request, tell); err != nil {
		tell(client.FilesUpdate{Error: err.Error()})
	} else {
		tell(client.FilesUpdate{Done: true})
	}
}
