package daemon_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/daemon"
)

// grant runs 'ha access grant' once the cluster uses a format that has rights.
func (n *node) grant(args ...string) string {
	n.t.Helper()
	return strings.TrimSpace(n.eventually(append([]string{"access", "grant"}, args...)...))
}

// https sends a request to the node's port as any HTTP/2 client does.
func (n *node) https(ctx context.Context, token, line string, header ...string) (*http.Response, error) {
	return n.httpsWith(ctx, token, line, nil, header...)
}

func (n *node) httpsWith(ctx context.Context, token, line string, body io.Reader, header ...string) (*http.Response, error) {
	authority, err := os.ReadFile(daemon.Root(n.root).Authority())
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	method, path, _ := strings.Cut(line, " ")
	r, _ := http.NewRequestWithContext(ctx, method, "https://"+n.links[0]+path, body)
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	for pair := range slices.Chunk(header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	return (&http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true, DisableKeepAlives: true}).RoundTrip(r)
}

func (n *node) ask(token, line string) (int, string) {
	n.t.Helper()
	response, err := n.https(n.t.Context(), token, line)
	if err != nil {
		n.t.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(text)
}

func (n *node) awaitCode(want int, token, line string) {
	n.t.Helper()
	until(n.t, fmt.Sprint(line, " answers ", want), func() error {
		if code, text := n.ask(token, line); code != want {
			return fmt.Errorf("%d %s", code, text)
		}
		return nil
	})
}

// startService runs a service "job" that has a secret, until the test ends.
func (n *node) startService() {
	n.t.Helper()
	file := filepath.Join(n.root, "job.hcl")
	text := `cluster "test" { detection = "patient" }
resource "job" {
  agent  = "ha:process"
  params = { command = "env PW=s3cret sleep 600" }
}
`
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		n.t.Fatal(err)
	}
	n.must("apply", "--yes", file)
	n.t.Cleanup(func() {
		n.must("resource", "stop", "job")
		n.awaitService("stopped")
	})
	n.awaitService("started")
}

func (n *node) awaitService(want string) {
	n.t.Helper()
	until(n.t, "the service is "+want, func() error {
		s, err := n.client().Status(context.Background())
		if err == nil && s.Resources[0].State != want {
			err = fmt.Errorf("it is %s", s.Resources[0].State)
		}
		return err
	})
}

// leastRoles says a second time which routes need no admin, so that a slip in the table shows.
var leastRoles = map[cluster.AccessRole][]string{
	cluster.Viewer: {
		"POST /v1/session/code", "POST /v1/session", "DELETE /v1/session", "POST /v1/news",
		"GET /v1/resources/{resource}/explanation",
		"GET /v1/resources/{resource}/reasons", "GET /v1/config/text", "GET /v1/config/history/{revision}/changes",
		"GET /v1/status", "GET /v1/events", "GET /metrics", "GET /v1/alerts", "GET /v1/state",
		"GET /v1/verdict", "GET /v1/readiness", "GET /v1/whatif", "GET /v1/timeline", "GET /v1/availability", "GET /v1/drills", "GET /v1/operations",
		"GET /v1/situation", "GET /v1/config", "GET /v1/config/history", "GET /v1/pending", "GET /v1/hosts",
		"GET /v1/health", "GET /v1/health/leader", "GET /v1/resources/{resource}/here", "GET /v1/openapi.json", "GET /v1/whoami",
		"POST /v1/plan",
	},
	cluster.Operator: {
		"POST /v1/alerts/test", "POST /v1/tiebreaker/test", "POST /v1/drills", "POST /v1/orders/preview", "POST /v1/orders", "POST /v1/request",
	},
}

