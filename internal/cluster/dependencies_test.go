package cluster

import (
	"fmt"
	"testing"
)

func TestDependenciesOfARemovedResource(t *testing.T) {
	var all []Resource
	for _, id := range []string{"a", "b", "kept", "c", "d"} {
		all = append(all, Resource{ID: id, Kind: Primitive})
	}
	ordered := func(o Order) Config { return Config{Resources: all, Orders: []Order{o}} }
	for want, c := range map[string]Config{
		"[{a b} {b kept} {b c}]": {Resources: []Resource{{ID: "g", Kind: Group, Children: all}}},
		"[{b c}]":                ordered(Order{First: "b", Then: "c"}),
		"[{c b}]":                ordered(Order{First: "b", Then: "c", FirstAction: "stop"}),
		"[]":                     ordered(Order{First: "b", Then: "c", Symmetrical: "false"}),
		"[{b c} {b d}]":          ordered(Order{Sets: []ResourceSet{{Resources: []string{"a", "b"}, Sequential: "false"}, {Resources: []string{"c", "d"}}}}),
	} {
		if got := fmt.Sprint(c.dependencies().of("b", func(id string) bool { return id == "kept" })); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
