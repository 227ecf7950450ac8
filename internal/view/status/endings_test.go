package status

import (
	"slices"
	"testing"

	"linuxha/client"
	"linuxha/internal/core/event"
)

// ends tells the answering node that an operation has begun on a node, after all that the state has.
func (x *example) ends(node, name, action string) *event.Ending {
	m := x.state.Member(node)
	x.local.Endings = append(x.local.Endings, event.Ending{Node: node, Counter: m.Incarnation.Counter, After: m.LastCall, Name: name, Action: action})
	return &x.local.Endings[len(x.local.Endings)-1]
}

func TestWhatIsStoppingDoesNotServe(t *testing.T) {
	x := newExample(t, exampleConfig)
	x.ends("a", "log", "stop")
	v := x.view()
	if r := v.Resource("log"); r.State != "stopping" || RunsOn(r, "a", "") || !RunsOn(v.Resource("web"), "a", "") || !RunsOn(v.Resource("db"), "a", "") {
		t.Errorf("%+v", v.Resources)
	}
	if s := v.Service("site"); s.State != client.ServiceDown || len(s.On)+len(s.MaybeOn) > 0 {
		t.Errorf("%+v", s)
	}
	x.configure(with("ip", `meta = { target_role = "stopped" }`))
	if s := x.view().Service("site"); s.State != client.ServiceStopping {
		t.Errorf("when it is not wanted: %+v", s)
	}
	x.result("a", "log", "stop", 0, 0)
	if s := x.view().Service("site"); s.State != client.ServiceStopping {
		t.Errorf("between two members: %+v", s)
	}
}

func TestACloneServesWhileAReplicaStopsButNotWhileItsPrimaryIsDemoted(t *testing.T) {
	x := newExample(t, exampleConfig)
	x.ends("c", "db", "stop")
	if v := x.view(); v.Resource("db").State != "promoted" || v.Service("dbs").State != client.ServiceUp || !slices.Equal(v.Service("dbs").Replicas, []string{"a"}) {
		t.Errorf("%+v, %+v", v.Resource("db"), v.Service("dbs"))
	}
	x.ends("b", "db", "demote")
	if v := x.view(); RunsOn(v.Resource("db"), "b", "") || v.Resource("db").State != "demoting" || v.Service("dbs").State != client.ServiceDown {
		t.Errorf("%+v, %+v", v.Resource("db"), v.Service("dbs"))
	}
}

func TestWhatARestartedDaemonFindsDeadHasFailedBeforeItReports(t *testing.T) {
	x := newExample(t, exampleConfig)
	e := x.ends("a", "web", "monitor")
	e.Counter, e.After = 2, 0
	if r := x.view().Resource("web"); r.State != "failed" {
		t.Errorf("%+v", r)
	}
}

func TestTheStateOvertakesAnEnding(t *testing.T) {
	for name, overtake := range map[string]func(*example){
		"a later result":      func(x *example) { x.result("a", "log", "stop", 0, 0); x.result("a", "log", "start", 0, 0) },
		"a later incarnation": func(x *example) { x.local.Endings[0].Counter-- },
		"its own, uncommitted": func(x *example) {
			x.local.Endings[0].Counter, x.local.Endings[0].After, x.local.Own = 2, 0, x.state.Member("a").History
		},
	} {
		x := newExample(t, exampleConfig)
		x.ends("a", "log", "stop")
		if overtake(x); x.view().Resource("log").State != "started" {
			t.Errorf("%s: %+v", name, x.view().Resource("log"))
		}
	}
}

func TestAUniqueCloneServesWhileOneOfTwoInstancesOnANodeStops(t *testing.T) {
	x := newExample(t, exampleConfig+`resource "one" { agent = "ocf:test:x" }
clone "ones" {
  resource = "one"
  meta     = { globally_unique = true, clone_max = 2, clone_node_max = 2 }
}`)
	x.result("a", "one:0", "start", 0, 0)
	x.result("a", "one:1", "start", 0, 0)
	x.ends("a", "one:1", "stop")
	if s := x.view().Service("ones"); !slices.Equal(s.On, []string{"a"}) {
		t.Errorf("%+v", s)
	}
}
