package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/ops"
	"linuxha/internal/view/health"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

func (s *server) operations(w http.ResponseWriter, _ *http.Request) {
	state, _ := s.State()
	answer(w, http.StatusOK, ops.List(state))
}

// ordering serves a route that takes an order, and answers with what do makes of it.
func ordering[T any](do func(*server, context.Context, client.Order) (T, error)) func(*server, http.ResponseWriter, *http.Request) {
	return func(s *server, w http.ResponseWriter, r *http.Request) {
		var o client.Order
		if decode(w, r, &o) {
			if ops.NeedsFitness(o) {
				forecast.Validate(r.Context(), s, "")
			}
			v, err := do(s, r.Context(), o)
			answerUnless(w, v, err)
		}
	}
}

// quorumWait is how long a daemon that has just started may need to rejoin.
const quorumWait = 5 * time.Second

// preferQuorum lets this node catch up before it acts alone: what it does by an outdated
// configuration is dropped later.
func (s *server) preferQuorum(ctx context.Context, o client.Order) {
	if state, local := s.State(); local.Quorate || !ops.WorksWithoutQuorum(o, state, local.Node) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, quorumWait)
	defer cancel()
	Await(ctx, s, func(state *cluster.State, local *event.Local) bool {
		m := state.Member(local.Node)
		return local.Quorate && m != nil && m.Incarnation == local.Incarnation
	})
}

// give carries an order out.
func (s *server) give(ctx context.Context, o client.Order) (*client.Answer, error) {
	s.preferQuorum(ctx, o)
	var index uint64
	c, err := ops.Run(func() ops.Env { return s.env(ctx) }, o, func(c *ops.Change) error {
		if _, local := s.State(); !local.CanCommit() {
			c.WithoutQuorum(local.Node)
		}
		if err := s.checkerOf(ctx, c).Admit(&c.Request); err != nil {
			return err
		}
		reply := s.submit(ctx, c.Request, c.Audit)
		if index = reply.Index; reply.Err != nil {
			return reply.Err
		}
		return nil
	})
	if no, is := errors.AsType[*client.Refusal](err); is && no.Kind == client.RefusedForbidden {
		_, local := s.State()
		s.log.Warn("a request is refused", "by", callerIn(ctx).signature("", local.Node), "reason", no.Text)
	}
	if err != nil {
		return nil, err
	}
	return &client.Answer{Index: index, Result: c.Result}, nil
}

// env is what the caller's order is worked out against now.
func (s *server) env(ctx context.Context) ops.Env {
	state, local := s.State()
	caller := callerIn(ctx)
	return ops.Env{
		State: state, Now: time.Now(), Caller: caller.forOps(), Replicas: local.Replicas,
		Schedule: func(next *cluster.State) (*cluster.Plan, error) {
			if caller.Role != cluster.Admin {
				s.planning.Lock()
				defer s.planning.Unlock()
			}
			return s.Foresee(next)
		},
		Unable: func(next *cluster.State) ([]string, error) { return s.Forecaster().Unable(ctx, next) },
		Forecast: func(c *ops.Change, next *cluster.State, v *client.Consequences) error {
			return s.addForecast(ctx, c, next, v)
		},
		Ask: func(node string, use cluster.AgentUse) ([]cluster.AgentProblem, error) {
			answer := s.CheckAgents(ctx, map[string][]cluster.AgentUse{node: {use}})[node]
			return answer.Problems, answer.Err
		},
		Resolve: s.resolver(ctx, state),
		Former:  func(revision uint64) (*config.Document, error) { return s.readFormer(fmt.Sprint(revision), 0) },
	}
}

func (s *server) checker(ctx context.Context, state *cluster.State) ops.Checker {
	return ops.Checker{
		Now:   time.Now(),
		State: state, Restores: client.IsRestoring(ctx),
		Ask:       func(cfg *cluster.Config, uses []config.Use) []config.Problem { return s.ask(ctx, state, cfg, uses) },
		Resolve:   s.resolver(ctx, state),
		TestStore: func(store *tiebreaker.Store) []client.TiebreakerTest { return s.testStore(ctx, store) },
	}
}

