package observer

import (
	"context"
	"errors"
	"slices"
	"time"

	"linuxha/internal/testbed/judge"
)

type recordedOutage struct {
	Site      string        `json:"site"`
	Began     time.Time     `json:"began"`
	Took      time.Duration `json:"took"`
	Uncertain time.Duration `json:"uncertain"`
	Why       string        `json:"why"`
}

type availabilityOutput struct {
	Named struct {
		Outages     []recordedOutage `json:"outages"`
		SiteOutages []recordedOutage `json:"site_outages"`
	} `json:"named"`
}

type timelineOutput struct {
	Services []struct {
		Name  string `json:"name"`
		Spans []struct {
			From  time.Time `json:"from"`
			State string    `json:"state"`
		} `json:"spans"`
	} `json:"services"`
}

// API returns the command that asks a node's API, as the web UI does.
func API(path string, options ...string) []string {
	command := []string{"curl", "--silent", "--show-error", "--fail-with-body", "--unix-socket", "/run/ha/ha.sock", "http://localhost" + path}
	return append(command, options...)
}

// ReadHistory completes the record with the outages that ha has recorded. It prefers a node with quorum.
func (o *Observer) ReadHistory(ctx context.Context) error {
	o.Collect()
	statuses := o.StatusesAt(o.End)
	if len(statuses) == 0 {
		return errors.New("no node answers, so the history cannot be read")
	}
	node := statuses[max(0, slices.IndexFunc(statuses, func(s judge.Status) bool { return s.Quorate }))].Node

	var timeline timelineOutput
	if _, err := o.readJSON(ctx, node, &timeline, API("/v1/timeline?named=1")...); err != nil {
		return err
	}
	o.History = nil
	for _, service := range o.Services() {
		var out availabilityOutput
		if _, err := o.readJSON(ctx, node, &out, "ha", "availability", service, "--json"); err != nil {
			return err
		}
		h := judge.History{At: o.Now(), Service: service}
		for _, x := range slices.Concat(out.Named.Outages, out.Named.SiteOutages) {
			h.Outages = append(h.Outages, judge.Outage{
				Site: x.Site, Began: x.Began.Sub(o.origin), Least: x.Took - x.Uncertain, Most: x.Took, Why: x.Why,
			})
		}
		h.Unknown = o.unobserved(timeline, service)
		o.History = append(o.History, h)
	}
	o.Collect()
	return nil
}

// unobserved returns the periods of which the timeline says that an outage may be missing.
func (o *Observer) unobserved(timeline timelineOutput, service string) []judge.Period {
	var periods []judge.Period
	for _, lane := range timeline.Services {
		if lane.Name != service {
			continue
		}
		until := o.Now()
		for _, span := range slices.Backward(lane.Spans) {
			from := span.From.Sub(o.origin)
			if span.State == "unobserved" {
				periods = append(periods, judge.Period{From: from, To: until})
			}
			until = from
		}
	}
	slices.Reverse(periods)
	return periods
}
