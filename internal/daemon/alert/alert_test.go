package alert

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history"
	"linuxha/internal/core/event"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// world is two nodes that share one state, and the server of their webhook.
type world struct {
	state     *cluster.State
	leader    string // "": there is no quorum
	removedBy string
	now       time.Time
	notes     []byte
	cutOff    []string       // the nodes whose attempts fail
	attempts  map[string]int // by node

	mu     sync.Mutex
	status int // that the server answers
	got    []message
}

func newWorld(t *testing.T) *world {
	w := &world{leader: "a", now: time.Now(), status: http.StatusOK, attempts: map[string]int{}}
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		w.mu.Lock()
		defer w.mu.Unlock()
		var m message
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil || r.Header.Get("Authorization") != "Bearer from /token" {
			t.Errorf("%v, %v", err, r.Header)
		}
		if w.status == http.StatusOK {
			w.got = append(w.got, m)
		}
		out.WriteHeader(w.status)
	}))
	t.Cleanup(server.Close)
	w.state = &cluster.State{Format: 4, Lineage: cluster.Lineage{ID: "1"}, Config: cluster.Config{Name: "c", Alerts: []cluster.Alert{{
		ID: "hook", Path: cluster.AlertWebhook, Recipients: []cluster.Recipient{{Value: server.URL + "/s3cret"}},
		Params: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "token", File: "/token"}}}},
	}}}}
	for _, name := range []string{"a", "b"} {
		w.state.Members = append(w.state.Members, cluster.Member{Name: name, State: cluster.NodeOnline, Incarnation: cluster.Incarnation{Node: name, Counter: 1}})
	}
	return w
}

type node struct {
	*world
	name string
}

func (n node) State() (*cluster.State, *event.Local) {
	return n.state, &event.Local{Node: n.name, Incarnation: n.state.Member(n.name).Incarnation, Leader: n.leader, Quorate: n.leader != "", Removed: n.removedBy}
}

func (w *world) Load() (open map[string]*cluster.Notice, err error) {
	if w.notes != nil {
		err = json.Unmarshal(w.notes, &open)
	}
	return open, err
}

func (w *world) Save(open map[string]*cluster.Notice) (err error) {
	w.notes, err = json.Marshal(open)
	return err
}

func (*world) AgentMetadata(cluster.Agent) *cluster.AgentMetadata {
	return &cluster.AgentMetadata{Parameters: []cluster.AgentParameter{{Name: "login", Private: true}}}
}

func (w *world) Request(_ context.Context, r event.Request) (reply event.Reply) {
	var rejections []*cluster.Rejection
	if w.state, rejections = history.Apply(w.state, w.state.Index+1, &cluster.Entry{Time: w.now, Atomic: true, Commands: r.Commands}); rejections[0] != nil {
		reply.Err = &event.Refusal{Text: rejections[0].Text}
	}
	return reply
}

func (w *world) courier(name string) *courier {
	read := func(path string) (string, error) { // each attempt reads the token
		w.attempts[name]++
		if slices.Contains(w.cutOff, name) {
			return "", errors.New("the token is missing")
		}
		return "from " + path, nil
	}
	d := &Dispatcher{Node: node{w, name}, Log: slog.New(slog.DiscardHandler), ReadFile: read, Notes: w}
	return &courier{id: "hook/1", Dispatcher: d, told: d.recall()}
}

func (w *world) raise(codes ...string) {
	for _, code := range codes {
		w.courier("a").commit(context.Background(), cluster.OutboxChange{Trouble: &cluster.Notice{Kind: cluster.NoticeTrouble, Code: code}})
	}
}

func (w *world) answer(status int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.status = status
}

