package api

import (
	"net/http"
	"strconv"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func etag(revision uint64) string { return `"` + strconv.FormatUint(revision, 10) + `"` }

func (s *server) config(w http.ResponseWriter, _ *http.Request) {
	state, _ := s.State()
	w.Header().Set("ETag", etag(state.Revision))
	answer(w, http.StatusOK, client.ConfigView{Revision: state.Revision, Config: state.Config, RemovedDRBDFences: state.RemovedDRBDFences})
}

// putConfig replaces the configuration, if it is still the one that the caller has read.
func (s *server) putConfig(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("If-Match") == "" {
		refuse(w, event.Refuse(client.RefusedUnmatched, "specify which configuration this replaces: send If-Match with the ETag of GET /v1/config, or with * for any"))
		return
	}
	var body struct {
		Revision uint64          `json:"revision"`
		Config   *cluster.Config `json:"config"`
	}
	switch {
	case !decode(w, r, &body):
	case body.Config == nil:
		refuse(w, event.Refuse(cluster.RefusedInvalid, `the request has no "config": send the result of GET /v1/config, with your changes`))
	default:
		s.carryOut(w, r, client.Request{AllowRemoval: r.FormValue("allow_removal") == "1", Commands: []cluster.Command{{Config: &cluster.ConfigChange{Config: *body.Config}}}})
	}
}

// ifMatch makes the configurations of req depend on the revision in the header If-Match, and
// returns that; 0 if there is none. The comparison is made when the log entry is applied.
func ifMatch(r *http.Request, req *client.Request) (uint64, *client.Refusal) {
	text := r.Header.Get("If-Match")
	if text == "" || text == "*" {
		return 0, nil
	}
	// A proxy that compresses marks the ETag as weak. It still names the revision.
	revision, err := strconv.ParseUint(strings.Trim(strings.TrimPrefix(text, "W/"), `"`), 10, 64)
	if err != nil || revision == 0 {
		return 0, event.Refuse(cluster.RefusedInvalid, "If-Match: %.40q is not one ETag of GET /v1/config", text)
	}
	for _, c := range req.Commands {
		if c.Config != nil {
			c.Config.Base = revision
			return revision, nil
		}
	}
	return 0, event.Refuse(cluster.RefusedInvalid, "If-Match applies only to a change of the configuration")
}
