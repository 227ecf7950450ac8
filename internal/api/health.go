package api

import (
	"net/http"
	"slices"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func answerHealth(w http.ResponseWriter, ok bool, yes, no string) {
	if ok {
		answer(w, http.StatusOK, Health{OK: true, Text: yes})
		return
	}
	answer(w, http.StatusServiceUnavailable, Health{Text: no})
}

// derived keeps the status of one state: load balancers ask far more often than that changes.
type derived struct {
	mu     sync.Mutex
	state  *cluster.State
	local  *event.Local
	status *Status
}

func (d *derived) of(state *cluster.State, local *event.Local) *Status {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.state != state || d.local != local {
		d.state, d.local, d.status = state, local, Derive(state, local, nil, time.Now().UTC())
	}
	return d.status
}

func (s *server) health(w http.ResponseWriter, _ *http.Request) {
	state, local := s.State()
	m := state.Member(local.Node)
	answerHealth(w, local.Quorate && m != nil && m.State == cluster.NodeOnline, "this node is online and has quorum", "this node is not online, or has no quorum")
}

func (s *server) leads(w http.ResponseWriter, _ *http.Request) {
	_, local := s.State()
	answerHealth(w, local.Quorate && local.Leader == local.Node, "this node leads", "this node does not lead")
}

// here tells whether a resource runs on this node. It does not ask for quorum: the survivor of
// a pair serves while it fences the other, and a node that has to stop says no when it has.
func (s *server) here(w http.ResponseWriter, r *http.Request) {
	id, role := r.PathValue("resource"), r.FormValue("role")
	status := s.derived.of(s.State())
	found := resourceIn(status.Resources, id)
	switch {
	case role != "" && role != "promoted" && role != "unpromoted":
		refuse(w, refusal(cluster.RefusedInvalid, "role is promoted or unpromoted, not %.40q", role))
	case found == nil:
		refuse(w, refusal(cluster.RefusedNotFound, "there is no resource %.80q", id))
	case role == "":
		answerHealth(w, serves(found, status.Node, ""), id+" runs here", id+" does not run here")
	default:
		answerHealth(w, serves(found, status.Node, role), id+" runs "+role+" here", id+" does not run "+role+" here")
	}
}

func resourceIn(resources []Resource, id string) *Resource {
	for i := range resources {
		if resources[i].ID == id {
			return &resources[i]
		}
		if r := resourceIn(resources[i].Members, id); r != nil {
			return r
		}
	}
	return nil
}

// serves tells whether all of r runs on a node without a failure, in a role or in any ("").
func serves(r *Resource, node, role string) bool {
	if len(r.Members) > 0 {
		return !slices.ContainsFunc(r.Members, func(m Resource) bool { return !serves(&m, node, role) })
	}
	return slices.ContainsFunc(r.On, func(i Instance) bool {
		return i.Node == node && !i.Unknown && i.Failed == "" && (role == "" || (role == "promoted") == (i.Role == "promoted"))
	})
}
