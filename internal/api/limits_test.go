package api

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// slow is a daemon whose statuses are counted, and held up until it is told.
type slow struct {
	*guarded
	derived atomic.Int32
	resume  chan struct{}
}

func (s *slow) Warnings() []client.Warning {
	s.derived.Add(1)
	<-s.resume
	return nil
}

// inProcess serves requests without a network, so that it works in a synctest bubble.
type inProcess struct{ http.Handler }

func (p inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	p.ServeHTTP(w, r)
	return w.Result(), nil
}

func get(h http.Handler, token, path string) *http.Response {
	r := httptest.NewRequest("GET", path, nil)
	r.Header.Set("Authorization", "Bearer "+token)
	answer, _ := inProcess{h}.RoundTrip(r)
	return answer
}

func TestViewersDelayOnlyViewers(t *testing.T) {
	g := newGuarded(t)
	synctest.Test(t, func(t *testing.T) {
		g.changed = make(chan struct{}) // of this bubble
		d := &slow{guarded: g, resume: make(chan struct{})}
		handler := NewServer(d, slog.New(slog.DiscardHandler), nil).Handler
		as := func(role string) *client.Client {
			return client.NewRemoteClient(client.Remote{Token: role, Transport: inProcess{handler}})
		}
		const readers = 50
		done := make(chan error, readers)
		for range readers {
			go func() {
				_, err := as("viewer").Status(t.Context())
				done <- err
			}()
		}
		synctest.Wait()
		if n := d.derived.Load(); n != 2 {
			t.Errorf("%d statuses are computed at once", n)
		}
		began := time.Now()
		_, read := as("admin").State(t.Context())
		_, agent := as("admin").Situation(t.Context(), false)
		_, order := as("operator").Request(t.Context(), client.Request{Barrier: true})
		if err := errors.Join(read, agent, order); err != nil {
			t.Error(err)
		}
		if r := get(handler, "viewer", "/v1/health/leader"); r.StatusCode == http.StatusTooManyRequests || time.Since(began) != 0 {
			t.Errorf("a health check got %s; the others waited for %v", r.Status, time.Since(began))
		}
		r := get(handler, "viewer", "/v1/state")
		if r.StatusCode != http.StatusTooManyRequests || r.Header.Get("Retry-After") != "1" || time.Since(began) != admissionWait {
			t.Errorf("one more viewer got %s, %v after %v", r.Status, r.Header, time.Since(began))
		}
		time.Sleep(3 * admissionWait)
		close(d.resume)
		for range readers {
			if err := <-done; err != nil {
				t.Errorf("the client has not tried again: %v", err)
			}
		}
	})
}

// stalledDisk is a daemon whose configuration history cannot be read until resume is closed.
type stalledDisk struct {
	*guarded
	resume chan struct{}
}

func (s stalledDisk) History() ([]client.Former, error) {
	<-s.resume
	return nil, nil
}

func TestAStalledDiskDoesNotDelayTheStatus(t *testing.T) {
	g := newGuarded(t)
	synctest.Test(t, func(t *testing.T) {
		d := stalledDisk{g, make(chan struct{})}
		defer close(d.resume)
		handler := NewHandler(d)
		admin := client.NewRemoteClient(client.Remote{Transport: inProcess{handler}})
		for _, path := range []string{"/v1/config/history", "/v1/config/history/1", "/v1/config/history/1/changes"} {
			for range limitsOf(cluster.Admin, view).Slots {
				go get(handler, "", path)
			}
			synctest.Wait()
			if _, err := admin.Status(t.Context()); err != nil {
				t.Fatalf("while %s waits for the disk: %v", path, err)
			}
		}
	})
}

// stalledChanges is a daemon that answers only barriers until resume is closed.
type stalledChanges struct {
	*guarded
	resume chan struct{}
}

func (s stalledChanges) Request(_ context.Context, r client.Request) event.Reply {
	if !r.Barrier {
		<-s.resume
	}
	return event.Reply{}
}

