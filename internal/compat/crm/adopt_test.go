package crm

import (
	"testing"

	"linuxha/internal/cluster"
)

func TestChecksSurviveAnEditOfTheCIB(t *testing.T) {
	inCIB := cluster.Resource{ID: "web", Kind: cluster.Primitive}
	stored := inCIB
	stored.Checks = []cluster.Check{{HTTP: "/"}}
	cfg := cluster.Config{Resources: []cluster.Resource{stored}}
	grouped := cluster.Resource{ID: "site", Kind: cluster.Group, Children: []cluster.Resource{inCIB}}
	c := &call{getenv: func(string) string { return "" }}
	c.adopt(&cfg, &cluster.Config{Resources: []cluster.Resource{inCIB}}, &cluster.Config{Resources: []cluster.Resource{grouped}})
	if web := cfg.FindResource("web"); cfg.Resources[0].ID != "site" || len(web.Checks) != 1 {
		t.Errorf("%+v", cfg.Resources)
	}
}