// run lets a courier do what is due, and compares the codes of all that has arrived.
func (w *world) run(t *testing.T, c *courier, want ...string) {
	t.Helper()
	for c.step(t.Context(), localNews{}, w.now) {
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.EqualFunc(w.got, want, func(m message, code string) bool { return m.Code == code }) {
		t.Fatalf("got %+v, want %q", w.got, want)
	}
}

func TestLeaderChangesDuringADelivery(t *testing.T) {
	w := newWorld(t)
	a, b := w.courier("a"), w.courier("b")
	w.raise("one", "two", "one")
	w.run(t, b)
	a.step(t.Context(), localNews{}, w.now)
	w.leader = "b"
	w.run(t, b, "one")
	w.run(t, a, "one")
	w.run(t, b, "one", "two")
	if len(w.state.Outbox.Notices) != 0 {
		t.Errorf("the outbox keeps %v", w.state.Outbox.Notices)
	}
}

func TestStaleLeaderSendsNothing(t *testing.T) {
	w := newWorld(t)
	w.raise("one")
	stale := w.state
	w.run(t, w.courier("a"), "one")
	b := w.courier("b")
	b.deliver(t.Context(), stale, stale.Config.Destinations()[0], stale.Members[1].Incarnation, w.now)
	w.run(t, b, "one")
}

func TestSenderDiesBeforeItCommits(t *testing.T) {
	w := newWorld(t)
	w.raise("one")
	w.courier("a").step(t.Context(), localNews{}, w.now)
	w.leader, w.state.Members[0].State = "b", cluster.NodeFenced
	if w.run(t, w.courier("b"), "one", "one"); w.got[0].ID != w.got[1].ID {
		t.Errorf("the copy cannot be recognized: %+v", w.got)
	}
}

func TestFailuresAndFloods(t *testing.T) {
	w := newWorld(t)
	a := w.courier("a")
	w.answer(http.StatusBadRequest)
	w.raise("refused")
	w.run(t, a)
	w.answer(http.StatusServiceUnavailable)
	w.raise("kept")
	w.run(t, a)
	if d := w.state.Outbox.Delivery(a.id); d.Dropped != 1 || !strings.Contains(d.Error, "503") || strings.Contains(d.Error, "s3cret") {
		t.Errorf("%+v", d)
	}
	w.answer(http.StatusOK)
	w.run(t, a) // it rests
	w.now = w.now.Add(maxRetryPause)
	w.run(t, a, "kept")
	w.raise(strings.Split("abcdefghijkl", "")...)
	if w.run(t, a, "kept", "digest"); len(w.got[1].Messages) != 12 {
		t.Errorf("%+v", w.got[1])
	}
	w.state.Config.Alerts[0].Meta = []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "enabled", Value: "false"}}}}
	w.raise("unwanted")
	w.run(t, a, "kept", "digest")
}

// A node that is lost and then fenced is one trouble, and a short absence is none.
func TestTroublesSettle(t *testing.T) {
	w := newWorld(t)
	var tracked tracker
	for _, step := range []struct {
		state   cluster.NodeState
		seconds int
		want    string
	}{
		{cluster.NodeLost, 2, "[]"}, {cluster.NodeOnline, 9, "[]"}, {cluster.NodeLost, 9, "[trouble]"},
		{cluster.NodeFenced, 9, "[trouble]"}, {cluster.NodeOnline, 2, "[trouble]"}, {cluster.NodeOnline, 9, "[trouble resolved]"},
	} {
		w.state.Members[1].State, w.state.Members[1].Reason = step.state, "silence"
		for range step.seconds {
			w.now = w.now.Add(time.Second)
			state, local := node{w, "a"}.State()
			if changes := tracked.look(state, local, w.now); len(changes) > 0 {
				w.courier("a").commit(t.Context(), changes...)
			}
		}
		kinds := map[string][]cluster.NoticeKind{}
		for _, n := range w.state.Outbox.Notices {
			kinds[n.Code] = append(kinds[n.Code], n.Kind)
		}
		if fmt.Sprint(kinds["node-down"]) != step.want || fmt.Sprint(kinds["last-node"]) != step.want {
			t.Fatalf("%+v: %v", step, kinds)
		}
	}
}

func TestWordsOfAgentsStayText(t *testing.T) {
	m, err := mail.ReadMessage(bytes.NewReader(letter("a@b", "c@d", compose("c", &cluster.Notice{Severity: "error", Summary: "no\r\nCc: x@y"}))))
	if must(t, err); m.Header.Get("Cc") != "" || m.Header.Get("Subject") != "[c] ERROR: no Cc: x@y" {
		t.Errorf("%v", m.Header)
	}
}

