package status

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// done is a history of operations, each an action and its exit code.
func done(id string, results ...any) cluster.ResourceHistory {
	h := cluster.ResourceHistory{ID: id}
	for i := 0; i < len(results); i += 2 {
		h.Record(cluster.HistoryEntry{Operation: results[i].(string), RC: results[i+1].(int), CallID: i + 1})
	}
	return h
}

// What is in trouble looks so.
func TestStatesOfResources(t *testing.T) {
	maintenance := cluster.Node{Name: "a", Attributes: []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "maintenance", Value: "true"}}}}}
	for _, tt := range []struct {
		name    string
		on      map[string]cluster.ResourceHistory
		lost    string
		nodes   []cluster.Node
		want    string
		watched bool
	}{
		{"nothing", nil, "", nil, "stopped", true},
		{"it runs", map[string]cluster.ResourceHistory{"a": done("r", "start", 0)}, "", nil, "started", true},
		{"its start failed", map[string]cluster.ResourceHistory{"a": done("r", "start", 1)}, "", nil, "failed", true},
		{"its start failed, and it was stopped", map[string]cluster.ResourceHistory{"a": done("r", "start", 1, "stop", 0)}, "", nil, "failed", true},
		{"its start failed, then one succeeded", map[string]cluster.ResourceHistory{"a": done("r", "start", 1, "stop", 0, "start", 0)}, "", nil, "started", true},
		{"its stop failed", map[string]cluster.ResourceHistory{"a": done("r", "start", 0, "stop", 1)}, "", nil, "blocked", true},
		{"one of two has failed", map[string]cluster.ResourceHistory{"a": done("r", "start", 0), "b": done("r", "start", 1)}, "", nil, "partial", true},
		{"its node is lost", map[string]cluster.ResourceHistory{"b": done("r", "start", 0)}, "b", nil, "unknown", true},
		{"its node is in maintenance", map[string]cluster.ResourceHistory{"a": done("r", "start", 0)}, "", []cluster.Node{maintenance}, "started", false},
	} {
		s := &cluster.State{Config: cluster.Config{Nodes: tt.nodes, Resources: []cluster.Resource{{ID: "r", Kind: cluster.Primitive}}}}
		for _, name := range []string{"a", "b"} {
			m := cluster.Member{Name: name, State: cluster.NodeOnline}
			if name == tt.lost {
				m.State = cluster.NodeLost
			}
			if h, ok := tt.on[name]; ok {
				m.History = []cluster.ResourceHistory{h}
			}
			s.Members = append(s.Members, m)
		}
		if r := Of(s, &event.Local{Node: "a", Quorate: true}, time.Now()).Resources[0]; r.State != tt.want || r.Maintenance == tt.watched {
			t.Errorf("%s: %s, watched %v", tt.name, r.State, !r.Maintenance)
		}
	}
}

// What is granted to a node may start there at any moment: it is not empty.
func TestStarting(t *testing.T) {
	a := cluster.Incarnation{Node: "a", Counter: 1, Boot: "b1"}
	grant := func(name string) cluster.Grant {
		return cluster.Grant{Resource: name, Instance: name, Holders: []cluster.Incarnation{a}}
	}
	s := &cluster.State{
		Grants: []cluster.Grant{grant("db"), grant("fs"), grant("web")},
		Members: []cluster.Member{{Name: "a", Incarnation: a, State: cluster.NodeOnline, Unsure: []string{"fs"}, History: []cluster.ResourceHistory{
			{ID: "web", Operations: []cluster.HistoryEntry{{Operation: "start", CallID: 1}}},
		}}, {Name: "b", State: cluster.NodeOnline}},
	}
	v := Of(s, &event.Local{Node: "b"}, time.Time{})
	if n := v.Nodes[0]; !slices.Equal(n.Running, []string{"web"}) || !slices.Equal(n.Starting, []string{"db", "fs"}) {
		t.Errorf("a runs %v, and %v may start", n.Running, n.Starting)
	}
	if n := v.Nodes[1]; len(n.Starting) > 0 {
		t.Errorf("%v may start on b", n.Starting)
	}
}

func TestRunsOn(t *testing.T) {
	clone := client.Resource{Members: []client.Resource{{On: []client.Instance{{Node: "a", Role: "promoted"}, {Node: "b", Role: "started"}, {Node: "c", Role: "promoted", Failed: "monitor"}}}}}
	for role, want := range map[string]string{"": "ab", "promoted": "a", "unpromoted": "b"} {
		for node := range strings.SplitSeq("abcd", "") {
			if got := RunsOn(&clone, node, role); got != strings.Contains(want, node) {
				t.Errorf("role %q on %s: %v", role, node, got)
			}
		}
	}
	if half := (client.Resource{Members: []client.Resource{clone.Members[0], {}}}); RunsOn(&half, "a", "") {
		t.Error("half of a group serves")
	}
}

func TestAMigratedGuestHasLeftItsSource(t *testing.T) {
	for _, failed := range []bool{false, true} {
		x := newExample(t, exampleConfig+`resource "vm" { agent = "ocf:heartbeat:Dummy" }`)
		migrate := func(node, operation string) {
			x.result(node, "vm", operation, 0, 0)
			e := x.state.Member(node).HistoryOf("vm").Newest()
			e.MigrateSource, e.MigrateTarget = "a", "b"
		}
		x.result("a", "vm", "start", 0, 0)
		migrate("a", "migrate_to")
		migrate("b", "migrate_from")
		want := []string{"b"}
		if failed {
			x.result("b", "vm", "monitor", cluster.CodeNotRunning, 0)
			want = nil
		}
		v := x.view()
		if slices.ContainsFunc(v.Resource("vm").On, func(i client.Instance) bool { return i.Node == "a" }) || slices.Contains(v.Member("a").Running, "vm") {
			t.Errorf("it runs on %+v, and a runs %v", v.Resource("vm").On, v.Member("a").Running)
		}
		if i := slices.IndexFunc(v.Services, func(s client.ServiceStatus) bool { return s.ID == "vm" }); !slices.Equal(v.Services[i].On, want) {
			t.Errorf("the service is on %v, want %v", v.Services[i].On, want)
		}
	}
}

func TestAGuestStaysAfterAFailedMigration(t *testing.T) {
	x := newExample(t, exampleConfig+`resource "vm" { agent = "ocf:heartbeat:Dummy" }`)
	x.result("a", "vm", "start", 0, 0)
	x.result("a", "vm", "migrate_to", cluster.CodeError, 0)
	h := x.state.Member("a").HistoryOf("vm")
	for i := range h.Operations {
		h.Operations[i].MigrateSource, h.Operations[i].MigrateTarget = "a", "b"
	}
	if v := x.view(); len(v.Resource("vm").On) != 1 || !slices.Contains(v.Member("a").Running, "vm") {
		t.Errorf("it runs on %+v, and a runs %v", v.Resource("vm").On, v.Member("a").Running)
	}
}

func TestABlockedResourceThatHasStoppedHereIsUnknownWithoutQuorum(t *testing.T) {
	x := newExample(t, exampleConfig)
	x.result("a", "log", "stop", 0, 0)
	x.state.Culprits = []cluster.Culprit{{Resource: "log", Blocked: "its stop has failed"}}
	x.local.Quorate, x.local.Contact = false, -1
	if r := x.view().Resource("log"); r.State != "unknown" {
		t.Errorf("%+v", r)
	}
}