func TestAgentsAndAdministratorsDoNotStarveEachOther(t *testing.T) {
	g := newGuarded(t)
	for _, agentsFlood := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			d := stalledChanges{g, make(chan struct{})}
			defer close(d.resume)
			remote := client.Remote{Transport: inProcess{NewHandler(d)}}
			many, one := client.NewRemoteClient(remote), client.NewRemoteClient(remote).AsAgent()
			if agentsFlood {
				many, one = one, many
			}
			for range limitsOf(cluster.Admin, command).Slots {
				go many.Request(t.Context(), client.Request{})
			}
			synctest.Wait()
			if _, err := one.Request(t.Context(), client.Request{Barrier: true}); err != nil {
				t.Errorf("agents flood: %t: %v", agentsFlood, err)
			}
		})
	}
}

func TestAClientGivesUpWithTheReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := client.NewRemoteClient(client.Remote{Transport: inProcess{http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			refuse(w, event.Refuse(client.RefusedBusy, "busy"))
		})}})
		_, read := c.Status(t.Context())
		_, change := c.Request(t.Context(), client.Request{})
		for _, err := range []error{read, change} {
			if no, is := errors.AsType[*client.Refusal](err); !is || no.Kind != client.RefusedBusy {
				t.Errorf("got %v", err)
			}
		}
	})
}

func TestWatchersShareAStatusAndHoldNoSlot(t *testing.T) {
	g := newGuarded(t)
	d := &slow{guarded: g, resume: make(chan struct{})}
	close(d.resume)
	g.server = httptest.NewServer(NewServer(d, slog.New(slog.DiscardHandler), nil).Handler)
	t.Cleanup(g.server.Close)
	began := time.Now()
	var watchers []*bufio.Reader
	for range 40 {
		watchers = append(watchers, bufio.NewReader(g.send("viewer", "GET /v1/status?watch=1", nil).Body))
	}
	index := g.apply().Index
	for _, w := range watchers {
		for s := new(client.Status); s.Index != index; {
			if line, err := w.ReadBytes('\n'); err != nil || json.Unmarshal(line, s) != nil {
				t.Fatalf("%s (%v)", line, err)
			}
		}
	}
	if n, most := int(d.derived.Load()), 2+int(time.Since(began)/watchedTime); n > most {
		t.Errorf("the status was computed %d times for one change", n)
	}
}

func TestBodiesAreBoundedByRole(t *testing.T) {
	g := newGuarded(t)
	wide := func(n int) string { return `{"resources":[{}` + strings.Repeat(",{}", n-1) + "]}" }
	long := func(n int) string { return `{"name":"` + strings.Repeat("x", n) + `"}` }
	for _, x := range []struct{ role, body, want string }{
		{"viewer", wide(2000), "array items, the limit below the role admin"},
		{"viewer", long(1 << 20), "bytes, the limit below the role admin"},
		{"admin", wide(maxItems + 1), "more than 250000 array items"},
		{"admin", long(client.MaxBody), "more than 16777216 bytes"},
		{"admin", strings.Repeat(`{"resources":[`, maxDepth), "deeper than 500 levels"},
	} {
		for _, body := range []io.Reader{strings.NewReader(x.body), io.MultiReader(strings.NewReader(x.body))} { // with and without a length
			r, w := httptest.NewRequest("POST", "/v1/plan", body), httptest.NewRecorder()
			r.Header.Set("Authorization", "Bearer "+x.role)
			if g.server.Config.Handler.ServeHTTP(w, r); w.Code != http.StatusBadRequest || !strings.Contains(w.Body.String(), x.want) {
				t.Errorf("%s, %.20s: %d %.200s; want %q", x.role, x.body, w.Code, w.Body, x.want)
			}
		}
	}

	// The limit grows with the running configuration, which an operator sends back to switch something.
	large := g.now().Config
	large.Options = []cluster.AttrSet{{Pairs: make([]cluster.NVPair, 5000)}}
	g.apply(cluster.Command{Config: &cluster.ConfigChange{Config: large}})
	g.expect(200, "operator", "POST /v1/request", order(cluster.Command{Config: g.edited("operator", func(*cluster.Config) {})}))
}

