package client

import (
	"context"
	"net/url"
)

// Health is the body of an answer whose status code says it all: 200 yes, 503 no.
type Health struct {
	OK   bool   `json:"ok"`
	Text string `json:"text"`
}

// Verdict answers "must I do something now?". It is the most urgent trouble, or says that there is none.
type Verdict struct {
	Trouble
	Headline string    `json:"headline,omitempty"` // as in Status
	Others   []Trouble `json:"others,omitempty"`   // the more urgent first; the problems of the status are among them
}

// Trouble is one line of a verdict.
type Trouble struct {
	Level  Level  `json:"level"`
	Code   string `json:"code"`             // stable: ready, unknown, or that of a problem
	Object string `json:"object,omitempty"` // the node, service or device
	Text   string `json:"text"`             // "If beta fails now, orders stays down until you act."
	Detail string `json:"detail,omitempty"` // why, and what to do
	Mend   *Mend  `json:"mend,omitempty"`
	// Forecast: it is what a failure would do, or is inferred from that, and not an observed fact.
	Forecast bool `json:"forecast,omitempty"`
}

// Level is how urgent a trouble is.
type Level string

const (
	LevelOK       Level = "ok"       // nothing to do
	LevelDegraded Level = "degraded" // all serves, but one more failure would hurt, or something needs a look
	LevelFailing  Level = "failing"  // a service is away now, or this node has no quorum
	LevelUnknown  Level = "unknown"  // only of a service, on a node without quorum
)

// Verdict returns the verdict alone.
func (c *Client) Verdict(ctx context.Context) (*Verdict, error) {
	var v Verdict
	return &v, c.get(ctx, "/v1/verdict", &v)
}

// Readiness is the verdict with all that stands behind it.
type Readiness struct {
	Verdict Verdict `json:"verdict"` // always of the present state
	// Stale: the cluster is changing, and the scenarios are those of an earlier state. Ask again in a second.
	Stale bool `json:"stale,omitempty"`
	// Remarks name omissions that no failover depends on, such as a missing alert recipient.
	Remarks []Trouble `json:"remarks,omitempty"`
	Report
}

// Readiness returns what each single failure would do, and with pairs what two at once would.
func (c *Client) Readiness(ctx context.Context, pairs bool) (*Readiness, error) {
	return c.readiness(ctx, url.Values{}, pairs)
}

// FreshReadiness is Readiness that has all nodes asked anew, however long that takes.
func (c *Client) FreshReadiness(ctx context.Context, pairs bool) (*Readiness, error) {
	return c.readiness(ctx, url.Values{"fresh": {"1"}}, pairs)
}

// SurveyedReadiness is Readiness in which one service has its complete list of what is not verified.
// It waits for a survey of that service's hosts.
func (c *Client) SurveyedReadiness(ctx context.Context, service string) (*Readiness, error) {
	return c.readiness(ctx, url.Values{"survey": {service}}, false)
}

func (c *Client) readiness(ctx context.Context, query url.Values, pairs bool) (*Readiness, error) {
	if pairs {
		query.Set("pairs", "1")
	}
	var r Readiness
	return &r, c.get(ctx, "/v1/readiness?"+query.Encode(), &r)
}

// WhatIf returns what would follow if all of faults happened at once.
func (c *Client) WhatIf(ctx context.Context, faults ...Fault) (*Scenario, error) {
	query := url.Values{"fresh": {"1"}}
	for _, f := range faults {
		query.Add("fail", string(f))
	}
	var s Scenario
	return &s, c.get(ctx, "/v1/whatif?"+query.Encode(), &s)
}
