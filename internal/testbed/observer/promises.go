package observer

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"linuxha/internal/testbed/judge"
)

// This file reads what ha promises before a step: its forecasts and its previews.

type effect struct {
	Service string        `json:"service"`
	Outcome string        `json:"outcome"`
	Outage  time.Duration `json:"outage"`
	// EndsByItself promises that the service is served again without a further command.
	EndsByItself bool `json:"ends_by_itself"`
}

type readyOutput struct {
	Singles []struct {
		Faults  []string `json:"faults"`
		Effects []effect `json:"effects"`
	} `json:"singles"`
}

// Forecast returns each service's downtime for the loss of a host, or nil if 'ha ready' does not pass on a node.
func (o *Observer) Forecast(ctx context.Context, node, lost string) (map[string]time.Duration, error) {
	var ready readyOutput
	if code, err := o.readJSON(ctx, node, &ready, "ha", "ready", "--json"); code != 0 {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	status, err := o.readStatus(ctx, node)
	if err != nil {
		return nil, err
	}
	names, forecast := status.serviceNames(), map[string]time.Duration{}
	for _, service := range o.Services() {
		forecast[service] = 0
	}
	for _, failure := range ready.Singles {
		if !slices.Equal(failure.Faults, []string{"node:" + lost}) {
			continue
		}
		for _, e := range failure.Effects {
			forecast[names[e.Service]] = max(forecast[names[e.Service]], e.Outage)
		}
	}
	return forecast, nil
}

type previewOutput struct {
	Effects []effect `json:"effects"`
	Risks   []struct {
		Code   string `json:"code"`
		Object string `json:"object"`
	} `json:"risks"`
	Meanwhile bool `json:"meanwhile"`
	Result    struct {
		Down []string `json:"down"`
	} `json:"result"`
	Down    []string `json:"down"` // in the plan of a configuration
	Consent string   `json:"consent"`
}

// Preview is what a user learns before an order.
type Preview struct {
	// States has the states in which each service may be afterwards.
	States  map[string][]judge.State
	Consent string
}

// ReadPreview interprets the output of an order with --dry-run --json, which a node has just printed.
func (o *Observer) ReadPreview(ctx context.Context, node, text string) (Preview, error) {
	var out previewOutput
	if err := json.Unmarshal([]byte(text), &out); err != nil {
		return Preview{}, fmt.Errorf("read the preview %q: %w", text, err)
	}
	status, err := o.readStatus(ctx, node)
	if err != nil {
		return Preview{}, err
	}
	names := status.serviceNames()
	states := map[string][]judge.State{}
	for _, x := range status.Services {
		states[x.Name] = noWorseThan(x.State)
	}
	for _, risk := range out.Risks {
		if risk.Code == "at-risk" && !out.Meanwhile {
			states[names[risk.Object]] = []judge.State{judge.AtRisk}
		}
	}
	for _, e := range out.Effects {
		if e.Outcome == "stops" || e.Outcome == "waits" {
			states[names[e.Service]] = []judge.State{judge.Down, judge.Stopped}
		}
	}
	for _, id := range slices.Concat(out.Down, out.Result.Down) {
		states[names[id]] = []judge.State{judge.Down}
	}
	for _, e := range out.Effects {
		if e.EndsByItself {
			states[names[e.Service]] = []judge.State{judge.Up, judge.AtRisk}
		}
	}
	return Preview{States: states, Consent: out.Consent}, nil
}

// noWorseThan returns what a preview allows for a service that it does not warn about.
func noWorseThan(state judge.State) []judge.State {
	switch state {
	case judge.Up:
		return []judge.State{judge.Up}
	case judge.AtRisk:
		return []judge.State{judge.Up, judge.AtRisk}
	}
	return []judge.State{judge.Up, judge.AtRisk, state}
}
