package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/fencing"
	"linuxha/internal/policy/fitness"
)

func (s *server) pending(w http.ResponseWriter, r *http.Request) {
	active, blocked := s.waits(r.Context())
	answer(w, http.StatusOK, client.Pending{Waits: append([]string{}, slices.Concat(blocked, active)...), Blocked: blocked})
}

// waits returns the work that will end by itself, and that which a lost node blocks.
func (s *server) waits(ctx context.Context) (out, blocked []string) {
	if _, local := s.State(); !local.Quorate {
		return []string{"quorum"}, nil
	}
	// The nodes are asked first: what ends meanwhile is then in the state that is planned from.
	// A plan does not show an operation that a former plan has begun.
	views := s.views(ctx)
	if reply := s.Request(ctx, client.Request{Barrier: true}); reply.Err != nil {
		return []string{"a response from the leader"}, nil
	}
	add := func(format string, args ...any) {
		if text := fmt.Sprintf(format, args...); !slices.Contains(out, text) {
			out = append(out, text)
		}
	}
	state, _ := s.State()
	for i := range state.Members {
		switch m := &state.Members[i]; {
		case staysLost(state, m.Name) && !state.Bypassed(m):
			blocked = append(blocked, m.Name+", which is lost")
		case m.State != cluster.NodeOnline && !m.Off() && !state.Bypassed(m):
			add("%s, which is %s", m.Name, m.State)
		case state.OpenFencing(m.Name) != nil:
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
		return append(out, "a plan: "+err.Error()), blocked
	}
	isBlocked := blockedActions(state, plan)
	for _, i := range plan.InOrder() {
		a := &plan.Actions[i]
		if !isOperation(a) || slices.Contains(retried(state, a.Node), a.Name) {
			continue
		}
		if text := fmt.Sprintf("%s of %s on %s", a.Kind, a.Name, a.Node); isBlocked[a.ID] {
			blocked = append(blocked, text)
		} else {
			add("%s", text)
		}
	}
	if out != nil {
		return out, blocked
	}
	for _, address := range s.View().Elections() {
		add("the election of the holder of %s", address)
	}
	for _, v := range views {
		for _, operation := range v.InFlight {
			name, once := strings.CutSuffix(operation, "_0")
			if once && !slices.ContainsFunc(retried(state, v.Node), func(id string) bool { return name == id+"_start" || name == id+"_stop" }) {
				add("%s on %s", name, v.Node)
			}
		}
	}
	return out, blocked
}

// isOperation reports whether a node has to run an action, other than a monitor.
func isOperation(a *cluster.Action) bool {
	if a.Internal || a.Implied || a.Name == "" {
		return false
	}
	return a.Kind != cluster.ActionPoint && a.Kind != cluster.ActionMonitor
}

// staysLost reports whether a node is lost, and only an administrator can confirm that it is off.
func staysLost(s *cluster.State, node string) bool {
	m := s.Member(node)
	return m != nil && m.State == cluster.NodeLost && !fencing.CanConfirmOff(s, m)
}

// blockedActions returns the IDs of the actions that wait for such a node: for its fencing, for its
// exclusive grant, or for another of these actions.
func blockedActions(s *cluster.State, plan *cluster.Plan) map[int]bool {
	blocked := map[int]bool{}
	for _, i := range plan.InOrder() {
		a := &plan.Actions[i]
		holdsIt := func(g cluster.Grant) bool {
			return g.Instance == a.Instance && s.Exclusive(g.Instance) && staysLost(s, g.Holders[0].Node)
		}
		waitsForNode := a.Kind == cluster.ActionFence && staysLost(s, a.Node) || slices.ContainsFunc(s.Grants, holdsIt)
		blocked[a.ID] = waitsForNode || slices.ContainsFunc(a.After, func(id int) bool { return blocked[id] })
	}
	return blocked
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
