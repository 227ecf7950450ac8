package coverage

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/traffic"
)

func TestNeedsLaterMember(t *testing.T) {
	unit := func(name string) cluster.Resource {
		return cluster.Resource{ID: name, Kind: cluster.Primitive, Agent: cluster.Agent{Class: "systemd", Type: name}}
	}
	address := cluster.Resource{ID: "ip", Kind: cluster.Primitive, Agent: cluster.VirtualIPAgent}
	group := cluster.Resource{ID: "g", Kind: cluster.Group, Children: []cluster.Resource{unit("apache2"), unit("app"), unit("nginx"), address}}
	cfg := &cluster.Config{Resources: []cluster.Resource{group, unit("haproxy")}}
	for _, c := range []struct {
		id      string
		symptom traffic.Symptom
		want    bool
	}{
		{"apache2", traffic.Status(503), true},
		{"apache2", traffic.NoAnswer, false},
		{"app", traffic.Status(502), true},
		{"app", traffic.Status(503), false},
		{"nginx", traffic.Status(502), false},
		{"haproxy", traffic.Status(503), false},
	} {
		if got := NeedsLaterMember(cfg, c.id, c.symptom); got != c.want {
			t.Errorf("%s with %s: %v", c.id, c.symptom, got)
		}
	}
}
