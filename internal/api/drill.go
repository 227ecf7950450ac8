package api

import (
	"context"
	"net/http"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/fencing"
	"linuxha/internal/ops"
)

func (s *server) drills(w http.ResponseWriter, _ *http.Request) {
	state, _ := s.State()
	answer(w, http.StatusOK, append([]cluster.Drill{}, state.Chronicle.Drills...))
}

func (s *server) drill(w http.ResponseWriter, r *http.Request) {
	var q client.DrillRequest
	if !decode(w, r, &q) {
		return
	}
	if c := callerOf(r); q.Fence && c.Role != cluster.Admin {
		refuse(w, c.lacks(cluster.Admin, "a drill that fences"))
		return
	}
	before, _ := s.State()
	plan, err := s.Forecaster().Drill(r.Context(), q)
	if err == nil && !q.DryRun {
		err = s.beginDrill(context.WithoutCancel(r.Context()), before, &plan.Drill) // a client that goes must not leave half of it
	}
	if err == nil && q.DryRun {
		plan.LeftOut = s.leftOut(r.Context(), &plan.Drill)
	}
	if err == nil && wantsNames(r) {
		plan.Effects, plan.Afterwards = s.effectsByName(plan.Effects), s.effectsByName(plan.Afterwards)
	}
	answerUnless(w, plan, err)
}

// leftOut returns the texts of what is not verified about the services of a drill.
func (s *server) leftOut(ctx context.Context, d *cluster.Drill) (texts []string) {
	entries, err := s.Forecaster().NotVerified(ctx, d)
	if err != nil {
		return []string{"unknown: " + err.Error()}
	}
	for _, u := range entries {
		texts = append(texts, u.Text)
	}
	return texts
}

// beginDrill commits a drill, and gives it its ID.
func (s *server) beginDrill(ctx context.Context, before *cluster.State, d *cluster.Drill) error {
	_, local := s.State()
	d.By = callerIn(ctx).signature("", local.Node)
	asked := *d
	reply := s.Request(ctx, client.Request{Commands: ops.Guarded(before, d.From, cluster.Command{Drill: &asked})})
	if reply.Err != nil {
		return reply.Err
	}
	if d.ID = reply.Index; !d.Fence {
		return nil
	}
	state, _ := s.State()
	no := s.Request(ctx, client.Request{Fence: &client.FenceRequest{Node: d.From, Action: fencing.Action(state), Reason: "a drill of " + d.Service}}).Err
	if no == nil || no.Kind == cluster.RefusedTimeout { // it may be under way; if not, the leader ends the drill
		return nil
	}
	s.Daemon.Request(ctx, client.Request{Commands: []cluster.Command{{Drill: &cluster.Drill{ID: d.ID, Error: no.Text}}}})
	return no
}
