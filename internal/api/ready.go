package api

import (
	"net/http"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/forecast"
	"linuxha/internal/readiness"
)

func (s *server) readiness(w http.ResponseWriter, r *http.Request) {
	pairs := r.FormValue("pairs") == "1"
	if depthOf(r) == forecast.AskOld {
		answer(w, http.StatusOK, ReadinessOf(s.Forecaster().Current(r.Context(), pairs), s.Warnings()))
		return
	}
	result, err := s.Forecaster().Fresh(r.Context(), depthOf(r), pairs)
	if err != nil {
		refuse(w, refusalOf("this node", err))
		return
	}
	answer(w, http.StatusOK, ReadinessOf(result, s.Warnings()))
}

// ReadinessOf adds the verdict to a forecast. extra are the warnings that only the daemon can see.
func ReadinessOf(r *forecast.Result, extra []Warning) *Readiness {
	return &Readiness{Report: r.Report, Stale: r.Stale, Verdict: judge(r.View.State, StatusOf(r.View, extra), &r.Report, r.Foreseen)}
}

// previewOf names the services that a change would leave down, or put at risk.
func previewOf(c *forecast.Change) Preview {
	atRisk := map[string]bool{}
	for _, s := range c.Before {
		atRisk[s.ID] = s.Worst != nil && s.Worst.Outcome.Lasting()
	}
	down := alike(c.After, "is", "are", func(s *readiness.Service) *Trouble {
		if s.State != readiness.Away {
			return nil
		}
		return &Trouble{Level: LevelFailing, Code: "away", Text: "%s %s away afterwards."}
	})
	newly := slices.DeleteFunc(slices.Clone(c.After), func(s readiness.Service) bool { return atRisk[s.ID] })
	return Preview{Effects: c.Effects, Risks: append(down, risks(newly, "afterwards")...)}
}

// depthOf says how much a request has asked anew. A viewer has no fence device called.
func depthOf(r *http.Request) forecast.Depth {
	switch {
	case r.FormValue("fresh") != "1":
		return forecast.AskOld
	case callerOf(r).Role.Includes(cluster.Operator):
		return forecast.AskDevices
	}
	return forecast.AskNodes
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
	answer(w, http.StatusOK, ReadinessOf(s.Forecaster().Current(r.Context(), false), s.Warnings()).Verdict)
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
	err := s.Forecaster().With(r.Context(), depthOf(r), func(facts readiness.Facts) { v = readiness.New(facts).WhatIf(faults...) })
	answerUnless(w, v, err)
}
