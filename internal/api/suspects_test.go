package api

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"linuxha/client"
	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

func TestStatusNamesTheCause(t *testing.T) {
	now := time.Now()
	lose := func(s *cluster.State, node string, ago time.Duration) {
		m := s.Member(node)
		m.State, m.Since, m.Reason = cluster.NodeLost, now.Add(-ago), "no heartbeat"
	}
	call := cluster.Fencing{Target: cluster.Incarnation{Node: "alpha"}, Result: cluster.FencingFailed, Attempts: 2, Error: "no route"}
	for _, c := range []struct {
		code, text string
		fault      func(*cluster.State, *event.Local)
	}{
		{"node-lost", "alpha is suspect (no heartbeat): it keeps its services if it returns, and is otherwise fenced within 3s",
			func(s *cluster.State, _ *event.Local) { lose(s, "alpha", time.Second) }},
		{"node-lost", "fenced within 28s", func(s *cluster.State, _ *event.Local) { lose(s, "gamma", time.Second) }},
		{"node-lost", "the state of its services is unknown", func(s *cluster.State, _ *event.Local) { lose(s, "alpha", time.Minute) }},
		{"disk-stalled", "disk of beta is stalled", func(_ *cluster.State, l *event.Local) { l.Disk.Writing = 3 * time.Second }},
		{"disk-stalled", "disk of alpha has failed", func(_ *cluster.State, l *event.Local) { l.Peers[0].Disk.Failed = true }},
		{"tcp-blocked", "alpha is unreachable from beta: TCP", func(_ *cluster.State, l *event.Local) { l.Peers[0].Blocked, l.Peers[0].Reason = true, "TCP" }},
		{"peer-suspect", "beta fences it and continues alone", func(_ *cluster.State, l *event.Local) { l.Quorate, l.Suspect = false, "alpha" }},
		{"no-quorum", "quorum returns automatically", func(_ *cluster.State, l *event.Local) { l.Quorate, l.Suspect = false, "alpha" }},
		{"disk-stalled", "disk of beta has failed", func(s *cluster.State, l *event.Local) {
			s.Member("beta").State, l.Disk.Failed = cluster.NodeOffline, true
		}},
		{"isolated", "beta does not reach", func(_ *cluster.State, l *event.Local) { l.Isolated = true }},
		{"fencing-failed", "no route", func(_ *cluster.State, l *event.Local) { l.Quorate, l.Calls = false, []cluster.Fencing{call} }},
	} {
		s := newForeseen(t).state.Load()
		l := &event.Local{Node: "beta", Quorate: true, Peers: []event.PeerView{{Node: "alpha", Reachable: true}}}
		has := func() bool {
			return slices.ContainsFunc(health.Of(status.Of(s, l, now), nil).Problems, func(w client.Warning) bool { return w.Code == c.code && strings.Contains(w.Text+w.Hint, c.text) })
		}
		if has() {
			t.Errorf("%s without a fault", c.code)
		}
		if c.fault(s, l); !has() {
			t.Errorf("no %s with %q in %+v", c.code, c.text, health.Of(status.Of(s, l, now), nil).Problems)
		}
	}
}

func TestTheVerdictNamesTheWaitForASuspect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newForeseen(t)
		s := d.state.Load()
		cfg := s.Config
		cfg.Options = parse(t, `cluster "c" { fencing_wait = 600 }`).Options
		s = s.WithConfig(cfg)
		s.Members[0].State, s.Members[0].Since = cluster.NodeLost, time.Now()
		d.state.Store(s)
		if v := withVerdict(forecast.New(d).Current(t.Context(), false), nil).Verdict; v.Detail != "unless alpha returns, the failover begins within 10m0s" {
			t.Errorf("%+v", v)
		}
		time.Sleep(time.Minute) // lets the forecast that was begun end
	})
}
