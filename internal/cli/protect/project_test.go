package protect

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func TestTheMountsOfAProjectBecomeItsData(t *testing.T) {
	rows := client.ProjectMount{Name: "shop_rows", Path: "/docker/volumes/shop_rows/_data", Beside: "/docker/ha-volumes/shop_rows", IsVolume: true, Services: []string{"db"}}
	uploads := client.ProjectMount{Name: "/disk/uploads", Path: "/disk/uploads", Services: []string{"app"}}
	file := client.ProjectMount{Name: "/srv/shop/app.db", Path: "/srv/shop/app.db", IsFile: true}
	foreign := client.ProjectMount{Name: "shop_far", Path: "/shop_far", Problem: "it has the volume driver rexray"}
	disks := []client.VolumeDisk{{}}
	for _, c := range []struct {
		request Request
		extra   []client.ProjectMount
		want    string
	}{
		{Request{Disks: disks}, nil, "data [/docker/volumes/shop_rows/_data /disk/uploads], left [], links [/docker/ha-volumes/shop_rows]"},
		{Request{Data: []string{"/disk"}}, nil, "data [/disk], left [], links [/disk/ha-volumes/shop_rows]"},
		{Request{LeftBehind: []string{"shop_rows"}}, nil, "data [/disk/uploads], left [/docker/volumes/shop_rows/_data], links []"},
		{Request{NoData: true}, []client.ProjectMount{foreign}, "data [], left [], links []"},
		{Request{}, nil, "the volumes shop_rows, which only alpha has"},
		{Request{Data: []string{"/disk/uploads"}}, nil, "the service app has /disk/uploads mounted, and could read the volume shop_rows"},
		{Request{Disks: disks}, []client.ProjectMount{foreign}, "rexray.\nIf each node can have its own, add: --leave-behind shop_far"},
		{Request{Disks: disks}, []client.ProjectMount{file}, "a single file"},
		{Request{Disks: disks, Data: []string{"/srv/shop"}}, []client.ProjectMount{file}, "data [/srv/shop /docker"},
		{Request{LeftBehind: []string{"rows"}}, nil, `"rows" is no absolute path, and no volume`},
	} {
		facts := &client.ProjectFacts{Mounts: append([]client.ProjectMount{rows, uploads}, c.extra...)}
		u := Unit{Name: "/srv/shop", Hosts: []Host{{Name: "alpha", UnitFacts: client.UnitFacts{Active: true, Project: facts}}}}
		r, err := c.request.WithMounts(u, &cluster.Config{})
		var links []string
		for _, v := range r.volumes {
			links = append(links, v.target)
		}
		got := fmt.Sprintf("data %v, left %v, links %v", r.Data, r.LeftBehind, links)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}

func TestWhichNodesCanHaveAProject(t *testing.T) {
	running := client.ProjectFacts{Name: "shop", Directory: "/srv/shop", Images: []cluster.ProjectImage{{Name: "shop:1", ID: "sha256:1"}, {Name: "redis", Digest: "redis@sha256:2"}}}
	for _, c := range []struct {
		isActive bool
		spare    client.ProjectFacts
		want     string
	}{
		{true, client.ProjectFacts{StoredImages: []string{"sha256:1"}}, "<nil>"},
		{true, client.ProjectFacts{StoredImages: []string{"sha256:3"}}, "docker save shop:1 | ssh beta docker load"},
		{true, client.ProjectFacts{Namesakes: map[string]string{"shop": "/home/shop"}}, "beta has another project called shop"},
		{false, client.ProjectFacts{HasRootless: true}, "rootless Docker is not supported"},
	} {
		u := Unit{Name: "/srv/shop", Hosts: []Host{
			{Name: "alpha", UnitFacts: client.UnitFacts{Active: c.isActive, Project: &running}},
			{Name: "beta", UnitFacts: client.UnitFacts{Project: &c.spare}},
		}}
		if _, err := FindProject(u, &cluster.Config{}); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("got %v, want %s", err, c.want)
		}
	}
}

func TestARepeatedCommandPushesFilesThatWereNeverPushed(t *testing.T) {
	u := Unit{Name: "/srv/shop", Alias: "shop", Hosts: []Host{{Name: "alpha", UnitFacts: client.UnitFacts{Active: true, Project: &client.ProjectFacts{}}}}}
	state := &cluster.State{}
	state.Config.Files = []cluster.FileSet{{ID: "shop", FileScope: cluster.FileScope{Paths: []string{"/srv/shop/.env"}}}}
	for from, want := range map[string]string{"alpha": "shop", "beta": ""} {
		compare := func([]string) (*client.FilesPlan, error) {
			return &client.FilesPlan{From: from, Nodes: []client.NodeFiles{{Node: "gamma", Changes: []client.FileChange{{Path: "/srv/shop/.env"}}}}}, nil
		}
		var p Proposal
		if err := p.ResumeProjectFiles(Request{}, u, state, new(state.Config), compare); err != nil || p.Pushes != want {
			t.Errorf("on %s, it pushes %q, want %q: %v", from, p.Pushes, want, err)
		}
	}
}
