package logs

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
)

// nodes is a cluster in which each log has one line, which names it.
type nodes struct {
	mu    sync.Mutex
	state *cluster.State
	ask   func(ctx context.Context) (*client.HostView, error) // replaces the answer of n3
}

func newNodes(t *testing.T, members int) *nodes {
	cfg, err := config.Parse(config.Source{Name: "test.hcl", Text: []byte(`
cluster "c" { fencing = false }
resource "dummy" { agent = "ocf:heartbeat:Dummy" }
resource "app" { agent = "systemd:app" }
resource "worker" { agent = "systemd:worker" }
group "site" { members = ["dummy", "app"] }
clone "workers" { resource = "worker" }
resource "front" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9", serves = "site" }
}
`)})
	if err != nil {
		t.Fatal(err)
	}
	s := &cluster.State{}
	for i := range members {
		s.Members = append(s.Members, cluster.Member{Name: fmt.Sprint("n", i+1), State: cluster.NodeOnline})
	}
	slices.SortFunc(s.Members, func(a, b cluster.Member) int { return strings.Compare(a.Name, b.Name) })
	return &nodes{state: s.WithConfig(*cfg)}
}

func (n *nodes) State() (*cluster.State, *event.Local) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.state, &event.Local{Node: "n1", Quorate: true}
}

func (n *nodes) AskHost(ctx context.Context, node string, q client.HostQuestion) (*client.HostView, error) {
	if node == "n3" && n.ask != nil {
		return n.ask(ctx)
	}
	part := &client.LogPart{Source: "file", Cursor: "end"}
	if q.Log.After == "" {
		part.Lines = []string{q.Log.Resource + "@" + node}
	}
	return &client.HostView{Log: part}, nil
}

// did makes an operation the last one of a resource on a node.
func (n *nodes) did(node int, resource, operation string, at int64) {
	e := cluster.HistoryEntry{Operation: operation, CallID: 1, LastRCChange: at}
	if operation == "monitor" {
		e.RC = cluster.CodeNotRunning
	}
	n.state.Members[node-1].History = []cluster.ResourceHistory{{ID: resource, Operations: []cluster.HistoryEntry{e}}}
}

func (n *nodes) started(node, resource string) {
	number := uint64(len(n.state.Events) + 1)
	n.state.Events = append(n.state.Events, cluster.Event{Number: number, Node: node, Resource: resource, Details: map[string]string{cluster.OfOperation: "start"}})
}

// read returns the entries of one Read; with onlyLines, without the messages.
func read(t *testing.T, r *Reader, onlyLines bool) string {
	t.Helper()
	var texts []string
	err := r.Read(t.Context(), func(entries []client.LogEntry) error {
		for _, e := range entries {
			if !onlyLines || e.Kind == client.LogLine {
				texts = append(texts, e.Text)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(texts, "; ")
}

func TestWhichLogsAreShown(t *testing.T) {
	for name, tt := range map[string]struct {
		resource, node string
		history        func(*nodes)
		want           string
	}{
		"running":       {"site", "", func(n *nodes) { n.did(1, "app", "stop", 9); n.did(2, "app", "start", 5) }, "app@n2"},
		"a chosen node": {"app", "n3", func(n *nodes) { n.did(2, "app", "start", 5) }, "app@n3"},
		"only probed":   {"app", "", func(n *nodes) { n.did(1, "app", "monitor", 5) }, ""},
		"stopped, and its events have expired": {"app", "", func(n *nodes) {
			n.did(1, "app", "stop", 5)
			n.did(2, "app", "stop", 7)
			n.did(3, "app", "monitor", 9)
		}, "app@n2"},
		"stopped, and its history is erased": {"app", "", func(n *nodes) { n.did(1, "app", "stop", 5); n.started("n1", "app"); n.started("n3", "app") }, "app@n3"},
		"starting": {"app", "", func(n *nodes) {
			n.did(1, "app", "stop", 5)
			n.did(2, "app", "monitor", 1)
			n.state.Grants = []cluster.Grant{{Resource: "app", Instance: "app", Holders: []cluster.Incarnation{{Node: "n2"}}}}
		}, "app@n2"},
		"a clone": {"workers", "", func(n *nodes) {
			n.did(1, "worker", "start", 5)
			n.did(2, "worker", "stop", 6)
			n.did(3, "worker", "start", 5)
		}, "worker@n1; worker@n3"},
		"a stopped clone": {"worker", "", func(n *nodes) {
			n.did(1, "worker", "stop", 6)
			n.did(2, "worker", "stop", 5)
			n.started("n2", "worker:1")
		}, "worker@n1; worker@n2"},
	} {
		n := newNodes(t, 3)
		tt.history(n)
		r, no := NewReader(n, client.LogRequest{Resource: tt.resource, Node: tt.node, Lines: 1})
		if no != nil {
			t.Fatal(name, no)
		}
		if got := read(t, r, true); got != tt.want {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
}

func TestRefusals(t *testing.T) {
	n := newNodes(t, maxLogs+1)
	for i := range n.state.Members {
		n.did(i+1, "worker", "start", 5)
	}
	for want, r := range map[string]client.LogRequest{
		"no resource":                 {Resource: "other"},
		"no node":                     {Resource: "app", Node: "other"},
		"from 0 to 10000":             {Resource: "app", Lines: 10001},
		"it uses ocf:heartbeat:Dummy": {Resource: "dummy"},
		"run 'ha resource logs site'": {Resource: "front"},
		"workers has 33 logs":         {Resource: "workers"},
	} {
		if _, no := NewReader(n, r); no == nil || !strings.Contains(no.Text, want) {
			t.Errorf("%+v: %v, want %q", r, no, want)
		}
	}
}

func TestFollowing(t *testing.T) {
	n := newNodes(t, 3)
	n.did(1, "app", "start", 1)
	r, _ := NewReader(n, client.LogRequest{Resource: "app", Lines: 1, Follow: true})
	expect := func(want string) {
		t.Helper()
		if got := read(t, r, false); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
	expect("log of app on n1 (file); app@n1")
	expect("")

	// Between two reads it fails to start on n2, and goes on to n3.
	n.did(1, "app", "stop", 2)
	n.started("n2", "app")
	n.did(3, "app", "start", 3)
	expect("app has stopped on n1; app is not running on n2 (file); app@n2; app now runs on n3 (file); app@n3")

	n.ask = func(ctx context.Context) (*client.HostView, error) {
		n.mu.Lock()
		lost := *n.state
		lost.Members = append([]cluster.Member{}, lost.Members...)
		lost.Members[2].State, n.state = cluster.NodeLost, &lost
		n.mu.Unlock()
		if <-ctx.Done(); ctx.Err() == context.DeadlineExceeded {
			t.Error("the read waited for a lost node")
		}
		return nil, ctx.Err()
	}
	expect("cannot read the log of app on n3: the node is lost")
	expect("")
}

func TestAnOlderNode(t *testing.T) {
	n := newNodes(t, 3)
	n.ask = func(context.Context) (*client.HostView, error) { return &client.HostView{}, nil }
	r, _ := NewReader(n, client.LogRequest{Resource: "app", Node: "n3"})
	if got := read(t, r, false); !strings.Contains(got, "older version") {
		t.Error(got)
	}
}
