package api

import (
	"context"
	"net/url"

	"linuxha/internal/readiness"
)

// Readiness is the verdict with all that stands behind it.
type Readiness struct {
	Verdict Verdict `json:"verdict"` // always of the present state
	// Stale: the cluster is changing, and the scenarios are those of an earlier state. Ask again in a second.
	Stale bool `json:"stale,omitempty"`
	readiness.Report
}

// Readiness returns what each single failure would do, and with pairs what two at once would.
func (c *Client) Readiness(ctx context.Context, pairs bool) (*Readiness, error) {
	path := "/v1/readiness"
	if pairs {
		path += "?pairs=1"
	}
	var r Readiness
	return &r, c.get(ctx, path, &r)
}

// Verdict returns the verdict alone.
func (c *Client) Verdict(ctx context.Context) (*Verdict, error) {
	var v Verdict
	return &v, c.get(ctx, "/v1/verdict", &v)
}

// WhatIf returns what would follow if all of faults happened at once.
func (c *Client) WhatIf(ctx context.Context, faults ...readiness.Fault) (*readiness.Scenario, error) {
	query := url.Values{}
	for _, f := range faults {
		query.Add("fail", string(f))
	}
	var s readiness.Scenario
	return &s, c.get(ctx, "/v1/whatif?"+query.Encode(), &s)
}