func TestScriptThatFailsOrHangs(t *testing.T) {
	w, dir := newWorld(t), t.TempDir()
	must(t, os.Chmod(filepath.Dir(dir), 0o755)) // for hacluster
	for i, c := range []struct{ script, timeout, want string }{
		{`echo "$CRM_alert_kind $CRM_alert_timestamp $token"; exit 3`, "1m", "exit status 3: test 100% ********"},
		{`sleep 1000`, "100ms", "timed out after 100ms"},
	} {
		a := &w.state.Config.Alerts[0]
		a.Path = filepath.Join(dir, fmt.Sprint(i))
		a.Meta = []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "timeout", Value: c.timeout}, {Name: "timestamp-format", Value: "100%%"}}}}
		must(t, os.WriteFile(a.Path, []byte("#!/bin/sh\n"+c.script), 0o755))
		if err := w.courier("a").Test(t.Context(), w.state.Config.Destinations()[0]); !strings.HasSuffix(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v", c.script, err)
		}
	}
}

// noQuorum is what the node a has to report when it lacks quorum.
func noQuorum() localNews {
	n := &cluster.Notice{Kind: cluster.NoticeTrouble, Code: "no-quorum", SeenFrom: "a"}
	return localNews{isComplete: true, present: []subject{subjectOf(n)}, troubles: []*cluster.Notice{n}}
}

func TestOpenAlertsAreRepeatedWithoutQuorum(t *testing.T) {
	var body []byte
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { body, _ = io.ReadAll(r.Body) }))
	defer server.Close()
	w := newWorld(t)
	w.state.Config.Alerts[0].Path, w.state.Config.Alerts[0].Recipients[0].Value = cluster.Alertmanager, server.URL
	w.raise("service-down")
	w.leader = ""
	a, lost := w.courier("a"), noQuorum()
	for range 2 {
		a.step(t.Context(), lost, w.now)
	}
	if server.Close(); !bytes.Contains(body, []byte("ha-no-quorum")) || !bytes.Contains(body, []byte("ha-service-down")) {
		t.Errorf("Alertmanager gets %s", body)
	}
}

func TestTheLossOfQuorumOutlastsTheDaemon(t *testing.T) {
	w := newWorld(t)
	lost := noQuorum()
	for _, step := range []struct { // each by a new daemon
		what, leader string
		lost         localNews
		messages     int
	}{
		{"the loss", "", lost, 1},
		{"before the alert's delay is over again", "", localNews{}, 1},
		{"after it", "", lost, 1},
		{"quorum is back", "b", localNews{}, 2},
		{"later", "b", localNews{}, 2},
	} {
		w.leader = step.leader
		if w.courier("a").step(t.Context(), step.lost, w.now); len(w.got) != step.messages {
			t.Fatalf("%s: %+v", step.what, w.got)
		}
	}
	if w.got[1].Kind != cluster.NoticeResolved {
		t.Errorf("the second message is %+v", w.got[1])
	}
}

func TestACrashLoopIsOneProblem(t *testing.T) {
	w := newWorld(t)
	w.state.Format = cluster.Format
	cfg := w.state.Config
	cfg.Resources = []cluster.Resource{{ID: "app", Kind: cluster.Primitive}}
	w.state = w.state.WithConfig(cfg)
	w.state.Members = w.state.Members[:1]
	w.state.Members[0].Reported = true
	var tracked tracker
	a := w.courier("a")
	// result records one, and lets time pass.
	result := func(operation string, interval int64, rc, seconds int) {
		entry := cluster.HistoryEntry{Operation: operation, IntervalMS: interval, RC: rc, CallID: w.state.Members[0].LastCall + 1}
		change := &cluster.HistoryChange{Incarnation: w.state.Members[0].Incarnation, Resource: "app", Entry: entry, FailCount: rc != 0}
		if reply := w.Request(t.Context(), event.Request{Commands: []cluster.Command{{History: change}}}); reply.Err != nil {
			t.Fatal(reply.Err)
		}
		for range seconds {
			w.now = w.now.Add(time.Second)
			state, local := a.Node.State()
			if changes := tracked.look(state, local, w.now); len(changes) > 0 {
				a.commit(t.Context(), changes...)
			}
			for a.step(t.Context(), localNews{}, w.now) {
			}
		}
	}
	for _, backoff := range []int{0, 0, 5, 12, 20, 40} {
		result("start", 0, 0, 6)
		result("monitor", 1000, cluster.CodeNotRunning, 0)
		result("stop", 0, 0, backoff)
	}
	result("start", 0, 0, 6)
	const failed = "operation-failed"
	w.run(t, a, failed, failed, failed, "crash-loop", "service-down")
	result("monitor", 1000, 0, 120)
	if w.run(t, a, failed, failed, failed, "crash-loop", "service-down", "service-down"); w.got[5].Kind != cluster.NoticeResolved {
		t.Errorf("when it stays up: %+v", w.got[5])
	}
}

