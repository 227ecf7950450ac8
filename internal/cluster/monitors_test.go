package cluster

import (
	"maps"
	"testing"
	"time"
)

func TestMonitors(t *testing.T) {
	monitor := func(every string, attrs ...NVPair) Operation {
		return Operation{Name: "monitor", Interval: every, Attrs: attrs}
	}
	maintenance := []AttrSet{{Pairs: []NVPair{{Name: "maintenance", Value: "true"}}}}
	c := &Config{Resources: []Resource{
		{ID: "db", Kind: Primitive, Operations: []Operation{monitor("0"), monitor("20s"), monitor("5s", NVPair{Name: "timeout", Value: "2m"}), {Name: "start"}}},
		{ID: "disabled", Kind: Primitive, Operations: []Operation{monitor("5s", NVPair{Name: "enabled", Value: "false"})}},
		{ID: "site", Kind: Group, Children: []Resource{{ID: "web", Kind: Primitive, Operations: []Operation{monitor("1m", NVPair{Name: "on-fail", Value: "block"})}}}},
		{ID: "held", Kind: Group, Meta: maintenance, Children: []Resource{{ID: "mail", Kind: Primitive, Operations: []Operation{monitor("1s")}}}},
	}}
	want := map[string]Monitor{"db": {5 * time.Second, 2 * time.Minute, true}, "web": {time.Minute, 20 * time.Second, false}}
	if got := (&State{Config: *c}).Monitors(Incarnation{Node: "a"}, time.Time{}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	c.Options = []AttrSet{{Pairs: []NVPair{{Name: "maintenance-mode", Value: "true"}}}}
	if got := (&State{Config: *c}).Monitors(Incarnation{Node: "a"}, time.Time{}); len(got) > 0 {
		t.Errorf("in maintenance: %v", got)
	}
}
