package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/forecast"
	"linuxha/internal/health"
	"linuxha/internal/readiness"
)

func (s *server) preview(w http.ResponseWriter, r *http.Request) {
	var o Order
	if !decode(w, r, &o) {
		return
	}
	c, err := s.consequences(r.Context(), &o)
	if err != nil {
		refuseOrder(w, err)
		return
	}
	answer(w, http.StatusOK, c)
}

func (s *server) consequences(ctx context.Context, o *Order) (*Consequences, error) {
	state, _ := s.State()
	req, doc, err := s.requestFor(callerIn(ctx), state, o)
	if err != nil {
		return nil, err
	}
	warnings, err := s.review(orderContext(ctx, o), state, doc)
	if err != nil {
		return nil, err
	}
	c, next, err := s.foresee(state, o, req)
	if err != nil {
		return nil, err
	}
	p, err := s.Forecaster().Preview(ctx, next)
	if err != nil {
		return nil, err
	}
	c.Preview = Preview{Effects: p.Effects, Risks: health.Risks(p.Before, p.After)}
	if c.Warnings = warnings; req.Fence == nil {
		return c, nil
	}
	// In next the node is off already, and nothing tells what its loss does to services and quorum.
	return c, s.Forecaster().With(ctx, forecast.AskOld, func(facts readiness.Facts) {
		loss := readiness.New(facts).IfFenced(o.Node)
		if c.Effects, c.Moves = append([]readiness.Effect{}, loss.Effects...), nil; !loss.Quorate {
			c.Risks = health.QuorumRisk(&loss)
		}
	})
}

// review has a new configuration checked, if there is one, and puts what is found to its lines.
// Remarks on what does not change are left out: they would hide those that matter.
func (s *server) review(ctx context.Context, state *cluster.State, doc *config.Document) (warnings []*config.Error, err error) {
	if doc == nil {
		return nil, nil
	}
	wrong, remarks := s.check(ctx, state, doc.Config, false)
	for _, p := range wrong {
		err = errors.Join(err, doc.Locate(p))
	}
	known := Problems(state, &state.Config)
	for _, p := range slices.DeleteFunc(remarks, func(p config.Problem) bool { return slices.Contains(known, p) }) {
		warnings = append(warnings, doc.Locate(p))
	}
	return slices.Concat(doc.Warnings, warnings), err
}

// foresee returns the state after an order, and what the scheduler makes of that.
func (s *server) foresee(state *cluster.State, o *Order, req Request) (*Consequences, *cluster.State, error) {
	next, err := suppose(o, state, req.Commands)
	if err != nil {
		return nil, nil, err
	}
	s.planning.Lock()
	defer s.planning.Unlock()
	scheduled, err := s.Foresee(next)
	if err != nil {
		return nil, nil, refusal(cluster.RefusedInvalid, "%v", err)
	}
	plan := NewPlan(state, &next.Config, scheduled)
	c := &Consequences{Moves: plan.Moves, Removes: removals(state, &next.Config)}
	if o.Do == "apply" || o.Do == "rollback" || o.Do == "take-back" {
		c.Config = plan.Config
	}
	turn := map[string]int{} // of each instance's last action
	for i, a := range plan.Actions {
		turn[a.Resource] = i
		if a.Kind == string(cluster.ActionFence) && a.Detail != string(cluster.FenceOn) {
			c.Fences = append(c.Fences, a.Node)
		}
	}
	agreed := fmt.Append(nil, c.Config, c.Removes, c.Fences)
	for _, m := range c.Moves {
		agreed = fmt.Appendln(agreed, m.What, m.Instance, m.From, m.To)
	}
	c.Consent = hashOf(agreed)[:16]
	slices.SortStableFunc(c.Moves, func(a, b PlanMove) int { return turn[a.Instance] - turn[b.Instance] })
	return c, next, nil
}

// suppose adds to the commands of an order what the leader does upon it.
func suppose(o *Order, state *cluster.State, commands []cluster.Command) (*cluster.State, error) {
	if strings.HasPrefix(o.Do, "fence") {
		m := state.Member(o.Node)
		switch {
		case o.Do == "fence" && !state.Agreed().Fencing:
			return nil, refusal(cluster.RefusedUnsafe, "fencing is switched off in the configuration")
		case o.Do != "fence" && m.State != cluster.NodeLost && !m.Cut && !m.Detached:
			return nil, refusal(cluster.RefusedConflict, "%s is %s, not lost: there is nothing to confirm", m.Name, m.State)
		case state.OpenFencing(m.Name) == nil:
			commands = append(commands, cluster.Command{Fence: &cluster.FenceBegin{Target: m.Incarnation, Action: cluster.FenceOff}})
		}
		commands = append(commands, cluster.Command{FenceDone: &cluster.FenceEnd{Target: m.Incarnation, Result: cluster.FencingConfirmed}})
	}
	next, no := state.Suppose(time.Now(), commands...)
	switch {
	case no != nil:
		return nil, &Refusal{Kind: no.Kind, Text: no.Text}
	case o.Do == "take-back":
		return next.WithConfig(*config.TakeBack(&state.Config, state.Trial.Before)), nil
	}
	return next, nil
}

// refuseOrder answers with a refusal, or with the mistakes of a text.
func refuseOrder(w http.ResponseWriter, err error) {
	if mistakes := config.Errors(err); mistakes != nil {
		answer(w, http.StatusBadRequest, Answer{Error: refusal(cluster.RefusedInvalid, "%v", err), Mistakes: mistakes})
		return
	}
	refuse(w, refusalOf("this node", err))
}