func TestAWarningEscalatesToAnError(t *testing.T) {
	w := newWorld(t)
	var troubles tracker
	for _, severity := range []string{"warning", "error", "warning"} {
		w.Request(t.Context(), event.Request{Commands: []cluster.Command{{Event: cluster.HostProblem{Code: "api-certificate", Severity: severity, Text: "expiry"}.Event("b")}}})
		for range 10 {
			w.now = w.now.Add(time.Second)
			state, local := node{w, "a"}.State()
			if changes := troubles.look(state, local, w.now); changes != nil {
				w.courier("a").commit(t.Context(), changes...)
			}
		}
	}
	var got []string
	for _, n := range w.state.Outbox.Notices {
		if n.Code == "api-certificate" {
			got = append(got, fmt.Sprint(n.Kind, " ", n.Severity))
		}
	}
	if len(got) != 3 || got[0] != "trouble warning" || !strings.HasPrefix(got[1], "resolved") || got[2] != "trouble error" {
		t.Errorf("sent %q", got)
	}
}

func TestMessagesHoldNoSecrets(t *testing.T) {
	w := newWorld(t)
	w.state.Config.Resources = []cluster.Resource{{ID: "db", Kind: cluster.Primitive, Agent: cluster.Agent{Class: "ocf", Provider: "test", Type: "db"},
		Params: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "login", Value: "hunter2"}, {Name: "dsn", Value: "pg://u:hunter3@h/db"}}}}}}
	const reason = "db cannot log in to pg://u:hunter3@h/db as hunter2"
	c := w.courier("a")
	c.commit(t.Context(), cluster.OutboxChange{Trouble: &cluster.Notice{
		Kind: cluster.NoticeTrouble, Code: "down", Summary: reason, Hint: reason, Details: map[string]string{"desc": reason},
	}})
	w.run(t, c, "down")
	if sent, _ := json.Marshal(w.got); bytes.Contains(sent, []byte("hunter")) || !bytes.Contains(sent, []byte("db cannot log in")) {
		t.Errorf("sent %s", sent)
	}
}

func TestAnOutageWithoutQuorumIsReported(t *testing.T) {
	w := newWorld(t)
	w.state.Format, w.leader = cluster.Format, ""
	cfg := w.state.Config
	cfg.Resources = []cluster.Resource{{
		ID: "pool", Kind: cluster.Clone, Meta: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "stateless", Value: "true"}}}},
		Children: []cluster.Resource{{ID: "app", Kind: cluster.Primitive}},
	}}
	w.state = w.state.WithConfig(cfg)
	running := []cluster.ResourceHistory{{ID: "app", Operations: []cluster.HistoryEntry{{Operation: "start", CallID: 1}}}}
	var watch localWatch
	for _, step := range []struct {
		what           string
		runs, restarts bool
		seconds, sent  int
	}{
		{"it serves without quorum", true, false, 20, 1},
		{"a restart", false, false, 5, 1},
		{"it serves again", true, false, 5, 1},
		{"an outage", false, false, 12, 2},
		{"a new daemon", false, true, 12, 2},
		{"the recovery", true, false, 5, 3},
	} {
		local := &event.Local{Node: "a", Contact: time.Minute, Own: []cluster.ResourceHistory{}}
		if step.runs {
			local.Own = running
		}
		if step.restarts {
			watch = localWatch{}
		}
		for range step.seconds {
			w.now = w.now.Add(time.Second)
			w.courier("a").step(t.Context(), watch.look(w.state, local, false, w.now), w.now)
		}
		if len(w.got) != step.sent {
			t.Fatalf("%s: %+v", step.what, w.got)
		}
	}
	if w.got[1].Code != "service-down" || w.got[2].Kind != cluster.NoticeResolved {
		t.Errorf("%+v", w.got)
	}
}
