package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

const (
	sealedVolume = `
volume "data" {
  disks         = { alpha = "/dev/sdb", beta = "/dev/sdb" }
  directories   = ["/srv/a"]
  promote_after = "sealing"
}
resource "app" {
  agent = "systemd:app"
  meta  = { data = "/srv/a" }
}
resource "address" {
  agent  = "ha:ip"
  params = { address = "192.0.2.9/24" }
}
resource "other" { agent = "ocf:heartbeat:LVM-activate" }
colocation "with-data" {
  resource = "shop"
  with     = "data-mounts"
  score    = infinity
}
order "after-data" {
  first = "data-mounts"
  then  = "shop"
}
`
	plainGroup   = `group "shop" { members = ["app", "address"] }` + "\n"
	withWatchdog = `cluster "c" { watchdog = { device = "softdog" } }` + "\n"
)

func threeNodes() *cluster.State {
	return &cluster.State{Format: cluster.Format, Members: []cluster.Member{{Name: "alpha"}, {Name: "beta"}, {Name: "gamma"}}}
}

func TestTheBlockOfASealedVolume(t *testing.T) {
	next := threeNodes().WithConfig(*withChecks(t, withWatchdog+sealedVolume+plainGroup))
	if got, want := next.Agreed().Block("data"), []string{"data", "data-mount", "data-at-srv-a", "app", "address"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSealingIsRefusedWhereItHasNoEffect(t *testing.T) {
	pair := threeNodes()
	pair.Members = pair.Members[:2]
	for _, c := range []struct {
		text    string
		running *cluster.State
		want    string
		isError bool
	}{
		{withWatchdog + plainGroup, threeNodes(), "loses no synced write", false},
		{plainGroup, threeNodes(), "the cluster has no watchdog", true},
		{withWatchdog + plainGroup, pair, "needs quorum without the primary's node", true},
		{withWatchdog + `group "shop" { members = ["other", "app"] }`, threeNodes(), "other may write to storage other than the volume", true},
		{plainGroup, threeNodes().WithConfig(*withChecks(t, withWatchdog+sealedVolume+plainGroup)), "the cluster has no watchdog", false},
	} {
		problems := CheckVolumes(withChecks(t, sealedVolume+c.text), c.running)
		if len(problems) != 1 || !strings.Contains(fmt.Sprint(problems), c.want) || problems[0].Remark == c.isError {
			t.Errorf("%s\ngot %+v, want %q, as an error: %t", c.text, problems, c.want, c.isError)
		}
	}
}

func TestAVolumeWithANewOptionIsStillABlock(t *testing.T) {
	cfg := withChecks(t, volumeWith(volumeDisks, `promote_after = "sealing"`))
	SetVolumeOptions(cfg, "data", []cluster.NVPair{{Name: cluster.EncryptionParam, Value: "none"}})
	if objects := Objects(cfg); len(objects) != 1 {
		t.Errorf("it is printed as\n%s", Format(cfg))
	}
}
