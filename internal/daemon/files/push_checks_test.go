package files

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
)

func TestAnOverloadedCheckDoesNotJudgeAPush(t *testing.T) {
	c := pushCheck{primitive: "web", passedBefore: true}
	for _, load := range []bool{false, true} {
		state := &cluster.State{Format: cluster.Format, Members: []cluster.Member{{Name: "a", State: cluster.NodeOnline}}}
		result := cluster.CheckResult{Key: cluster.CheckKey(c.Check), State: cluster.CheckFailed, Load: load}
		state = cluster.WithCheckReports(state, "a", map[string]cluster.CheckReport{"web": {Results: []cluster.CheckResult{result}}})
		if got := c.counts(state, "a", true); got == load {
			t.Errorf("load: %v, counts: %v", load, got)
		}
	}
}

func TestABackEndMustKeepRunning(t *testing.T) {
	runs := func(invocation string) systemd.BackEnd { return systemd.BackEnd{Runs: true, Invocation: invocation} }
	a, b := runs("a"), runs("b")
	for name, c := range map[string]struct {
		eachSecond []systemd.BackEnd
		want       error
	}{
		"steady":              {[]systemd.BackEnd{a, a, a, a}, nil},
		"just restarted":      {[]systemd.BackEnd{a, a, a, b}, errStarting},
		"exits at its reload": {[]systemd.BackEnd{a, b, b, b, b}, nil},
		"crash loop":          {[]systemd.BackEnd{a, b, runs("c")}, errCrashed},
		"exited":              {[]systemd.BackEnd{a, {Stopped: true}}, errCrashed},
		"on demand":           {[]systemd.BackEnd{a, {Stopped: true, MayRest: true}}, nil},
	} {
		var w backEndWatch
		var got error
		for i, state := range c.eachSecond {
			got = w.observe(state, time.Unix(int64(i), 0))
		}
		if !errors.Is(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestWhichFailuresAreWrongAnswers(t *testing.T) {
	for _, c := range []struct {
		status int // 0: the connection is closed
		wrong  bool
		advice string
	}{
		{http.StatusOK, true, "change the check"}, // it lacks the expected text
		{http.StatusInternalServerError, true, "change the check"},
		{http.StatusTooManyRequests, true, "rate limit"},
		{http.StatusBadGateway, false, "change the check"},
		{http.StatusServiceUnavailable, false, "change the check"},
		{http.StatusGatewayTimeout, false, "change the check"},
		{0, false, "change the check"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if c.status == 0 {
				panic(http.ErrAbortHandler)
			}
			w.WriteHeader(c.status)
		}))
		page := cluster.Check{HTTP: server.URL, Contains: "welcome"}
		p := pushChecks{Host: &Host{Daemon: plugintest.New("a")}, checks: []pushCheck{{Check: page, probe: page, passedBefore: true}}}
		_, err := p.try(t.Context())
		server.Close()
		if err == nil || isWrongAnswer(err) != c.wrong || !strings.Contains(err.Error(), c.advice) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestAPageMustKeepItsBody(t *testing.T) {
	for _, c := range []struct {
		before, after string
		status        int
		isUndone      bool
	}{
		{"welcome", "", http.StatusOK, true},
		{"welcome", "hello", http.StatusOK, false},
		{"welcome", "", http.StatusNoContent, false},
		{"", "", http.StatusOK, false},
	} {
		var pushed atomic.Bool
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if !pushed.Load() {
				io.WriteString(w, c.before)
				return
			}
			w.WriteHeader(c.status)
			io.WriteString(w, c.after)
		}))
		page := cluster.Check{HTTP: server.URL, Timeout: time.Minute}
		p := pushChecks{Host: &Host{Daemon: plugintest.New("a")}}
		p.checks = []pushCheck{tryBefore(t.Context(), "web", page, page)}
		pushed.Store(true)
		if _, err := p.try(t.Context()); isWrongAnswer(err) != c.isUndone {
			t.Errorf("%+v: %v", c, err)
		}
		server.Close()
	}
}
