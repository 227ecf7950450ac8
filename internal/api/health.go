package api

import (
	"math"
	"net/http"
	"strconv"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/status"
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

// here tells whether a resource runs on this node. It does not ask for quorum: the survivor of
// a pair serves while it fences the other, and a node that has to stop says no when it has.
func (s *server) here(w http.ResponseWriter, r *http.Request) {
	id, role := r.PathValue("resource"), r.FormValue("role")
	view := s.View()
	found, limited := view.Resource(id), r.Form.Has("lag")
	lag, isSize := parseSize(r.FormValue("lag"))
	switch {
	case role != "" && role != "promoted" && role != "unpromoted":
		refuse(w, refusal(cluster.RefusedInvalid, "role is promoted or unpromoted, not %.40q", role))
	case found == nil:
		refuse(w, refusal(cluster.RefusedNotFound, "there is no resource %.80q", id))
	case limited && !isSize:
		refuse(w, refusal(cluster.RefusedInvalid, "lag is a number of bytes, or a size such as 512kB, 1MB or 2GB, not %.40q", r.FormValue("lag")))
	case limited && view.Database(id) == nil:
		refuse(w, refusal(cluster.RefusedInvalid, "lag applies only to the database of a postgres block, which %s is not", id))
	default:
		here := strings.TrimSpace(role + " here")
		runs, why := status.RunsOn(found, view.Node, role), view.Unserved(id, view.Node, role)
		if limited && why == "" {
			why = view.LagsBeyond(view.Database(id), view.Node, lag)
		}
		no := id + " does not run " + here
		if runs {
			no = id + " runs " + here + ", but " + why
		}
		answerHealth(w, runs && why == "", id+" runs "+here, no)
	}
}

// parseSize reads a size in PostgreSQL's units, which are powers of 1024.
func parseSize(text string) (bytes uint64, ok bool) {
	text = strings.ToUpper(text)
	digits := strings.TrimRight(text, "KMGTB")
	shift, known := map[string]int{"": 0, "B": 0, "KB": 10, "MB": 20, "GB": 30, "TB": 40}[text[len(digits):]]
	n, err := strconv.ParseUint(digits, 10, 64)
	return n << shift, known && err == nil && n <= math.MaxUint64>>shift
}
