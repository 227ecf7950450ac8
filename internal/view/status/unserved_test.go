package status

import (
	"slices"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history"
)

func misplacedAddress(t *testing.T) *example {
	x := newExample(t, exampleConfig+`
resource "nginx" { agent = "ocf:test:web" }
clone "pool" { resource = "nginx" }
resource "front" {
  agent  = "ha:ip"
  params = { address = "10.9.0.9", serves = "pool" }
}`)
	x.state.Format = cluster.Format
	x.result("a", "nginx", "start", 0, 0)
	x.result("b", "front", "start", 0, 0)
	return x
}

func TestAMisplacedAddressHasAnOutage(t *testing.T) {
	halt := func(x *example) string {
		return x.state.Chronicle.HaltsOf(x.state.Agreed().ServiceOf("front")).Now().State
	}
	x := misplacedAddress(t)
	x.result("b", "front", "stop", 0, 0)
	if x.result("c", "front", "start", 0, 0); halt(x) != cluster.SpanPlanned {
		t.Errorf("after a planned move: %q", halt(x))
	}
	for _, node := range []string{"c", "a"} {
		if x.result(node, "nginx", "start", 1, 0); halt(x) != cluster.SpanUnplanned {
			t.Errorf("after a failure on %s: %q", node, halt(x))
		}
	}
	for name, end := range map[string]func(*example){
		"the instance starts": func(x *example) { x.result("b", "nginx", "start", 0, 0) },
		"the address leaves":  func(x *example) { x.result("b", "front", "stop", 0, 0) },
	} {
		x := misplacedAddress(t)
		before := halt(x)
		if end(x); before != cluster.SpanUnplanned || halt(x) != cluster.SpanServing {
			t.Errorf("%s: from %q to %q", name, before, halt(x))
		}
	}
}

func TestTheOutageOfAnAddressBeginsNoEarlierThanItsCause(t *testing.T) {
	x, tomorrow := misplacedAddress(t), noon.Add(24*time.Hour)
	x.state.Chronicle.Halts = nil // like a new "serves", this changes no instance
	s, _ := history.Apply(x.state, x.state.Index+1, &cluster.Entry{Time: tomorrow})
	if halt := s.Chronicle.HaltsOf(s.Agreed().ServiceOf("front")).Now(); !halt.From.Equal(tomorrow) {
		t.Errorf("%+v", halt)
	}
}

func TestAnAddressIsDownUntilItsOwnInstanceWorks(t *testing.T) {
	x := misplacedAddress(t)
	if v := x.view(); v.Service("front").State != client.ServiceDown || !slices.Equal(v.Misplaced, []cluster.Misplaced{{Address: "front", Node: "b", Clone: "pool"}}) || v.Primitive("front").Serves() {
		t.Errorf("%+v, %+v", v.Service("front"), v.Misplaced)
	}
	x.result("b", "nginx", "start", 0, 0)
	if v := x.view(); v.Service("front").State != client.ServiceUp || v.Misplaced != nil || !v.Primitive("front").Serves() {
		t.Errorf("%+v, %+v", v.Service("front"), v.Misplaced)
	}
}

func TestBalancersAvoidAnAddressWithoutAnInstance(t *testing.T) {
	x := misplacedAddress(t)
	expect := func(when, want string) {
		t.Helper()
		v, up := x.view(), want == ""
		if got := v.Unserved("front", "b", ""); got != want {
			t.Errorf("%s: got %q, want %q", when, got, want)
		}
		if s := v.Service("front"); s.Unserved != want || (s.State == client.ServiceUp) != up || v.Primitive("front").Serves() != up {
			t.Errorf("%s: %+v", when, s)
		}
	}
	expect("the clone works elsewhere", "pool is not ready on b")
	x.result("a", "nginx", "stop", 0, 0)
	expect("the clone works nowhere", "pool is not ready on any online node")
	x.result("b", "nginx", "start", 0, 0)
	expect("the clone works here", "")
}

