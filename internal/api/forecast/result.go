package forecast

import (
	"context"
	"maps"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

// Result is a forecast, with the services as they are now.
type Result struct {
	report.Report
	View     *status.View // of now
	Stale    bool         // the scenarios are those of an earlier state
	Foreseen bool         // they still apply: nodes, services and configuration are as they were
}

// present puts a forecast, which may be nil, together with a view of the cluster.
func present(view *status.View, c *forecast, pairs bool) *Result {
	state, local := view.State, view.Local
	r := &Result{View: view, Report: report.Report{
		Time: view.Time, Index: state.Index, Unknown: unforeseeable(state, local),
		Singles: []report.Scenario{}, Fencing: []report.FencePath{}, Links: []report.Network{},
	}}
	services := Services(view)
	switch {
	case r.Unknown != "":
	case view.SurveyError() != nil:
		r.Unknown = view.SurveyError().Error()
	case c == nil:
		r.Unknown, r.Stale = "it is still being computed", true
	default:
		r.Report, r.Stale = *c.Report, !c.fits(view, pairs)
		if r.Foreseen = c.adopt(view, services); !pairs {
			r.Pairs, r.SkippedPairs = nil, 0
		}
	}
	r.Services = services
	if why := stalled(view); why != "" && unforeseeable(state, local) == "" {
		r.withdraw(why)
	}
	return r
}

// stalled names the stalled state disks, "" if there are none. Scenarios assume that every node
// can commit at once.
func stalled(v *status.View) string {
	if nodes := v.StalledDisks(); nodes != nil {
		return "the state disk is stalled on " + readiness.List(nodes)
	}
	return ""
}

// WhatIf forecasts what would follow if all of faults happened at once.
func (f *Forecaster) WhatIf(ctx context.Context, how Depth, faults []report.Fault) (s report.Scenario, err error) {
	if why := stalled(f.daemon.View()); why != "" {
		return s, &client.Refusal{Kind: cluster.RefusedConflict, Text: "no forecast is possible: " + why + "; see 'ha status'"}
	}
	err = f.With(ctx, how, func(facts readiness.Facts) { s = readiness.New(facts).WhatIf(faults...) })
	return s, err
}

// withdraw takes back the scenarios.
func (r *Result) withdraw(why string) {
	r.Unknown, r.Singles, r.Pairs, r.Skipped, r.SkippedPairs = why, []report.Scenario{}, nil, 0, 0
	for i := range r.Services {
		r.Services[i].Ready = false
	}
}

// adopt gives services what the forecast says of them, if they are as they were, and tells
// whether all of them, the nodes, the tie-breaker and the configuration are.
func (c *forecast) adopt(v *status.View, services []report.Service) (all bool) {
	state := v.State
	all = len(services) == len(c.Services) && c.facts.State.Revision == state.Revision && maps.Equal(c.facts.CannotTake, cannotTake(v)) &&
		slices.EqualFunc(c.facts.State.Members, state.Members, func(a, b cluster.Member) bool { return a.State == b.State && a.Voter == b.Voter })
	for i := range min(len(services), len(c.Services)) {
		if is, was := &services[i], &c.Services[i]; is.ID == was.ID && is.State == was.State && slices.Equal(is.On, was.On) {
			is.Next, is.Ready, is.Worst, is.WorstIf, is.Stuck, is.Spares = was.Next, was.Ready, was.Worst, was.WorstIf, was.Stuck, was.Spares
			is.NotVerified = was.NotVerified
		} else {
			all = false
		}
	}
	return all
}

// Services returns the services of a view in the form that forecasts start from.
func Services(v *status.View) []report.Service { return convert(v.State, v.Services) }

func convert(s *cluster.State, services []client.ServiceStatus) []report.Service {
	out := []report.Service{}
	for _, x := range services {
		y := report.Service{ID: x.ID, Name: cluster.ServiceName(s, x.ID), Kind: x.Kind, Members: x.Members, On: slices.Clip(x.On), Copies: x.Replicas, State: report.Away}
		switch named := cluster.NamedServiceOf(s, x.ID); {
		case named == nil, named.Main.ID == x.ID:
		case cluster.VolumeOf(s, x.ID) != nil:
			y.StorageOf = named.Main.ID
		default:
			y.AddressOf = named.Main.ID
		}
		y.Unchecked = readiness.Unchecked(&s.Config, x.Members)
		y.CheckTime, y.OnlyReported = readiness.CheckEffects(s, x.Members)
		if x.State == client.ServiceDown { // a VRRP address is held even then
			y.On = nil
		}
		for _, node := range x.MaybeOn { // the cluster counts on what it has not given up
			if m := s.Member(node); !m.Unseen() && !failedOn(m, x.Members) {
				y.On = append(y.On, node)
			}
		}
		switch {
		case x.State == client.ServiceStopping:
			y.State = report.Stopping
		case !x.Wanted && len(y.On) == 0:
			y.State = report.Stopped
		case x.Unmanaged:
			y.State = report.Unmanaged
		case len(y.On) > 0:
			y.State = report.Serving
		}
		out = append(out, y)
	}
	return out
}

// failedOn reports whether the last operation of one of some primitives has failed on a member.
func failedOn(m *cluster.Member, primitives []string) bool {
	return slices.ContainsFunc(m.History, func(h cluster.ResourceHistory) bool {
		return slices.Contains(primitives, cluster.ConfiguredID(h.ID)) && h.Newest() != nil && h.Newest().Failed()
	})
}

// Change is what a change would do to services, and to their readiness.
type Change struct {
	Effects       []report.Effect // of the change itself, with its outages
	Before, After []report.Service
}

// Preview forecasts what the cluster would do if next were its state.
func (f *Forecaster) Preview(ctx context.Context, next *cluster.State) (*Change, error) {
	c := &Change{}
	return c, f.work(ctx, AskOld, func(view *status.View, facts readiness.Facts) {
		c.Before = f.assess(view, facts, false).Services
		m := readiness.New(withTiebreaker(withVoters(factsAfter(ctx, f.daemon, facts, next), view.State), view.State))
		c.After = withOutlooks(m, m.Assess(convert(next, status.Of(next, view.Local, facts.Now).ServicesIf(m.Serving)), false).Services)
		c.Effects = append([]report.Effect{}, m.Pending...)
	})
}

// withOutlooks corrects the services whose state does not follow from their nodes. It leaves out those
// that have yet to choose a primary, because no failure can be forecast for them.
func withOutlooks(m *readiness.Model, services []report.Service) (corrected []report.Service) {
	for _, x := range services {
		o := m.Outlook(x.ID)
		if o.Stalls() && x.State != report.Unmanaged {
			x.State, x.Worst = report.Away, nil
			x.Stuck = &report.Effect{Service: x.ID, Outcome: report.Waits, Why: o.Reason}
		}
		if o.Prospect != fitness.Starting {
			corrected = append(corrected, x)
		}
	}
	return corrected
}

// Unable lists the services that would be down, stuck, or left on an unfit node in a state.
func (f *Forecaster) Unable(ctx context.Context, next *cluster.State) (down []string, err error) {
	p, err := f.Preview(ctx, next)
	if err != nil {
		return nil, err
	}
	change := report.Scenario{Effects: p.Effects}
	for _, v := range p.After {
		e := change.On(v.ID)
		isLeftOnUnfitNode := e != nil && e.Unfit
		if v.State == report.Away || v.Stuck != nil || isLeftOnUnfitNode {
			down = append(down, v.ID)
		}
	}
	return down, nil
}

// withTiebreaker completes the change of the tie-breaker that follows a new configuration. A new
// store is assumed to work.
func withTiebreaker(facts readiness.Facts, before *cluster.State) readiness.Facts {
	next, store := *facts.State, facts.State.Config.Tiebreaker
	unused := next.Config.TiebreakerUnused(next.Members)
	if (store == before.Config.Tiebreaker || store.SameRecord(before.Config.Tiebreaker)) && unused == before.Config.TiebreakerUnused(before.Members) {
		return facts
	}
	if next.Tiebreaker = nil; store != nil && unused == "" {
		next.Tiebreaker = &cluster.Tiebreaker{Store: *store}
	}
	facts.State, facts.CannotTake = &next, nil
	return facts
}
