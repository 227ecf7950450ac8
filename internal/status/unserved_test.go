package status

import (
	"slices"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func misplacedAddress(t *testing.T, format int) *example {
	x := newExample(t, exampleConfig+`
resource "nginx" { agent = "ocf:test:web" }
clone "pool" { resource = "nginx" }
resource "front" {
  agent  = "ha:ip"
  params = { address = "10.9.0.9", serves = "pool" }
}`)
	x.state.Format = format
	x.result("a", "nginx", "start", 0, 0)
	x.result("b", "front", "start", 0, 0)
	return x
}

func TestAMisplacedAddressHasAnOutage(t *testing.T) {
	halt := func(x *example) string {
		return x.state.Chronicle.HaltsOf(x.state.Agreed().ServiceOf("front")).Now().State
	}
	if got := halt(misplacedAddress(t, cluster.FormatMisplaced-1)); got != "" {
		t.Errorf("an older format records %q", got)
	}
	x := misplacedAddress(t, cluster.FormatMisplaced)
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
		x := misplacedAddress(t, cluster.FormatMisplaced)
		before := halt(x)
		if end(x); before != cluster.SpanUnplanned || halt(x) != cluster.SpanServing {
			t.Errorf("%s: from %q to %q", name, before, halt(x))
		}
	}
}

func TestTheOutageOfAnAddressBeginsNoEarlierThanItsCause(t *testing.T) {
	x, tomorrow := misplacedAddress(t, cluster.FormatMisplaced-1), noon.Add(24*time.Hour)
	x.state.Format = cluster.FormatMisplaced // like a new "serves", this changes no instance
	s, _ := x.state.Apply(x.state.Index+1, &cluster.Entry{Time: tomorrow})
	if halt := s.Chronicle.HaltsOf(s.Agreed().ServiceOf("front")).Now(); !halt.From.Equal(tomorrow) {
		t.Errorf("%+v", halt)
	}
}

func TestAnAddressIsDownUntilItsOwnInstanceWorks(t *testing.T) {
	x := misplacedAddress(t, cluster.Format)
	if v := x.view(); v.Service("front").State != client.ServiceDown || !slices.Equal(v.Misplaced, []cluster.Misplaced{{Address: "front", Node: "b", Clone: "pool"}}) || v.Primitive("front").Serves() {
		t.Errorf("%+v, %+v", v.Service("front"), v.Misplaced)
	}
	x.result("b", "nginx", "start", 0, 0)
	if v := x.view(); v.Service("front").State != client.ServiceUp || v.Misplaced != nil || !v.Primitive("front").Serves() {
		t.Errorf("%+v, %+v", v.Service("front"), v.Misplaced)
	}
}

func TestBalancersAvoidAnAddressWithoutAnInstance(t *testing.T) {
	x := misplacedAddress(t, cluster.Format)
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
resource "stats" { agent = "ocf:test:web" }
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
