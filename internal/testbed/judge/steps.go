package judge

import (
	"fmt"
	"slices"
	"time"
)

// This file has the rules for what ha promises before a step: previews, forecasts and guards.

// judgePreviews requires that each service ends in a state that the preview allows, and that its client agrees.
func (v *verdict) judgePreviews(service string) {
	for _, step := range v.Steps {
		if step.Preview[service] == nil {
			continue
		}
		if differs := v.differsFrom(step.Preview[service], service, step.Settled); differs != "" {
			v.find(Previews, "", "the preview of '%s' left %s %v, but at %s %s",
				step.Text, service, step.Preview[service], seconds(step.Settled), differs)
		}
	}
}

// judgeRaces requires that two orders without consent leave a service served, unless it was failing before.
func (v *verdict) judgeRaces(service string) {
	for _, step := range v.Steps {
		if !v.mustSurviveRace(step, service) {
			continue
		}
		if differs := v.differsFrom(servedStates, service, step.Settled); differs != "" {
			v.find(Races, "", "after '%s', at %s %s", step.Text, seconds(step.Settled), differs)
		}
	}
}

var servedStates = []State{Up, AtRisk}

func (r *Record) mustSurviveRace(step Step, service string) bool {
	return step.Race && r.differsFrom(servedStates, service, step.At) == ""
}

// differsFrom says how a service is in none of some states, by its status or for its client, or returns "".
func (r *Record) differsFrom(states []State, service string, at time.Duration) string {
	isServed := r.requestsTo(service).Between(at-Steady, at).all(Served)
	statuses := slices.DeleteFunc(r.StatusesAt(at), func(status Status) bool { return !status.Quorate })
	if len(statuses) == 0 {
		statuses = r.StatusesAt(at)
	}
	for _, status := range statuses {
		x := status.Services[service]
		if !slices.Contains(states, x.State) {
			return fmt.Sprintf("%s said: %s", status.Node, status.Headline)
		}
		isBroken := x.State == AtRisk && x.NeedsAction
		if !isBroken && x.State.isServed() != isServed {
			return fmt.Sprintf("the client disagreed with %s, which said: %s", status.Node, status.Headline)
		}
	}
	if len(statuses) == 0 {
		return "no node answered"
	}
	return ""
}

// forecastSlack is what a failover may take beyond twice its forecast.
const forecastSlack = 5 * time.Second

// recoveryDue returns when a service must be served again after the loss of a host.
func (s Step) recoveryDue(service string) time.Duration {
	return s.Done + 2*s.Forecast[service] + forecastSlack
}

// judgeForecasts requires that the loss of a host ends as 'ha ready' has promised.
func (v *verdict) judgeForecasts(service string) {
	for _, step := range v.Steps {
		wasStopped := v.differsFrom([]State{Stopped}, service, step.At) == ""
		if step.Forecast == nil || wasStopped {
			continue
		}
		due := step.recoveryDue(service)
		for _, c := range v.clientsOf(service) {
			if !c.Requests.Between(due, step.Settled).all(Served) {
				v.find(Forecasts, "", "'ha ready' passed and forecast %s for '%s', but the %s was not served from %s on",
					seconds(step.Forecast[service]), step.Text, c.Name, seconds(due))
			}
		}
	}
}
