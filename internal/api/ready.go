package api

import (
	"net/http"
	"slices"

	"linuxha/client"
	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

func (s *server) readiness(w http.ResponseWriter, r *http.Request) {
	pairs := r.FormValue("pairs") == "1"
	surveyed := r.FormValue("survey")
	if depthOf(r) == forecast.AskOld && surveyed == "" {
		s.answerReadiness(w, r, s.Forecaster().Current(r.Context(), pairs))
		return
	}
	state, _ := s.State()
	wanted := func(resource string) bool {
		isPartOfSurveyed := wantsNames(r) && cluster.ServiceName(state, resource) == surveyed
		return surveyed == "" || resource == surveyed || isPartOfSurveyed
	}
	isWanted := func(v *cluster.Service) bool { return wanted(v.ID) }
	if surveyed != "" && !slices.ContainsFunc(state.Agreed().Services(), isWanted) {
		refuse(w, event.Refuse(cluster.RefusedNotFound, "there is no service %q; 'ha ready' lists them", surveyed))
		return
	}
	result, err := s.Forecaster().Surveyed(r.Context(), depthOf(r), pairs, wanted)
	if err != nil {
		refuse(w, refusalOf("this node", err))
		return
	}
	s.answerReadiness(w, r, result)
}

func (s *server) answerReadiness(w http.ResponseWriter, r *http.Request, result *forecast.Result) {
	readiness := withVerdict(result, s.Warnings())
	if wantsNames(r) {
		readiness.Report = report.ByName(readiness.Report)
	}
	answer(w, http.StatusOK, readiness)
}

// withVerdict adds the verdict to a forecast. host are the problems of the daemon's own host.
func withVerdict(r *forecast.Result, host []client.Warning) *client.Readiness {
	judged := health.Of(r.View, host)
	verdict := judged.Verdict(&health.Forecast{Report: &r.Report, Applies: r.Foreseen})
	if !health.IsProblem(verdict.Trouble) {
		verdict.Text += readiness.Reservation(r.Services)
	}
	return &client.Readiness{Report: judged.Readiness(r.Report), Stale: r.Stale, Verdict: verdict, Remarks: judged.Remarks()}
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
		refuseOrder(w, err)
		return
	}
	answer(w, http.StatusOK, v)
}

func (s *server) verdict(w http.ResponseWriter, r *http.Request) {
	answer(w, http.StatusOK, withVerdict(s.Forecaster().Current(r.Context(), false), s.Warnings()).Verdict)
}

// mostFaults is how many things can be made to fail at once.
const mostFaults = 64

func (s *server) whatIf(w http.ResponseWriter, r *http.Request) {
	state, _ := s.State()
	names := r.URL.Query()["fail"]
	if len(names) == 0 || len(names) > mostFaults {
		refuse(w, event.Refuse(cluster.RefusedInvalid, "name 1 to %d components that fail, such as node:NAME", mostFaults))
		return
	}
	var faults []report.Fault
	for _, name := range names {
		f, err := readiness.ParseFault(state, name)
		if err != nil {
			refuse(w, event.Refuse(cluster.RefusedInvalid, "%v", err))
			return
		}
		if !slices.Contains(faults, f) {
			faults = append(faults, f)
		}
	}
	v, err := s.Forecaster().WhatIf(r.Context(), depthOf(r), faults)
	if err == nil && wantsNames(r) {
		v.Effects = report.EffectsByName(v.Effects, status.Names(&s.View().Status))
	}
	answerUnless(w, v, err)
}
