package api

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// answerOf sends a request that has to succeed.
func answerOf[T any](g *guarded, token, line string, body any) (v T) {
	g.t.Helper()
	if err := json.Unmarshal([]byte(g.expect(200, token, line, body)), &v); err != nil {
		g.t.Fatal(err)
	}
	return v
}

func withSessions(t *testing.T) *guarded {
	g := newGuarded(t)
	g.state.Format = 5
	return g
}

func (g *guarded) signIn(token string, asked client.SignIn) client.Session {
	g.t.Helper()
	return answerOf[client.Session](g, answerOf[client.Code](g, token, "POST /v1/session/code", asked).Code, "POST /v1/session", nil)
}

func TestACodeBeginsOneSessionAndNothingElse(t *testing.T) {
	g := withSessions(t)
	g.expect(403, "operator", "POST /v1/session/code", client.SignIn{Role: cluster.Admin})
	g.expect(400, "operator", "POST /v1/session/code", client.SignIn{Role: "king"})
	g.expect(400, "operator", "POST /v1/session/code", client.SignIn{For: MaxSessionTime + 1})
	code := answerOf[client.Code](g, "operator", "POST /v1/session/code", client.SignIn{}).Code
	g.expect(401, code, "GET /v1/status", nil)
	token := answerOf[client.Session](g, code, "POST /v1/session", nil).Token
	g.expect(401, code, "POST /v1/session", nil)
	if me := answerOf[Caller](g, token, "GET /v1/whoami", nil); me.Role != cluster.Operator || time.Until(me.Expires).Round(time.Hour) != SessionTime {
		t.Errorf("signed in as %+v", me)
	}
	g.expect(403, token, "POST /v1/session/code", client.SignIn{})
	g.expect(400, token, "POST /v1/session", nil)
	g.expect(200, token, "DELETE /v1/session", nil)
	g.expect(401, token, "GET /v1/status", nil)
}

func TestHowASessionEnds(t *testing.T) {
	g := withSessions(t)
	oldest, other := g.signIn("viewer", client.SignIn{}).Token, g.signIn("operator", client.SignIn{}).Token
	if all := g.now().Rights(); all[len(all)-1].Holds(all, time.Now().Add(SessionTime)) {
		t.Error("it does not expire")
	}
	for range cluster.MaxSessions {
		g.expect(200, oldest, "GET /v1/whoami", nil)
		g.signIn("viewer", client.SignIn{})
	}
	g.expect(401, oldest, "GET /v1/whoami", nil)
	g.expect(200, other, "GET /v1/whoami", nil)
	g.expect(200, "admin", "DELETE /v1/access/rights/token/operator", nil)
	g.apply(cluster.Command{Access: &cluster.AccessChange{Grant: tokenOf(cluster.Operator)}})
	g.expect(401, other, "GET /v1/whoami", nil)
}

func TestASignOutWithoutQuorumEndsTheSession(t *testing.T) {
	g := withSessions(t)
	token := g.signIn("admin", client.SignIn{}).Token
	name := answerOf[Caller](g, token, "GET /v1/whoami", nil).Session
	hasEnded := func(state *cluster.State, _ *event.Local) bool {
		return !slices.ContainsFunc(state.Rights(), func(r cluster.Right) bool { return r.Name == name })
	}
	g.setCutOff(true)
	g.expect(503, token, "DELETE /v1/session", nil)
	g.expect(401, token, "GET /v1/status", nil)
	if hasEnded(g.State()) {
		t.Fatalf("the state has no session %q", name)
	}

	g.setCutOff(false)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if !Await(ctx, g, hasEnded) {
		t.Error("the other nodes still accept the session")
	}
	g.expect(401, token, "GET /v1/status", nil)
}

func TestBesideOlderNodesASessionOnlyLooks(t *testing.T) {
	g := newGuarded(t)
	before := g.now()
	session := g.signIn("admin", client.SignIn{})
	if session.Limited != cluster.SessionsTooNew || g.now() != before {
		t.Errorf("limited by %q; or the log was written", session.Limited)
	}
	g.expect(200, session.Token, "GET /v1/status", nil)
	g.expect(403, session.Token, "POST /v1/orders", client.Order{Do: "stop", Resource: "db"})
	g.expect(200, session.Token, "DELETE /v1/session", nil)
	g.expect(401, session.Token, "GET /v1/status", nil)
	if reply := g.apply(cluster.Command{Access: &cluster.AccessChange{Grant: &cluster.Right{Kind: cluster.SessionRight}}}); reply.Err.Text != cluster.SessionsTooNew {
		t.Error(reply.Err)
	}
}

func TestOnlyASessionCrossesOrigins(t *testing.T) {
	g := withSessions(t)
	for token, code := range map[string]int{g.signIn("admin", client.SignIn{}).Token: 200, "admin": 403, "": 403, sessionPrefix + "wrong": 401} {
		r := g.send(token, "POST /v1/news", client.Seen{}, "Sec-Fetch-Site", "cross-site")
		if readable := r.Header.Get("Access-Control-Allow-Origin") != ""; r.StatusCode != code || readable != strings.HasPrefix(token, sessionPrefix) {
			t.Errorf("%q: %d, %v", token, r.StatusCode, r.Header)
		}
		if code == 200 && r.Header.Get("Access-Control-Expose-Headers") != "Retry-After" {
			t.Errorf("the web UI of another node cannot read Retry-After: %v", r.Header)
		}
	}
}

func TestNewsHaveOnlyWhatIsNew(t *testing.T) {
	g := newGuarded(t)
	first := answerOf[client.News](g, "viewer", "POST /v1/news", client.Seen{})
	g.apply(cluster.Command{Event: &cluster.Event{Text: "new"}})
	second := answerOf[client.News](g, "viewer", "POST /v1/news", first.Seen)
	third := answerOf[client.News](g, "viewer", "POST /v1/news", second.Seen)
	if len(first.Events) < 4 || len(second.Events) != 1 || second.Status == nil || third.Events != nil || third.Status != nil && third.Time.Minute() == second.Time.Minute() {
		t.Errorf("%+v\n%+v\n%+v", first, second, third)
	}
}

func TestHealthChecksPassOnlyIfTrue(t *testing.T) {
	g := newGuarded(t)
	g.apply(cluster.Command{Access: &cluster.AccessChange{Open: "health"}})
	for path, code := range map[string]int{
		"/v1/health": 200, "/v1/health/leader": 503, "/v1/resources/db/here": 503, "/v1/resources/typo/here": 404,
		"//v1/health": 404, "/v1/resources//here": 404, "/v1/status": 401,
	} {
		for _, method := range []string{"GET ", "HEAD ", "OPTIONS "} {
			g.expect(code, "", method+path, nil)
		}
	}
	g.expect(204, "", "OPTIONS /v1/news", nil, "Access-Control-Request-Method", "POST")
}
