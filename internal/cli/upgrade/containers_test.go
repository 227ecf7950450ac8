package upgrade

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func TestAContainerWithUndeclaredDataBlocksTheUpgrade(t *testing.T) {
	for _, test := range []struct {
		volumes, data string
		blocks        bool
	}{
		{"/srv/www:/www", "/srv/other", true},
		{"/srv/www:/www", "!/srv/www", false},
		{"/srv/www:/www", "/srv/www", false},
		{"/srv/www:/www:ro", "/srv/other", false},
		{"/srv/disk/www:/www", "/srv/other", false},
	} {
		cfg, err := config.Parse(config.Source{Text: fmt.Appendf(nil, `
cluster "c" { fencing = false }
resource "disk" {
  agent  = "ha:mount"
  params = { device = "/dev/sdb", directory = "/srv/disk", fstype = "ext4" }
}
resource "web" {
  agent  = "ha:container"
  params = { image = "example.org/web:1", volumes = %q }
  meta   = { data = %q }
}`, test.volumes, test.data)})
		if err != nil {
			t.Fatal(err)
		}
		state := &cluster.State{Lineage: cluster.Lineage{ID: "l"}, Format: cluster.FormatMountAgent}
		obstacles := Check("2", state.WithConfig(*cfg), &client.Status{}).Obstacles
		if strings.Contains(codes(obstacles), ContainerData) != test.blocks {
			t.Errorf("%+v: the obstacles are %v", test, obstacles)
		}
	}
}

func TestAVolumeOfAnImageBlocksTheUpgrade(t *testing.T) {
	for _, test := range []struct {
		volumes  []string
		hasImage bool
		data     string
		want     string // obstacles/notes
	}{
		{nil, true, "/srv/other", "/"},
		{[]string{"ha-web-1"}, true, "/srv/other", ContainerData + "/"},
		{[]string{"ha-web-1"}, true, "!/var/lib/containers/storage/volumes/ha-web-1", "/"},
		{nil, false, "/srv/other", "/container-image"},
	} {
		cfg, err := config.Parse(config.Source{Text: fmt.Appendf(nil, `
cluster "c" { fencing = false }
resource "web" {
  agent  = "ha:container"
  params = { image = "example.org/web:1" }
  meta   = { data = %q }
}`, test.data)})
		if err != nil {
			t.Fatal(err)
		}
		state := &cluster.State{Lineage: cluster.Lineage{ID: "l"}, Format: cluster.FormatMountAgent}
		var r Report
		read := func(cluster.AgentUse) ([]string, bool) { return test.volumes, test.hasImage }
		r.CheckImages(state.WithConfig(*cfg), read)
		if got := codes(r.Obstacles) + "/" + codes(r.Notes); got != test.want {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}
