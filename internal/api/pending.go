package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/policy/fitness"
)

func (s *server) pending(w http.ResponseWriter, r *http.Request) {
	answer(w, http.StatusOK, client.Pending{Waits: append([]string{}, s.waits(r.Context())...)})
}

func (s *server) waits(ctx context.Context) (out []string) {
	if _, local := s.State(); !local.Quorate {
		return []string{"quorum"}
	}
	// The nodes are asked first: what ends meanwhile is then in the state that is planned from.
	// A plan does not show an operation that a former plan has begun.
	views := s.views(ctx)
	if reply := s.Request(ctx, client.Request{Barrier: true}); reply.Err != nil {
		return []string{"a response from the leader"}
	}
	add := func(format string, args ...any) {
		if text := fmt.Sprintf(format, args...); !slices.Contains(out, text) {
			out = append(out, text)
		}
	}
	state, _ := s.State()
	for i := range state.Members {
		if m := &state.Members[i]; m.State != cluster.NodeOnline && !m.Off() && !state.Bypassed(m) {
			add("%s, which is %s", m.Name, m.State)
		} else if state.OpenFencing(m.Name) != nil {
			add("the fencing of %s", m.Name)
		}
	}
	if state.Reboot.Active() {
		add("the rolling reboot")
	}
	for _, x := range state.Restarts {
		add("the restart of %s%s", x.Resource, inParentheses(x.Waits))
	}
	for _, x := range cluster.DueRollouts(state) {
		add("the update of %s%s", x.Resource, inParentheses(x.Waits))
	}
	for _, r := range state.Config.Containers() {
		nodes, reports := state.ImageReports(r)
		for i, report := range reports {
			if report.Pending() {
				add("the pull of %s on %s", cluster.ShortImage(report.Image), nodes[i])
			}
		}
	}
	plan, err := s.Plan(ctx, &state.Config)
	if err != nil {
		return append(out, "a plan: "+err.Error())
	}
	for _, i := range plan.InOrder() {
		if a := &plan.Actions[i]; !a.Internal && !a.Implied && a.Name != "" && a.Kind != cluster.ActionPoint && a.Kind != cluster.ActionMonitor && !slices.Contains(retried(state, a.Node), a.Name) {
			add("%s of %s on %s", a.Kind, a.Name, a.Node)
		}
	}
	if out != nil {
		return out
	}
	for _, v := range views {
		for _, operation := range v.InFlight {
			name, once := strings.CutSuffix(operation, "_0")
			if once && !slices.ContainsFunc(retried(state, v.Node), func(id string) bool { return name == id+"_start" || name == id+"_stop" }) {
				add("%s on %s", name, v.Node)
			}
		}
	}
	return out
}

// retried returns the primitives that a node keeps starting after their update has halted there.
// That has no end to wait for.
func retried(s *cluster.State, node string) (ids []string) {
	for _, x := range s.Rollouts {
		if v := s.Agreed().ServiceOf(x.Resource); v != nil && x.Halted != "" && !fitness.In(s).CanStart(x.Resource, node) {
			ids = append(ids, v.Parts...)
		}
	}
	return ids
}

func inParentheses(text string) string {
	if text == "" {
		return ""
	}
	return " (" + text + ")"
}