func (s *server) checkerOf(ctx context.Context, c *ops.Change) ops.Checker {
	state, _ := s.State()
	k := s.checker(ctx, state)
	k.Restores = k.Restores || c.Restores
	return k
}

func (s *server) preview(w http.ResponseWriter, r *http.Request) {
	ordering(func(s *server, ctx context.Context, o client.Order) (*client.Consequences, error) {
		v, err := s.consequences(ctx, o)
		if err == nil && wantsNames(r) {
			v.Effects = s.effectsByName(v.Effects)
		}
		return v, err
	})(s, w, r)
}

// effectsByName keeps an empty list, because clients expect one.
func (s *server) effectsByName(effects []client.Effect) []client.Effect {
	if len(effects) == 0 {
		return effects
	}
	return report.EffectsByName(effects, status.Names(&s.View().Status))
}

// consequences adds the nodes' checks to the preview of an order.
func (s *server) consequences(ctx context.Context, o client.Order) (*client.Consequences, error) {
	if _, local := s.State(); !local.Quorate { // its state may be out of date, and so would be any other answer
		return nil, event.Refuse(cluster.RefusedNoQuorum, "no forecast is possible: %s has no quorum; see 'ha status'", local.Node)
	}
	o.Consent = ""
	c, err := ops.Prepare(s.env(ctx), o)
	if err != nil {
		return nil, err
	}
	var warnings []*config.Error
	if c.Document != nil {
		if warnings, err = s.checkerOf(ctx, c).Review(c.Document); err != nil {
			return nil, err
		}
	}
	v, err := c.Consequences()
	if err != nil {
		return nil, err
	}
	v.Warnings = warnings
	return v, nil
}

// addForecast adds the effects and risks to the consequences of an order that leads to the state next.
func (s *server) addForecast(ctx context.Context, c *ops.Change, next *cluster.State, v *client.Consequences) error {
	p, err := s.Forecaster().Preview(ctx, next)
	if err != nil {
		return err
	}
	v.Preview = client.Preview{Effects: p.Effects, Risks: health.Risks(p.Before, p.After, c.Rebuilds()), Meanwhile: c.Rebuilds()}
	switch {
	case c.Restarts(): // next is only its first step
		v.Risks = nil
		for i, e := range v.Effects {
			at := slices.IndexFunc(p.Before, func(x report.Service) bool { return x.ID == e.Service })
			v.Effects[i] = client.Effect{Service: e.Service, Outcome: report.Restarts, To: p.Before[at].On}
		}
	case c.Elects(): // the speakers that are stopped in next return at once
		v.Risks = nil
	case c.Request.Fence != nil: // in next the node is off already, which hides what its loss does to services and quorum
		err = s.Forecaster().With(ctx, forecast.AskOld, func(facts readiness.Facts) {
			loss := readiness.New(facts).IfFenced(c.Request.Fence.Node)
			if v.Effects, v.Moves = append([]report.Effect{}, loss.Effects...), nil; !loss.Quorate {
				v.Risks = health.QuorumRisk(&loss)
			}
		})
	}
	return err
}

// refuseOrder answers with a refusal, and with the problems or mistakes of a configuration.
func refuseOrder(w http.ResponseWriter, err error) {
	if bad, is := errors.AsType[*client.Invalid](err); is {
		answer(w, httpStatus[bad.Kind], client.Answer{Error: bad.Refusal, Problems: bad.Problems})
	} else if mistakes := config.Errors(err); mistakes != nil {
		answer(w, http.StatusBadRequest, client.Answer{Error: event.Refuse(cluster.RefusedInvalid, "%v", err), Mistakes: mistakes})
	} else {
		refuse(w, refusalOf("this node", err))
	}
}
