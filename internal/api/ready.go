package api

import (
	"context"
	"net/http"
	"net/url"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/readiness"
)

// Readiness is the verdict with all that stands behind it.
type Readiness struct {
	Verdict Verdict `json:"verdict"` // always of the present state
	// Stale: the cluster is changing, and the scenarios are those of an earlier state. Ask again in a second.
	Stale bool `json:"stale,omitempty"`
	readiness.Report
}

func (s *server) readiness(w http.ResponseWriter, r *http.Request) {
	pairs := r.FormValue("pairs") == "1"
	if depthOf(r) == askOld {
		answer(w, http.StatusOK, s.Forecaster().Readiness(r.Context(), pairs))
		return
	}
	v, err := s.Forecaster().fresh(r.Context(), depthOf(r), pairs)
	answerUnless(w, v, err)
}

// depthOf says how much a request has asked anew. A viewer has no fence device called.
func depthOf(r *http.Request) depth {
	switch {
	case r.FormValue("fresh") != "1":
		return askOld
	case callerOf(r).Role.Includes(cluster.Operator):
		return askDevices
	}
	return askNodes
}

// answerUnless answers with v, unless there is an error.
func answerUnless(w http.ResponseWriter, v any, err error) {
	if err != nil {
		refuse(w, refusalOf("this node", err))
		return
	}
	answer(w, http.StatusOK, v)
}

func (s *server) verdict(w http.ResponseWriter, r *http.Request) {
	answer(w, http.StatusOK, s.Forecaster().Readiness(r.Context(), false).Verdict)
}

// mostFaults is how many things can be made to fail at once.
const mostFaults = 64

func (s *server) whatIf(w http.ResponseWriter, r *http.Request) {
	state, _ := s.State()
	names := r.URL.Query()["fail"]
	if len(names) == 0 || len(names) > mostFaults {
		refuse(w, refusal(cluster.RefusedInvalid, "name 1 to %d things that fail, such as node:NAME", mostFaults))
		return
	}
	var faults []readiness.Fault
	for _, name := range names {
		f, err := readiness.ParseFault(state, name)
		if err != nil {
			refuse(w, refusal(cluster.RefusedInvalid, "%v", err))
			return
		}
		if !slices.Contains(faults, f) {
			faults = append(faults, f)
		}
	}
	var v readiness.Scenario
	err := s.Forecaster().work(r.Context(), depthOf(r), func(facts readiness.Facts) { v = readiness.New(facts).WhatIf(faults...) })
	answerUnless(w, v, err)
}

// Readiness returns what each single failure would do, and with pairs what two at once would.
func (c *Client) Readiness(ctx context.Context, pairs bool) (*Readiness, error) {
	return c.readiness(ctx, url.Values{}, pairs)
}

// FreshReadiness is Readiness that has all nodes asked anew, however long that takes.
func (c *Client) FreshReadiness(ctx context.Context, pairs bool) (*Readiness, error) {
	return c.readiness(ctx, url.Values{"fresh": {"1"}}, pairs)
}

func (c *Client) readiness(ctx context.Context, query url.Values, pairs bool) (*Readiness, error) {
	if pairs {
		query.Set("pairs", "1")
	}
	var r Readiness
	return &r, c.get(ctx, "/v1/readiness?"+query.Encode(), &r)
}

// Verdict returns the verdict alone.
func (c *Client) Verdict(ctx context.Context) (*Verdict, error) {
	var v Verdict
	return &v, c.get(ctx, "/v1/verdict", &v)
}

// WhatIf returns what would follow if all of faults happened at once.
func (c *Client) WhatIf(ctx context.Context, faults ...readiness.Fault) (*readiness.Scenario, error) {
	query := url.Values{"fresh": {"1"}}
	for _, f := range faults {
		query.Add("fail", string(f))
	}
	var s readiness.Scenario
	return &s, c.get(ctx, "/v1/whatif?"+query.Encode(), &s)
}
