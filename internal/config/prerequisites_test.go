package config

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

func TestPreventsStart(t *testing.T) {
	primitive := func(id string, agent cluster.Agent) cluster.Resource {
		return cluster.Resource{ID: id, Kind: cluster.Primitive, Agent: agent}
	}
	group := func(id string, members ...cluster.Resource) cluster.Resource {
		return cluster.Resource{ID: id, Kind: cluster.Group, Children: members}
	}
	type (
		resources = []cluster.Resource
		orders    = []cluster.Order
	)
	vip, app := primitive("vip", builtin.IP.Agent), primitive("app", cluster.Agent{Class: "systemd", Type: "app"})
	disk := primitive("disk", cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: "Filesystem"})
	for name, tt := range map[string]struct {
		resources resources
		orders    orders
		provided  bool
	}{
		"alone":                     {resources{disk, app}, nil, false},
		"after an address":          {resources{group("site", vip, app, disk)}, nil, false},
		"after a file system":       {resources{group("site", disk, vip, app)}, nil, true},
		"ordered after an address":  {resources{disk, vip, app}, orders{{First: "vip", Then: "app"}, {First: "app", Then: "disk"}}, false},
		"ordered indirectly":        {resources{disk, vip, app}, orders{{First: "vip", Then: "app"}, {First: "disk", Then: "vip"}}, true},
		"its group after another":   {resources{group("data", disk), group("site", vip, app)}, orders{{First: "data", Then: "site"}}, true},
		"in an ordered set":         {resources{disk, app}, orders{{Sets: []cluster.ResourceSet{{Resources: []string{"disk", "app"}}}}}, true},
		"beside an unrelated set":   {resources{disk, vip, app}, orders{{Sets: []cluster.ResourceSet{{Resources: []string{"disk", "vip"}}}}}, false},
		"perhaps ordered by a tag":  {resources{disk, app}, orders{{First: "disk", Then: "tag"}}, true},
		"after an undeclared agent": {resources{group("site", primitive("vm", cluster.Agent{Class: "ha", Type: "later"}), app)}, nil, true},
	} {
		cfg := &cluster.Config{Resources: tt.resources, Orders: tt.orders}
		for lacks, want := range map[cluster.Prerequisite]bool{"": false, cluster.FromAdministrator: true, cluster.FromResource: !tt.provided} {
			if got := PreventsStart(cfg, cluster.AgentProblem{Resource: "app", Remark: true, Lacks: lacks}); got != want {
				t.Errorf("%s, lacks %q: %v", name, lacks, got)
			}
		}
		if !PreventsStart(cfg, cluster.AgentProblem{Resource: "app"}) {
			t.Errorf("%s: an error does not prevent the start", name)
		}
	}
}

func TestAMountSuppliesOnlyTheFilesInIt(t *testing.T) {
	cfg, err := Parse(Source{Text: []byte(`
resource "disk" {
  agent  = "ha:mount"
  params = { device = "/dev/sdb", directory = "/srv/shop/", fstype = "ext4" }
}
resource "app" { agent = "systemd:app" }
group "shop" { members = ["disk", "app"] }`)})
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]bool{"/etc/shop.env": true, "/srv/shop.env": true, "/srv/shop/env": false, "/srv/shop": false, "": false} {
		p := cluster.AgentProblem{Resource: "app", Remark: true, Lacks: cluster.FromResource, Path: path}
		if got := PreventsStart(cfg, p); got != want {
			t.Errorf("without %q: %v", path, got)
		}
	}
}
