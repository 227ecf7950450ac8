package forecast

import (
	"cmp"
	"context"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/view/coverage"
)

// surveyTime bounds the survey of all services. It allows for one request that times out.
const surveyTime = 8 * time.Second

// SiteSurvey is what the checks of a service leave out.
type SiteSurvey struct {
	Unchecked []string
	Unknown   string // why there may be more
}

// SurveySites runs the survey of 'ha protect' on the web servers of the wanted services, and returns
// the results by service. Surveys send requests to the sites, so only one runs at a time.
func (f *Forecaster) SurveySites(ctx context.Context, wanted func(service string) bool) map[string]SiteSurvey {
	ctx, cancel := context.WithTimeout(ctx, surveyTime)
	defer cancel()
	select {
	case f.surveying <- struct{}{}:
		defer func() { <-f.surveying }()
	case <-ctx.Done(): // each service is then unknown
	}
	view, surveys := f.daemon.View(), map[string]SiteSurvey{}
	for _, s := range Services(view) {
		if len(s.On) > 0 && wanted(s.ID) {
			surveys[s.ID] = f.surveyService(ctx, view.State, s)
		}
	}
	return surveys
}

func (f *Forecaster) surveyService(ctx context.Context, state *cluster.State, s report.Service) (survey SiteSurvey) {
	for _, id := range s.Members {
		r := state.Config.FindResource(id)
		if r == nil {
			continue
		}
		agent, _ := state.Config.FenceParams(r)
		checks, known := state.Config.ChecksOf(r), coverage.IsWebServer(agent.Type)
		mayBeWeb := r.Validate != "" && slices.ContainsFunc(checks, func(c cluster.Check) bool { return c.HTTP != "" })
		if !agent.MayBeUnit() || !known && !mayBeWeb {
			continue
		}
		node, address := frontOf(state, s)
		facts := f.askUnit(ctx, node, client.UnitQuestion{Name: agent.Type, Web: known, Address: address, OwnAddress: address == "", Configured: true})
		switch {
		case facts == nil || !facts.Active:
			survey.Unknown = "the survey on " + node + " failed or timed out"
		case facts.Invalid != "":
			survey.Unknown = "its configuration test fails on " + node
		case coverage.ListsSites(*facts):
			survey.Unchecked = append(survey.Unchecked, coverage.Unchecked(facts.Sites, checks)...)
			fallthrough
		case known:
			survey.Unknown = cmp.Or(survey.Unknown, coverage.Incomplete(*facts))
		}
	}
	return survey
}

// askUnit returns nil if the answer is missing, or was cut short.
func (f *Forecaster) askUnit(ctx context.Context, node string, q client.UnitQuestion) *client.UnitFacts {
	v, err := f.daemon.AskHost(ctx, node, client.HostQuestion{Unit: &q})
	if err != nil || ctx.Err() != nil {
		return nil
	}
	return v.Unit
}

// frontOf returns the node that a service's clients use, and its first virtual IP if it has one.
func frontOf(state *cluster.State, s report.Service) (node, address string) {
	agreed := state.Agreed()
	for _, ip := range state.Config.VirtualIPs() {
		if service := agreed.ServiceOf(s.ID); agreed.ServiceOf(ip.ID) != service && agreed.ServiceOf(ip.Serves) != service {
			continue
		}
		if on := state.Facts.Service(agreed.ServiceOf(ip.ID)).On; len(on) > 0 && slices.Contains(s.On, on[0]) {
			return on[0], ip.Address
		}
		return s.On[0], ip.Address
	}
	return s.On[0], ""
}

// LeftOut returns what a drill does not test.
func (f *Forecaster) LeftOut(ctx context.Context, d *cluster.Drill) (out []string) {
	state, _ := f.daemon.State()
	drilled := append([]string{d.Service}, d.With...)
	for _, ip := range state.Config.VirtualIPs() {
		if served, _ := state.Behind(ip.ID); served != nil && slices.Contains(drilled, ip.ID) {
			drilled = append(drilled, served.ID)
		}
	}
	wanted := func(service string) bool { return slices.Contains(drilled, service) }
	surveys := f.SurveySites(ctx, wanted)
	for _, s := range Services(f.daemon.View()) {
		if !wanted(s.ID) {
			continue
		}
		out = append(out, surveys[s.ID].Unchecked...)
		if why := surveys[s.ID].Unknown; why != "" {
			out = append(out, "any further sites of "+s.ID+" ("+why+")")
		}
		for _, id := range s.Unchecked {
			out = append(out, "whether "+id+" works, and not only runs")
		}
	}
	return out
}