func TestEveryRoleAgainstEveryRoute(t *testing.T) {
	n := makeCluster(t, 17810, 1)[0]
	n.startService()
	roles := map[string]cluster.AccessRole{"": "", "hat_wrong": ""} // by token
	for _, role := range cluster.AccessRoles {
		roles[n.grant(string(role), "--token", "--role", string(role))] = role
	}
	var document struct {
		Paths map[string]map[string]struct {
			Role cluster.AccessRole `json:"x-role"`
		}
	}
	if _, text := n.ask(n.grant("reader", "--token"), "GET /v1/openapi.json"); json.Unmarshal([]byte(text), &document) != nil || len(document.Paths) < 10 {
		t.Fatalf("no OpenAPI document: %.200s", text)
	}
	try := func(open ...string) {
		for path, methods := range document.Paths {
			for method, operation := range methods {
				route := strings.ToUpper(method) + " " + path
				least := cluster.Admin
				for role, routes := range leastRoles {
					if slices.Contains(routes, route) {
						least = role
					}
				}
				if operation.Role != least {
					t.Errorf("%s is described as for %q, want %q", route, operation.Role, least)
				}
				for token, role := range roles {
					code, text := n.ask(token, strings.NewReplacer("{resource}", "job", "{", "", "}", "").Replace(route))
					needsRoot := path == "/v1/profile/{kind}"
					allowed := role.Includes(least) && !needsRoot || slices.Contains(open, path)
					if refused := code == 401 && role == "" || code == 403 && role != ""; refused == allowed || code >= 500 {
						t.Errorf("%s as %q: %d %.200s", route, role, code, text)
					}
					for _, secret := range []string{"s3cret", `"op_digest":"`, `"hash":"`} {
						if role != cluster.Admin && strings.Contains(text, secret) {
							t.Errorf("%s shows %s to %q", route, secret, role)
						}
					}
				}
			}
		}
	}
	try()
	n.must("access", "open", "health")
	try("/v1/health", "/v1/health/leader", "/v1/resources/{resource}/here")
	n.must("resource", "stop", "job")
	n.awaitCode(503, "", "GET /v1/resources/job/here")
	n.must("access", "close", "health")
	n.awaitCode(401, "", "GET /v1/health")
}

func TestAColleagueWithoutRoot(t *testing.T) {
	const id = 1 // "daemon" or "bin"
	colleague, err := user.LookupId(fmt.Sprint(id))
	if os.Geteuid() != 0 || err != nil {
		t.Skip("needs root, and a user to become")
	}
	group, err := user.LookupGroupId(colleague.Gid)
	if err != nil {
		t.Fatal(err)
	}
	n := makeCluster(t, 17811, 1)[0]
	n.startService()
	os.Chmod(filepath.Dir(n.root), 0o755)
	run := func(line string) ([]byte, error) {
		cmd := n.command(strings.Fields(line)...)
		cmd.Path, cmd.SysProcAttr = "/proc/self/exe", &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: id, Gid: id}}
		return cmd.CombinedOutput()
	}
	says := func(line, want string) {
		t.Helper()
		if out, err := run(line); !strings.Contains(string(out), want) {
			t.Errorf("ha %s: want %q, got %v: %s", line, want, err, out)
		}
	}
	says("status", "ha access grant "+colleague.Username)
	n.grant(colleague.Username)
	says("status", "job")
	says("explain job", "node1")
	says("config show", cluster.HiddenValue)
	says("resource stop job", "needs the role operator")
	n.grant(group.Name, "--group", "--role", "operator")
	says("resource restart job", "job restarted")
	says("node standby node1", "node1 is in standby")
	says("node online node1", "may run resources")
	for _, line := range []string{"resource ban job node1 --for 1h --wait 0 --force", "resource clear job", "resource probe job", "resource cleanup job", "maintenance on --for 1h", "maintenance off"} {
		if out, err := run(line); err != nil {
			t.Errorf("ha %s: %v: %s", line, err, out)
		}
	}
	says("events", "by "+colleague.Username+" on node1: node1 in standby")
	says("access grant me --role admin", "needs the role admin")
	n.must("access", "revoke", group.Name, "--kind", "group")
	says("access whoami", "is viewer")
}

