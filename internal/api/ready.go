package api

import (
	"net/http"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/readiness"
)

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
