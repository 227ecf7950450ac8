package transition

import (
	"testing"

	"linuxha/internal/cluster"
)

func TestDependedOn(t *testing.T) {
	for _, x := range []struct {
		name    string
		order   cluster.Order
		replica bool
	}{
		{"start", cluster.Order{First: "db"}, true},
		{"promotion", cluster.Order{First: "db", FirstAction: "promote"}, false},
		{"demotion", cluster.Order{First: "db", FirstAction: "demote"}, false},
		{"sets ignore first_action", cluster.Order{FirstAction: "promote", Sets: make([]cluster.ResourceSet, 2)}, true},
		{"another resource", cluster.Order{First: "web"}, false},
	} {
		s := &cluster.State{
			Config: cluster.Config{Resources: []cluster.Resource{{ID: "db"}, {ID: "web"}}, Orders: []cluster.Order{x.order}},
			Grants: []cluster.Grant{
				{Resource: "db", Role: cluster.GrantPromoted, Holders: []cluster.Incarnation{{Node: "primary"}}},
				{Resource: "db", Holders: []cluster.Incarnation{{Node: "replica"}}},
			},
		}
		for node, want := range map[string]bool{"primary": true, "replica": x.replica, "idle": false} {
			if got := DependedOn(s, &cluster.Member{Name: node}); got != want {
				t.Errorf("%s: %s is depended on: %v, want %v", x.name, node, got, want)
			}
		}
	}
}
