package api

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/view/status"
)

// guarded is a cluster of one node behind the real server: requests are applied to its state.
// Each role has a token, which is the role's name.
type guarded struct {
	running
	t       *testing.T
	server  *httptest.Server
	mu      sync.Mutex
	changed chan struct{}
	unheard []cluster.Command // committed elsewhere: they arrive with the next request
	cutOff  bool              // The node has no quorum.
}

const guardedConfig = `
fence_device "power" {
  agent  = "fence_ipmilan"
  hosts  = ["alpha"]
  params = { password = "s3cret", community = "s3cret" }
}
resource "db" {
  agent  = "ha:process"
  params = { command = "redis-server --requirepass s3cret" }
}
`

func newGuarded(t *testing.T) *guarded {
	g := &guarded{t: t, changed: make(chan struct{})}
	g.state = &cluster.State{Lineage: cluster.Lineage{ID: "a"}, Format: 4, Members: []cluster.Member{{Name: "alpha", State: cluster.NodeOnline}}}
	g.apply(cluster.Command{Config: &cluster.ConfigChange{Config: *parse(t, guardedConfig)}})
	for _, role := range cluster.AccessRoles {
		g.apply(cluster.Command{Access: &cluster.AccessChange{Grant: tokenOf(role)}})
	}
	g.server = httptest.NewUnstartedServer(nil)
	g.server.Config = NewServer(g, slog.New(slog.DiscardHandler), func(*tls.Conn) {})
	g.server.StartTLS()
	t.Cleanup(g.server.Close)
	return g
}

func tokenOf(role cluster.AccessRole) *cluster.Right {
	return &cluster.Right{Kind: cluster.TokenRight, Name: string(role), Role: role, Hash: hashOf([]byte(role))}
}

func (g *guarded) State() (*cluster.State, *event.Local) {
	g.mu.Lock()
	defer g.mu.Unlock()
	state, local := g.running.State()
	local.Quorate = !g.cutOff
	return state, local
}

func (g *guarded) setCutOff(cutOff bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.cutOff = cutOff
}

func (g *guarded) View() *status.View { return viewOf(g) }

func (g *guarded) now() *cluster.State {
	state, _ := g.State()
	return state
}

func (g *guarded) Changed() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.changed
}

func (g *guarded) Request(_ context.Context, r client.Request) event.Reply {
	return g.apply(r.Commands...)
}

func (g *guarded) apply(commands ...cluster.Command) event.Reply {
	g.mu.Lock()
	defer g.mu.Unlock()
	next, rejections := history.Apply(g.state, g.state.Index+1, &cluster.Entry{Time: time.Now(), Atomic: true, Commands: slices.Concat(g.unheard, commands)})
	close(g.changed)
	g.state, g.changed, g.unheard = next, make(chan struct{}), nil
	if len(rejections) > 0 && rejections[0] != nil {
		return event.Reply{Err: event.Refuse(rejections[0].Kind, "%s", rejections[0].Text)}
	}
	return event.Reply{Index: next.Index}
}

