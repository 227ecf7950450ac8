package files

import (
	"errors"
	"testing"
	"time"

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
