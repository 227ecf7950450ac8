package check

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/policy/traffic"
)

// site is a resource "web" whose real server answers with the status in code.
type site struct {
	*Supervisor
	t               *testing.T
	code            atomic.Int32
	asked           atomic.Int32
	checks          atomic.Pointer[[]cluster.Check]
	decision        atomic.Pointer[fitness.Decision]
	failure         atomic.Pointer[fitness.Failure] // of the newest decision
	vacated, paused atomic.Bool
	frozen          atomic.Bool
	yields          atomic.Int32
	shared, proxies atomic.Bool
	notices         chan event.ResourceNotice
}

func newSite(t *testing.T, c cluster.Check, reported cluster.Finding) *site {
	t.Parallel()
	s := &site{t: t, notices: make(chan event.ResourceNotice, 100)}
	s.code.Store(http.StatusOK)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(int(s.code.Load()))
		s.asked.Add(1)
	}))
	t.Cleanup(server.Close)
	c.HTTP, c.Interval, c.Timeout = server.URL, 10*time.Millisecond, time.Minute
	s.checks.Store(&[]cluster.Check{c})
	s.Supervisor = New(Options{
		Checks: func() map[string]cluster.NodeChecks {
			return map[string]cluster.NodeChecks{"web": {Checks: *s.checks.Load(), Paused: s.paused.Load()}}
		},
		FailsEverywhere: func(string, string) bool { return s.shared.Load() },
		NeedsLaterMember: func(_ string, symptom traffic.Symptom) bool {
			return s.proxies.Load() && symptom == traffic.Status(503)
		},
		Reported:    func(string, string) cluster.Finding { return reported },
		HasClients:  func(string) bool { return true },
		Forwarded:   func(string, netip.AddrPort) netip.AddrPort { return netip.AddrPort{} },
		LastRestart: func(string) time.Time { return time.Time{} },
		IsMending:   func(string) bool { return false },
		Vacated:     func(string) bool { return s.vacated.Load() },
		StalledVolume: func(context.Context, string) string {
			if s.frozen.Load() {
				return "data"
			}
			return ""
		},
		YieldResyncs: func(context.Context, string) time.Time {
			s.yields.Add(1)
			return time.Now()
		},
		Decide: func(_ context.Context, f fitness.Failure) fitness.Decision {
			s.failure.Store(&f)
			return *cmp.Or(s.decision.Load(), &fitness.Decision{})
		},
		Notices: func(n event.ResourceNotice) { s.notices <- n },
		Changed: func() {}, Compare: func() {}, Log: slog.New(slog.DiscardHandler),
	})
	t.Cleanup(s.Close)
	return s
}

// do performs an action whose agent answers with code. "watch" is a recurring monitor.
func (s *site) do(ctx context.Context, action string, code int) event.Result {
	return s.Around(ctx, operation(action), func(context.Context) event.Result { return event.Result{Code: code} })
}

func operation(action string) event.Operation {
	op := event.Operation{Name: "web", Resource: "web", Action: action, Timeout: time.Hour}
	if action == "watch" {
		op.Action, op.Interval = "monitor", time.Second
	}
	return op
}

func (s *site) want(action string, answer, code int) {
	s.t.Helper()
	if got := s.do(s.t.Context(), action, answer); got.Code != code {
		s.t.Fatalf("%s: %+v, want code %d", action, got, code)
	}
}

func (s *site) await(what string, condition func() bool) {
	s.t.Helper()
	for began := time.Now(); !condition(); time.Sleep(time.Millisecond) {
		if time.Since(began) > time.Minute {
			s.t.Fatal("timed out: " + what)
		}
	}
}

func (s *site) awaitHealth(want plugin.Health) {
	s.t.Helper()
	s.await("its health changes", func() bool { return s.Health("web") == want })
}

// afterProbes calls then when the server has been asked more often than a check may fail.
func (s *site) afterProbes(then func()) {
	enough := s.asked.Load() + 5
	go func() {
		for s.asked.Load() < enough && s.t.Context().Err() == nil {
			time.Sleep(time.Millisecond)
		}
		then()
	}()
}