func TestCommandsFromAnotherMachineByCertificate(t *testing.T) {
	n := makeCluster(t, 17812, 1)[0]
	other := newNode(t, 17812, 2) // any issuer will do: here it is another cluster
	other.must("init", "--name", "other", "--node", "laptop", "--link", other.links[0])
	whoami := func(of *node) string {
		cmd := other.command("access", "whoami")
		cmd.Env = append(cmd.Env, "HA_SERVER="+other.links[0]+","+n.links[1], "HA_AUTHORITY="+daemon.Root(n.root).Authority(),
			"HA_CERTIFICATE="+of.root+"/etc/ha/keys/node.crt", "HA_KEY="+of.root+"/etc/ha/keys/node.key")
		out, _ := cmd.CombinedOutput()
		return string(out)
	}
	n.grant("laptop", "--certificate", other.root+"/etc/ha/keys/node.crt", "--role", "operator")
	if got := whoami(other); !strings.HasPrefix(got, "certificate laptop is operator") {
		t.Error(got)
	}
	if got := whoami(n); !strings.Contains(got, "this certificate is unknown") {
		t.Errorf("the signature of the cluster's authority gives no right, but: %s", got)
	}
}

// follow sends what a browser would get from the nodes: it resumes at the next one whenever
// its connection ends.
func follow(ctx context.Context, nodes []*node, token string, events chan<- cluster.Event) {
	last := "0"
	for i := 0; ctx.Err() == nil; i++ {
		response, err := nodes[i%len(nodes)].https(ctx, token, "GET /v1/events", "Accept", "text/event-stream", "Last-Event-ID", last)
		if err != nil {
			time.Sleep(20 * time.Millisecond)
			continue
		}
		var id string
		for lines := bufio.NewScanner(response.Body); lines.Scan(); {
			var e cluster.Event
			if field, value, _ := strings.Cut(lines.Text(), ": "); field == "id" {
				id = value
			} else if field == "data" && json.Unmarshal([]byte(value), &e) == nil {
				last = id
				events <- e
			}
		}
		response.Body.Close()
	}
}

func TestAFollowerMissesNoEventAndSeesNoneTwice(t *testing.T) {
	nodes := makeCluster(t, 17813, 3)
	got := make(chan cluster.Event, cluster.EventLimit)
	go follow(t.Context(), nodes, nodes[0].grant("follower", "--token"), got)
	happen := func(n *node) {
		until(t, "something happens", func() error {
			_, err := n.client().Request(t.Context(), client.Request{Commands: []cluster.Command{{Event: &cluster.Event{Text: time.Now().String()}}}})
			return err
		})
	}
	// Each daemon dies once, and the others go on without it: so the leader changes, too.
	for i, n := range nodes {
		awaitVoters(t, n, 3)
		happen(n)
		n.kill()
		happen(nodes[(i+1)%3])
		n.start()
		until(t, "it is back", func() error { return online(nodes...) })
	}
	for _, n := range nodes {
		n.kill()
	}
	for _, n := range nodes {
		n.start()
	}
	happen(nodes[0])
	state, err := nodes[0].client().State(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range state.Events {
		select {
		case e := <-got:
			if e.Number != want.Number || e.Text != want.Text {
				t.Fatalf("got event %d %q, want %d %q", e.Number, e.Text, want.Number, want.Text)
			}
		case <-time.After(time.Minute):
			t.Fatalf("event %d does not come", want.Number)
		}
	}
}

func TestStrangersDoNotCrowdOutAFollower(t *testing.T) {
	n := makeCluster(t, 17814, 1)[0]
	response, err := n.https(t.Context(), n.grant("follower", "--token"), "GET /v1/events?follow=1")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	for range 100 {
		conn, err := net.Dial("tcp", n.links[0])
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
	}
	n.awaitCode(401, "", "GET /v1/status") // so all of them have been accepted
	n.grant("latecomer")
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		if strings.Contains(lines.Text(), "latecomer") {
			return
		}
	}
	t.Error("the follower's connection was ended")
}
