package check

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/policy/traffic"
)

// addPage adds a check that passes, and returns its key and the count of its probes.
func (s *site) addPage(interval time.Duration) (key string, asked *atomic.Int32) {
	asked = new(atomic.Int32)
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { asked.Add(1) }))
	s.t.Cleanup(server.Close)
	c := cluster.Check{HTTP: server.URL, Interval: interval, Timeout: time.Minute}
	s.checks.Store(new(append(*s.checks.Load(), c)))
	return cluster.CheckKey(c), asked
}

func TestAStartDoesNotWaitForACheckThatFailsEverywhere(t *testing.T) {
	s := newSite(t, cluster.Check{Host: "blog.test"}, cluster.Finding{})
	passing, _ := s.addPage(time.Hour)
	s.code.Store(http.StatusServiceUnavailable)
	s.shared.Store(true)
	s.want("start", 0, 0)
	s.await("the failure is reported", func() bool { return s.Findings()["web"].State == cluster.CheckFailed })
	if r := s.Reports()["web"]; len(r.Results) != 1 || r.Result(passing).Fails() || !r.Serves || r.Silent {
		t.Errorf("%+v", r)
	}
}

func TestARedirectPassesButServesNoPage(t *testing.T) {
	s := newSite(t, cluster.Check{}, cluster.Finding{})
	key := cluster.CheckKey((*s.checks.Load())[0])
	s.code.Store(http.StatusMovedPermanently)
	s.want("start", 0, 0)
	if r := s.Results([]string{"web"}); r.Serves() || !r.Answers() || r.Suspect() || s.Observations()["web"][key].Verifies {
		t.Errorf("%+v, %v", r, s.Observations())
	}
	s.code.Store(http.StatusOK)
	s.await("a page verifies the service", func() bool { return s.Observations()["web"][key].Verifies })
	s.paused.Store(true)
	s.Refresh()
	if !s.Observations()["web"][key].Verifies {
		t.Error("maintenance has erased the observation")
	}
}

func TestAPeerHasACheckProbedAtOnce(t *testing.T) {
	s := newSite(t, cluster.Check{}, cluster.Finding{})
	key, asked := s.addPage(time.Hour)
	s.want("start", 0, 0)
	for want := int32(2); want <= 3; want++ {
		s.Retry(t.Context(), []string{"web"}, []string{key})
		if asked.Load() != want {
			t.Fatalf("%d probes, want %d", asked.Load(), want)
		}
	}
}

func TestMaintenancePausesTheChecksThatPass(t *testing.T) {
	s := newSite(t, cluster.Check{OnFail: "withdraw"}, cluster.Finding{})
	key, asked := s.addPage(time.Hour)
	s.want("start", 0, 0)
	s.code.Store(http.StatusServiceUnavailable)
	s.await("the failure is reported", func() bool { return s.Findings()["web"].State == cluster.CheckFailed })
	s.paused.Store(true)
	s.Refresh()
	s.Retry(t.Context(), []string{"web"}, []string{key})
	if asked.Load() != 1 || s.Health("web") != plugin.Unhealthy || !s.Reports()["web"].Serves {
		t.Errorf("%d probes, and the report %+v", asked.Load(), s.Reports())
	}
}

func TestSymptoms(t *testing.T) {
	slow := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	for name, c := range map[string]struct {
		server *httptest.Server
		scheme string
		want   traffic.Symptom
	}{
		"a slow page":           {httptest.NewServer(slow), "http", traffic.Timeout},
		"a slow page with TLS":  {httptest.NewTLSServer(slow), "https", traffic.Timeout},
		"a server that hangs":   {httptest.NewUnstartedServer(slow), "http", traffic.Hang},
		"a page that is absent": {httptest.NewServer(http.NotFoundHandler()), "http", traffic.Status(404)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			defer c.server.Close()
			check := cluster.Check{HTTP: c.scheme + "://" + c.server.Listener.Addr().String(), Verify: "none", Timeout: 3 * time.Second}
			var got outcome
			Prober{}.probe(t.Context(), check, func(o outcome) { got = o })
			if got.symptom != c.want {
				t.Errorf("%+v", got)
			}
		})
	}
}