func TestAFailedCheckFailsOnlyTheRecurringMonitor(t *testing.T) {
	s := newSite(t, cluster.Check{}, cluster.Finding{})
	s.want("start", 0, 0)
	s.want("watch", 0, 0)
	hung := s.Around(t.Context(), operation("watch"), func(ctx context.Context) event.Result {
		s.code.Store(500)
		<-ctx.Done() // the agent hangs with its service
		return event.Result{Status: cluster.StatusCancelled}
	})
	if n := <-s.notices; hung.Code != cluster.CodeError || hung.Status != cluster.StatusDone || hung.Reason != "GET / returned 500" || n.Name != "web" {
		t.Errorf("%+v after the notice %+v", hung, n)
	}
	s.want("watch", 0, cluster.CodeError)
	s.want("monitor", 0, 0)
	s.want("stop", 0, 0)
	if s.Refresh(); s.Health("web") != plugin.Absent || s.Findings()["web"].State != cluster.CheckFailed {
		t.Errorf("between the stop and the start: %v, %v", s.Health("web"), s.Findings())
	}
	s.afterProbes(func() { s.code.Store(200) })
	s.want("start", 0, 0)
	if s.code.Load() != 200 || s.Health("web") != plugin.Healthy || len(s.Findings()) > 0 {
		t.Errorf("the start has not waited for a pass: %v", s.Findings())
	}
}

func TestAStalledVolumeFailsNoCheck(t *testing.T) {
	s := newSite(t, cluster.Check{}, cluster.Finding{})
	s.want("start", 0, 0)
	s.frozen.Store(true)
	s.code.Store(500)
	probed := make(chan struct{})
	s.afterProbes(func() { close(probed) })
	<-probed
	s.want("watch", 0, 0)
	if f := s.Findings()["web"]; f.State != cluster.CheckWarns || s.Health("web") != plugin.Healthy {
		t.Errorf("the finding is %+v", f)
	}
	s.frozen.Store(false)
	<-s.notices
	s.want("watch", 0, cluster.CodeError)
}

func TestAResyncYieldsToACheckThatBeginsToTimeOut(t *testing.T) {
	s := newSite(t, cluster.Check{}, cluster.Finding{})
	s.want("start", 0, 0)
	s.decision.Store(&fitness.Decision{Leave: "the test watches it"})
	s.code.Store(500)
	s.await("the failure is decided on", func() bool { return s.failure.Load() != nil })
	if s.yields.Load() != 0 || s.failure.Load().Relieved {
		t.Error("a resync has yielded because of an error page")
	}

	hangs := cluster.Check{Command: "sleep 60", Fall: 1, Interval: 10 * time.Millisecond, Timeout: 10 * time.Millisecond}
	s.checks.Store(&[]cluster.Check{hangs})
	s.Refresh()
	s.await("the timeouts are decided on", func() bool { return s.failure.Load().Check == cluster.CheckKey(hangs) })
	s.failure.Store(nil)
	s.await("a further timeout is decided on", func() bool { return s.failure.Load() != nil })
	if yields := s.yields.Load(); yields != 1 || !s.failure.Load().Relieved {
		t.Errorf("after %d requests to yield, the failure is %+v", yields, s.failure.Load())
	}
}

func TestAnExitEndsTheStart(t *testing.T) {
	s := newSite(t, cluster.Check{}, cluster.Finding{})
	s.code.Store(502)
	s.afterProbes(func() { s.Exited("web", "exited with status 3") })
	if r := s.do(t.Context(), "start", 0); r.Code != cluster.CodeUnhealthy || r.Reason != "it exited with status 3 before its checks had passed" {
		t.Errorf("got %+v", r)
	}
	s.want("stop", 0, 0)
	if s.Refresh(); s.instances["web"]["web"].backoff == 0 {
		t.Error("the next start would fail as fast")
	}
	s.afterProbes(func() { s.code.Store(200) })
	s.want("start", 0, 0)
}

func TestAStartDoesNotWaitForALaterMember(t *testing.T) {
	s := newSite(t, cluster.Check{}, cluster.Finding{})
	s.code.Store(503)
	s.proxies.Store(true)
	ctx, timeOut := context.WithTimeout(t.Context(), 20*time.Second)
	defer timeOut()
	if r := s.do(ctx, "start", 0); r.Code != cluster.CodeOK {
		t.Fatalf("got %+v", r)
	}
	s.awaitHealth(plugin.Unhealthy)
	s.want("watch", 0, 0)
	s.code.Store(200)
	s.awaitHealth(plugin.Healthy)
}

