package cluster

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// world builds states by entries, one a second.
type world struct {
	t *testing.T
	s *State
}

func newWorld(t *testing.T, nodes ...string) *world {
	t.Helper()
	w := &world{t: t, s: &State{}}
	clone := func(id, child string, meta ...NVPair) Resource {
		return Resource{ID: id, Kind: Clone, Meta: []AttrSet{{Pairs: meta}}, Children: []Resource{{ID: child, Kind: Primitive, Agent: Agent{Class: "ocf", Type: "x"}}}}
	}
	config := Config{Resources: []Resource{
		{ID: "web", Kind: Primitive, Agent: Agent{Class: "ha", Type: "web"}},
		clone("dlm-clone", "dlm"),
		clone("uni-clone", "uni", NVPair{Name: "globally-unique", Value: "true"}),
		clone("db-clone", "db", NVPair{Name: "promotable", Value: "true"}),
	}}
	w.ok(Command{Init: &Init{Lineage: Lineage{ID: "l1"}, Config: config, First: Member{Name: nodes[0], RaftID: 1}}})
	for i, n := range nodes {
		if i > 0 {
			w.ok(Command{Token: &Token{Hash: n, Expires: start.Add(time.Hour)}})
			w.ok(Command{Admit: &Admit{Member: Member{Name: n, RaftID: uint64(i + 1)}, TokenHash: n}})
		}
		w.online(inc(n, 1, "b1"))
	}
	return w
}

func inc(node string, counter uint64, boot string) Incarnation {
	return Incarnation{Node: node, Counter: counter, Boot: boot}
}

func (w *world) apply(commands ...Command) []*Rejection {
	w.t.Helper()
	before := encode(w.t, w.s)
	next, rejections := Above.Apply(w.s, w.s.Index+1, &Entry{Time: start.Add(time.Duration(w.s.Index) * time.Second), Commands: commands})
	if after := encode(w.t, w.s); after != before {
		w.t.Fatalf("Apply changed the state that it was given:\n%s\n%s", before, after)
	}
	if x := next.Chronicle.Skipped; x != nil {
		w.t.Fatal(x.Error)
	}
	w.s = next
	return rejections
}

func (w *world) ok(commands ...Command) {
	w.t.Helper()
	for _, r := range w.apply(commands...) {
		if r != nil {
			w.t.Fatalf("rejected: %v", r)
		}
	}
}

func (w *world) rejected(want string, commands ...Command) {
	w.t.Helper()
	var members, grants = encode(w.t, w.s.Members), encode(w.t, w.s.Grants)
	var texts []string
	for _, r := range w.apply(commands...) {
		if r != nil {
			texts = append(texts, string(r.Kind)+": "+r.Text)
		}
	}
	if !strings.Contains(strings.Join(texts, "; "), want) || len(texts) == 0 {
		w.t.Fatalf("want a rejection with %q, got %q", want, texts)
	}
	if len(commands) == 1 && (encode(w.t, w.s.Members) != members || encode(w.t, w.s.Grants) != grants) {
		w.t.Fatalf("a rejected command changed members or grants")
	}
}

func (w *world) online(i Incarnation, running ...Running) {
	w.t.Helper()
	w.ok(change(i, NodeJoining), Command{Report: &Report{Incarnation: i, Running: running}}, change(i, NodeOnline))
}

func change(i Incarnation, state NodeState) Command {
	return Command{Node: &NodeChange{Incarnation: i, State: state}}
}

func grant(instance string, role GrantRole, holders ...Incarnation) Command {
	return Command{Grant: &GrantChange{Grants: []Grant{{Instance: instance, Role: role, Holders: holders}}}}
}

func result(i Incarnation, call int, resource, operation string, rc int) Command {
	return Command{History: &HistoryChange{Incarnation: i, Resource: resource, Instance: resource, Entry: HistoryEntry{Operation: operation, CallID: call, RC: rc}}}
}

func fence(i Incarnation) Command {
	return Command{Fence: &FenceBegin{Target: i, Action: FenceOff, Reason: "lost"}}
}

func fenced(id uint64, i Incarnation, result FencingResult) Command {
	return Command{FenceDone: &FenceEnd{ID: id, Target: i, Result: result}}
}

func encode(t *testing.T, v any) string {
	t.Helper()
	data, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func (w *world) holders(instance string) string {
	var names []string
	for _, g := range w.s.Grants {
		if g.Instance == instance {
			for _, h := range g.Holders {
				names = append(names, fmt.Sprintf("%s.%d %s", h.Node, h.Counter, g.Role))
			}
		}
	}
	return strings.Join(names, ", ")
}

func (w *world) want(what, got, want string) {
	w.t.Helper()
	if got != want {
		w.t.Fatalf("%s: got %q, want %q", what, got, want)
	}
}

func (w *world) state(node string, want NodeState) {
	w.t.Helper()
	w.want("state of "+node, string(w.s.Member(node).State), string(want))
}

// restore replaces the state by its snapshot.
func (w *world) restore() {
	w.t.Helper()
	data, err := EncodeState(w.s)
	if err == nil {
		w.s, err = DecodeState(data, Format)
	}
	if err != nil {
		w.t.Fatal(err)
	}
}

// floodHistory pushes all events and requests so far out of the state.
func (w *world) floodHistory() {
	w.ok(slices.Repeat([]Command{{Event: &Event{Kind: "node", Details: Ordered("anna")}}}, EventLimit)...)
}