func TestOnlyTheUnservedAddressOfAGroupIsAvoided(t *testing.T) {
	x := newExample(t, exampleConfig+`
resource "nginx" { agent = "ocf:test:web" }
resource "logger" { agent = "ocf:test:web" }
resource "front" {
  agent  = "ha:ip"
  params = { address = "10.9.0.9", serves = "nginx" }
}
resource "stats" {
  agent = "ocf:test:web"
  meta  = { is_managed = false }
}
group "back" { members = ["nginx", "stats"] }
group "edge" { members = ["front", "logger"] }`)
	x.result("b", "front", "start", 0, 0)
	x.result("b", "logger", "start", 0, 0)
	for id, avoided := range map[string]bool{"front": true, "edge": true, "logger": false} {
		if why := x.view().Unserved(id, "b", ""); (why != "") != avoided {
			t.Errorf("%s: %q", id, why)
		}
	}
	x.result("b", "nginx", "start", 0, 0)
	if why := x.view().Unserved("front", "b", ""); why != "" {
		t.Errorf("nginx works without the rest of its group: %q", why)
	}
}

func TestAnAddressSharesTheOutageOfWhatItServes(t *testing.T) {
	for name, c := range map[string]struct{ serves, parent string }{
		"a primitive":    {"nginx", ""},
		"a clone":        {"pool", `clone "pool" { resource = "nginx" }`},
		"a group member": {"nginx", `group "back" { members = ["nginx", "stats"] }`},
	} {
		x := newExample(t, exampleConfig+`
resource "nginx" { agent = "ocf:test:web" }
resource "stats" { agent = "ocf:test:web" }
resource "front" {
  agent  = "ha:ip"
  params = { address = "10.9.0.9", serves = "`+c.serves+`" }
}
`+c.parent)
		x.state.Format = cluster.Format
		for _, id := range []string{"nginx", "stats", "front"} {
			x.result("b", id, "start", 0, 0)
		}
		expect := func(when string, want ...string) {
			t.Helper()
			var got []string
			if r := x.state.Chronicle.HaltsOf(x.state.Agreed().ServiceOf("front")); r != nil {
				for _, s := range r.Spans {
					got = append(got, s.State)
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s, %s: got %q, want %q", name, when, got, want)
			}
		}
		x.result("b", "stats", "stop", 0, 0)
		expect("another resource stops")
		x.result("b", "nginx", "stop", 0, 0)
		expect("it stops", cluster.SpanPlanned)
		x.result("b", "nginx", "start", 1, 0)
		x.result("b", "nginx", "stop", 0, 0)
		expect("its start fails", cluster.SpanPlanned, cluster.SpanUnplanned)
		x.result("b", "nginx", "start", 0, 0)
		expect("it recovers", cluster.SpanPlanned, cluster.SpanUnplanned, cluster.SpanServing)
	}
}

func TestAFirstStartBehindAnAddressIsAnOutageOnlyIfItFails(t *testing.T) {
	x := newExample(t, exampleConfig+`
resource "nginx" { agent = "ocf:test:web" }
resource "front" {
  agent  = "ha:ip"
  params = { address = "10.9.0.9", serves = "nginx" }
}`)
	x.state.Format = cluster.Format
	for _, step := range []struct {
		id, operation string
		code          int
		down          bool
	}{{"front", "start", 0, false}, {"nginx", "start", 1, true}, {"nginx", "stop", 0, true}, {"nginx", "start", 0, false}} {
		x.result("b", step.id, step.operation, step.code, 0)
		if halt := x.state.Chronicle.HaltsOf(x.state.Agreed().ServiceOf("front")).Now(); halt.Away() != step.down {
			t.Errorf("after %v: %+v", step, halt)
		}
	}
}

func TestAnAddressThatFollowsAMoveIsNotBlamedOnAnEarlierFailure(t *testing.T) {
	x := misplacedAddress(t)
	x.result("c", "nginx", "start", 1, 0)
	x.state.Moves = []cluster.Move{{Resource: "pool"}}
	x.result("b", "front", "stop", 0, 0)
	if got := x.state.Chronicle.Service(x.state.Agreed().ServiceOf("front")).Now(); got.State != cluster.SpanPlanned {
		t.Errorf("%+v", got)
	}
}