func TestAStartThatNeverPasses(t *testing.T) {
	s := newSite(t, cluster.Check{}, cluster.Finding{})
	s.code.Store(502)
	ctx, timeOut := context.WithCancel(t.Context())
	s.afterProbes(timeOut)
	if r := s.do(ctx, "start", 0); r.Code != cluster.CodeUnhealthy || r.Reason != "GET / returned 502" || s.Findings()["web"].State != cluster.CheckFailed {
		t.Errorf("%+v, %v", r, s.Findings())
	}
	s.want("stop", 0, 0)
	s.want("start", cluster.CodeNotInstalled, cluster.CodeNotInstalled)

	s.afterProbes(func() { s.vacated.Store(true) })
	s.want("start", 0, 0)
	s.want("watch", 0, 0) // it keeps the time of its start
	s.awaitHealth(plugin.Unhealthy)
}

func TestWithdrawRestartsNothing(t *testing.T) {
	s := newSite(t, cluster.Check{OnFail: "withdraw"}, cluster.Finding{})
	s.code.Store(500)
	s.want("start", 0, 0)
	s.await("it fails", func() bool { return s.Findings()["web"].State == cluster.CheckFailed })
	s.want("watch", 0, 0)
	s.code.Store(200)
	s.awaitHealth(plugin.Healthy)
	if len(s.notices) > 0 {
		t.Error("a monitor was asked for")
	}
}

func TestChecksFollowTheRoleAndTheConfiguration(t *testing.T) {
	s := newSite(t, cluster.Check{Role: "promoted"}, cluster.Finding{})
	s.code.Store(500)
	s.want("start", 0, 0)
	if s.Health("web") != plugin.Healthy {
		t.Error("a replica runs the primary's check")
	}
	s.want("promote", 0, 0)
	s.code.Store(200)
	s.awaitHealth(plugin.Healthy)
	s.code.Store(500)
	<-s.notices
	s.want("watch", cluster.CodePromoted, cluster.CodeFailedPromoted)
	s.checks.Store(new([]cluster.Check))
	if s.Refresh(); s.Health("web") != plugin.Healthy || len(s.Findings()) > 0 {
		t.Errorf("a removed check still counts: %v", s.Findings())
	}
}

func TestANewDaemonKeepsTheFinding(t *testing.T) {
	s := newSite(t, cluster.Check{Fall: 1000}, cluster.Finding{State: cluster.CheckFailed, Reason: "earlier"})
	s.code.Store(500)
	s.want("monitor", 0, 0)
	if s.Health("web") != plugin.Unhealthy {
		t.Error("an unhealthy instance gets its traffic back")
	}
	s.code.Store(200)
	s.awaitHealth(plugin.Healthy)
}

func TestMaintenancePausesOnlyChecksThatPass(t *testing.T) {
	s := newSite(t, cluster.Check{OnFail: "withdraw"}, cluster.Finding{})
	s.code.Store(500)
	s.want("monitor", 0, 0)
	s.awaitHealth(plugin.Unhealthy)
	s.paused.Store(true)
	if s.Refresh(); s.Health("web") != plugin.Unhealthy {
		t.Error("maintenance has cured it")
	}
	s.code.Store(200)
	s.awaitHealth(plugin.Healthy)
	if s.Refresh(); len(s.instances["web"]["web"].watches) > 0 {
		t.Error("it is still checked")
	}
}

func TestAnInstanceThatIsLeftRunningIsWithdrawn(t *testing.T) {
	s := newSite(t, cluster.Check{}, cluster.Finding{})
	s.decision.Store(&fitness.Decision{Leave: "the cause is shared"})
	s.want("start", 0, 0)
	s.code.Store(500)
	probed := make(chan struct{})
	s.afterProbes(func() { close(probed) })
	<-probed
	s.awaitHealth(plugin.Unhealthy)
	s.want("watch", 0, 0)

	s.decision.Store(nil)
	<-s.notices
	s.want("watch", 0, cluster.CodeError)

	s.decision.Store(&fitness.Decision{Leave: "a restart has not helped"})
	s.want("stop", 0, 0)
	ctx, timeOut := context.WithCancel(t.Context())
	s.afterProbes(timeOut)
	if r := s.do(ctx, "start", 0); r.Code != 0 || s.Findings()["web"].State != cluster.CheckFailed {
		t.Errorf("the start: %+v, with %+v", r, s.Findings())
	}
}