func (g *guarded) send(token, line string, body any, header ...string) *http.Response {
	g.t.Helper()
	method, path, _ := strings.Cut(line, " ")
	data, _ := json.Marshal(body)
	if body == nil {
		data = nil
	}
	r, _ := http.NewRequestWithContext(g.t.Context(), method, g.server.URL+path, strings.NewReader(string(data)))
	r.Header.Set("Authorization", "Bearer "+token)
	for pair := range slices.Chunk(header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	response, err := g.server.Client().Do(r)
	if err != nil {
		g.t.Fatal(err)
	}
	g.t.Cleanup(func() { response.Body.Close() })
	return response
}

func (g *guarded) expect(code int, token, line string, body any, header ...string) string {
	g.t.Helper()
	response := g.send(token, line, body, header...)
	text, _ := io.ReadAll(response.Body)
	if response.StatusCode != code {
		g.t.Errorf("%s as %s: %d, want %d: %s", line, token, response.StatusCode, code, text)
	}
	return string(text)
}

// edited returns the configuration as a token sees it, after a change.
func (g *guarded) edited(token string, change func(*cluster.Config)) *cluster.ConfigChange {
	var v client.ConfigView
	if err := json.Unmarshal([]byte(g.expect(200, token, "GET /v1/config", nil)), &v); err != nil {
		g.t.Fatal(err)
	}
	change(&v.Config)
	return &cluster.ConfigChange{Base: v.Revision, Config: v.Config, By: "somebody else"}
}

func order(commands ...cluster.Command) client.Request {
	return client.Request{By: "somebody else", Commands: commands}
}

func stopDB(c *cluster.Config) {
	config.SetMeta(c.FindResource("db"), config.TargetRole, config.ByHand("Stopped"))
}

func TestAnOperatorSetsSwitchesAndSecretsStay(t *testing.T) {
	g := newGuarded(t)
	change := g.edited("operator", stopDB)
	if plan := g.expect(200, "viewer", "POST /v1/plan", change.Config); strings.Contains(plan, "s3cret") {
		t.Errorf("a viewer's plan: %s", plan)
	}
	g.expect(403, "viewer", "POST /v1/request", order(cluster.Command{Config: change}))
	g.expect(200, "operator", "POST /v1/request", order(cluster.Command{Config: change}))
	g.expect(409, "operator", "POST /v1/request", order(cluster.Command{Config: change}))
	if n := strings.Count(g.expect(200, "admin", "GET /v1/config", nil), "s3cret"); n != 3 {
		t.Errorf("%d of 3 secrets are left", n)
	}
	const want = "configuration changed by token operator from 127.0.0.1 via alpha: db is to be stopped"
	if events := g.expect(200, "viewer", "GET /v1/events", nil); !strings.Contains(events, want) {
		t.Errorf("no %q in %s", want, events)
	}
}

func TestAnOperatorUsesPacemakersSpellings(t *testing.T) {
	g := newGuarded(t)
	g.expect(200, "operator", "POST /v1/request", order(cluster.Command{Config: g.edited("operator", func(c *cluster.Config) {
		config.SetNode(c, "alpha", config.Standby, config.ByHand("on"))
		c.Locations = []cluster.Location{{ID: "cli-ban-db-on-alpha", Resource: "db", Node: "alpha", Score: "-INFINITY", Role: "Started"}}
	})}))
}

func TestAnOperatorDoesNotBecomeAdmin(t *testing.T) {
	g := newGuarded(t)
	before := g.now()
	for _, change := range []func(*cluster.Config){
		func(c *cluster.Config) { stopDB(c); c.FindResource("db").Params[0].Pairs[0].Value = "true" },
		func(c *cluster.Config) { c.Resources = append(c.Resources, parse(t, services(1)).Resources...) },
		func(c *cluster.Config) { c.Resources = c.Resources[:1] },
		func(c *cluster.Config) {
			config.SetHold(c, cluster.Hold{Kind: cluster.HoldBan, Resource: "power", Node: "alpha"}, true)
		},
		func(c *cluster.Config) {
			c.Locations = []cluster.Location{{ID: "cli-ban-db-on-alpha", Resource: "db", Node: "alpha", Score: "-INFINITY", Discovery: "never"}}
		},
		func(c *cluster.Config) { c.ACLTargets = []cluster.ACLTarget{{ID: "me", Roles: []string{"admin"}}} },
		func(c *cluster.Config) { c.Alerts = []cluster.Alert{{ID: "a", Path: "/bin/true"}} },
		func(c *cluster.Config) { config.SetOption(c, "fencing-enabled", config.ByHand("false")) },
		func(c *cluster.Config) { config.SetNode(c, "alpha", config.Standby, config.ByHand("$(true)")) },
		func(c *cluster.Config) {
			config.SetNode(c, "alpha", config.Standby, cluster.NVPair{Value: "true", File: "/x"})
		},
		func(c *cluster.Config) {
			config.SetMeta(c.FindResource("power"), config.TargetRole, config.ByHand("Stopped"))
		},
		func(c *cluster.Config) { *c = before.Config }, // a right guess of the secrets is refused like a wrong one
	} {
		edited := g.edited("operator", change)
		g.expect(403, "operator", "POST /v1/request", order(cluster.Command{Config: edited}))
		g.expect(403, "operator", "POST /v1/plan", edited.Config)
	}
	grant := &cluster.AccessChange{Grant: &cluster.Right{Kind: cluster.UserRight, Name: "me", Role: cluster.Admin}}
	for _, r := range []client.Request{
		order(cluster.Command{Access: grant}),
		order(cluster.Command{Forget: &cluster.HistoryForget{}}, cluster.Command{Access: grant}),
		order(cluster.Command{Token: &cluster.Token{Hash: "x"}}),
		order(cluster.Command{Admit: &cluster.Admit{}}),
		order(cluster.Command{Event: &cluster.Event{Text: "forged"}}),
		order(cluster.Command{Attribute: &cluster.AttributeChange{Node: "alpha", Name: "x"}}),
		{Fence: &client.FenceRequest{Node: "alpha"}}, {Confirm: "alpha"}, {ForceQuorum: true},
	} {
		g.expect(403, "operator", "POST /v1/request", r)
	}
	if g.now() != before {
		t.Error("something was carried out")
	}
}

func TestARightEnds(t *testing.T) {
	g := newGuarded(t)
	following := g.send("viewer", "GET /v1/events?follow=1", nil)
	g.expect(200, "admin", "DELETE /v1/access/rights/token/viewer", nil)
	io.Copy(io.Discard, following.Body) // returns when the server ends it
	g.expect(401, "viewer", "GET /v1/status", nil)

	following = g.send("operator", "GET /v1/status?watch=1", nil)
	brief := tokenOf(cluster.Operator)
	for granted := false; !granted; {
		brief.Expires = time.Now().Add(100 * time.Millisecond)
		granted = g.apply(cluster.Command{Access: &cluster.AccessChange{Grant: brief}}).Err == nil
	}
	io.Copy(io.Discard, following.Body)
	g.expect(401, "operator", "GET /v1/status", nil)

	// A node that lags behind does not carry out the order of a token that is revoked.
	g.unheard = []cluster.Command{{Access: &cluster.AccessChange{Revoke: tokenOf(cluster.Admin)}}}
	g.expect(403, "admin", "POST /v1/access/rights", client.Grant{Kind: cluster.TokenRight, Name: "next"})
}

func TestBadGrants(t *testing.T) {
	g := newGuarded(t)
	for _, bad := range []client.Grant{
		{Kind: "user"}, {Kind: "robot", Name: "x"}, {Kind: "user", Name: "a\nb"}, {Kind: "user", Name: "x", Role: "king"},
		{Kind: "token", Name: "x", Expires: time.Unix(1, 0)}, {Kind: "certificate", Name: "x", Certificate: "none"},
	} {
		g.expect(400, "admin", "POST /v1/access/rights", bad)
	}
	g.expect(400, "admin", "PUT /v1/access/open/config", nil)
	g.expect(403, "admin", "PUT /v1/access/open/health", nil, "Sec-Fetch-Site", "cross-site")
}

func TestRightsAndKeysNeedFormat4(t *testing.T) {
	g := newGuarded(t)
	g.state.Format = 3
	for _, c := range []cluster.Command{{Access: &cluster.AccessChange{Open: "health"}}, {Keys: &cluster.KeyStep{Serial: 1}}} {
		if text := g.expect(409, "admin", "POST /v1/request", order(c)); !strings.Contains(text, "older version") || g.apply(c).Err == nil {
			t.Errorf("taken in format 3: %s", text)
		}
	}
}

func TestUserBlocks(t *testing.T) {
	state := &cluster.State{Config: *parse(t, `
role "admin" {
  allow "read" { xpath = "/cib" }
}
user "anna" { roles = ["viewer"] }
user "joe" { roles = ["admin"] }
user_group "oncall" { roles = ["operator"] }
`)}
	for who, want := range map[string]cluster.AccessRole{"anna": cluster.Viewer, "anna oncall": cluster.Operator, "joe": "", "oncall anna": ""} {
		names := strings.Fields(who)
		if got := (proof{account: func() account { return account{names[0], names[1:]} }}).caller(state).Role; got != want {
			t.Errorf("user and groups %q: role %q, want %q", who, got, want)
		}
	}
}

func TestIfMatch(t *testing.T) {
	g := newGuarded(t)
	tag := g.send("admin", "GET /v1/config", nil).Header.Get("ETag")
	body := client.ConfigView{Config: g.edited("admin", stopDB).Config}
	g.expect(428, "admin", "PUT /v1/config", body)
	g.expect(400, "admin", "PUT /v1/config", body, "If-Match", `"0"`)
	g.expect(400, "admin", "PUT /v1/config", struct{}{}, "If-Match", tag)
	g.expect(200, "admin", "PUT /v1/config", body, "If-Match", tag)
	g.expect(412, "admin", "PUT /v1/config", body, "If-Match", tag)
	g.expect(412, "operator", "POST /v1/request", order(cluster.Command{Config: g.edited("operator", stopDB)}), "If-Match", tag)
	g.expect(412, "admin", "PUT /v1/config", body, "If-Match", "W/"+tag) // as a compressing proxy passes it on
	g.expect(200, "admin", "PUT /v1/config", body, "If-Match", "*")
}

func TestEventsThatAreGoneAreNamed(t *testing.T) {
	g := newGuarded(t) // four events so far
	g.apply(slices.Repeat([]cluster.Command{{Event: &cluster.Event{}}}, cluster.EventLimit)...)
	for query, gap := range map[string]bool{"after=2": true, "from=3": true, "after=4": false, "from=0": false} {
		text := g.expect(200, "viewer", "GET /v1/events?"+query, nil)
		if strings.Contains(text, "events 3 to 4 are no longer stored") != gap || strings.Count(text, `"kind":""`) != cluster.EventLimit {
			t.Errorf("%s: %.200s", query, text)
		}
	}
	g.expect(400, "viewer", "GET /v1/events?after=-1", nil)
}