func FuzzMeasure(f *testing.F) {
	for _, seed := range []string{`[]`, `[ ]`, `[1, [2,3], {"a":[null],"b":"],\"["}]`, `{"a":1,"b":{}}`, `]]["\`, `["\\",""]`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		got := measure(text)
		if !json.Valid(text) || got.depth > maxDepth {
			return
		}
		want, open := size{bytes: len(text)}, []json.Token{nil}
		d := json.NewDecoder(strings.NewReader(string(text)))
		d.UseNumber()
		for token, err := d.Token(); err == nil; token, err = d.Token() {
			if token == json.Delim(']') || token == json.Delim('}') {
				open = open[:len(open)-1]
				continue
			}
			if open[len(open)-1] == json.Delim('[') {
				want.items++
			}
			if _, opens := token.(json.Delim); opens {
				open = append(open, token)
				want.depth = max(want.depth, len(open)-1)
			}
		}
		if got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}

func TestNamesAndNotesAreChecked(t *testing.T) {
	g := newGuarded(t)
	events := len(g.now().Events)
	for text, want := range map[string]string{strings.Repeat("x", 5000): "the limit is", "a\nb": "control character", "\x1b[2J": "control character"} {
		for _, x := range []struct {
			role, line string
			body       any
		}{
			{"operator", "POST /v1/orders", client.Order{Do: "cleanup", Resource: text}},
			{"operator", "POST /v1/orders/preview", client.Order{Do: "cleanup", Resource: text}},
			{"operator", "POST /v1/request", client.Request{Refresh: &cluster.HistoryForget{Resource: text}}},
			{"operator", "POST /v1/request", order(cluster.Command{Forget: &cluster.HistoryForget{Requested: text}})},
			{"operator", "POST /v1/request", order(cluster.Command{MoveDone: &cluster.Move{Resource: text}})},
			{"admin", "POST /v1/request", client.Request{Fence: &client.FenceRequest{Node: "alpha", Reason: text}}},
			{"admin", "POST /v1/request", order(cluster.Command{Config: &cluster.ConfigChange{Config: g.now().Config, Note: text}})},
		} {
			if got := g.expect(400, x.role, x.line, x.body); !strings.Contains(got, want) {
				t.Errorf("%s with %.10q: %s", x.line, text, got)
			}
		}
	}
	if len(g.now().Events) != events {
		t.Errorf("a refused request has left events: %v", g.now().Events[events:])
	}
	g.expect(200, "operator", "POST /v1/orders", client.Order{Do: "cleanup", Resource: "db"})
}

// FuzzOperator: nothing that an operator sends crashes the node that applies it, or changes a parameter.
func FuzzOperator(f *testing.F) {
	for _, seed := range []string{
		`{"do":"ban","resource":"db","node":"alpha","for":1000000000}`, `{"do":"cleanup","resource":"db:0"}`, `{"do":"maintenance"}`,
		`{"Commands":[{"move":{"resource":"db","node":"alpha"}},{"forget":{"failcount":true}}],"Refresh":{}}`,
		`{"Commands":[{"config":{"config":{"resources":[{"id":"db"}]},"deadline":{"kind":"ban"}}}]}`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, body string) {
		g := newGuarded(t)
		for _, path := range []string{"/v1/orders", "/v1/request"} {
			r := httptest.NewRequest("POST", path, strings.NewReader(body))
			r.Header.Set("Authorization", "Bearer operator")
			g.server.Config.Handler.ServeHTTP(httptest.NewRecorder(), r)
		}
		if db := g.now().Config.FindResource("db"); db == nil || cluster.Value(db.Params, "command") != "redis-server --requirepass s3cret" {
			t.Errorf("db is now %+v", db)
		}
	})
}

func TestNoReaderSharesALaneWithAgents(t *testing.T) {
	for _, r := range routes() {
		if reads := strings.HasPrefix(r.pattern, "GET "); reads && r.class == command || (r.class == lookup) != (r.pattern == "GET /v1/situation") {
			t.Errorf("%s has class %d", r.pattern, r.class)
		}
	}
}
