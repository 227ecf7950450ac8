package ops

import (
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/config"
)

func TestARequestCannotConfirmACopyOfAVolume(t *testing.T) {
	daemon := cluster.Incarnation{Node: "a", Counter: 1, Boot: "first"}
	forged := cluster.VolumeCommand("data", daemon, volume.Change{Kind: volume.Confirm, Node: "a"})
	request := client.Request{Commands: []cluster.Command{forged}}
	Sign(&request, "anna")
	if cluster.PermissionFor(&request.Commands[0], daemon) != cluster.RequestNever {
		t.Error("the leader would take the request for a change of the node's driver")
	}
}

const (
	volumeBlock = `volume "data" { disks = { a = "/dev/first", b = "/dev/second" } }
`
	runningWeb  = `resource "web" { agent = "ocf:test:web" }`
	stoppedWeb  = "resource \"web\" {\nagent = \"ocf:test:web\"\nmeta = { target_role = \"stopped\" }\n}"
	volumeOrder = `order "data-first" {
  first = "data-mounts"
  then  = "web"
}
`
)

// withVolume has web on a volume, which a serves alone.
func withVolume(t *testing.T) *world {
	w := newWorld(t, cluster.Format, volumeBlock+volumeOrder)
	create := volume.Change{Kind: volume.Create, Node: "a", ID: "1", Peer: "b", PeerID: "2", Port: 7800}
	daemon := w.s.Member("a").Incarnation
	grant := cluster.Grant{Resource: "data", Instance: "data:0", Role: cluster.GrantPromoted, Holders: []cluster.Incarnation{daemon}}
	w.must(cluster.Command{Volume: &cluster.VolumeChange{Resource: "data", Change: create}})
	w.must(cluster.Command{Grant: &cluster.GrantChange{Transition: 1, Grants: []cluster.Grant{grant}}})
	w.must(cluster.VolumeCommand("data", daemon, volume.Change{Kind: volume.WriteAlone, Serial: 1, Node: "a"}))
	return w
}

func TestAnotherDiskForAVolume(t *testing.T) {
	w := withVolume(t)
	w.addThirdNode()
	order := func(node, path string) client.Order {
		return client.Order{Do: "volume-disk", Resource: "data", Node: node, Disk: path}
	}
	w.refused(order("a", "/dev/new"), client.RefusedConflict, "a is its primary")
	w.refused(order("c", "/srv/file"), client.RefusedInvalid, "below /dev")
	w.refused(client.Order{Do: "volume-disk", Resource: "web", Node: "b", Disk: "/dev/new"}, client.RefusedNotFound, "no volume")

	w.give(order("c", "/dev/new"))
	text := string(config.Format(&w.s.Config))
	if !strings.Contains(text, `volume "data"`) || !strings.Contains(text, `c = "/dev/new"`) || strings.Contains(text, "/dev/second") {
		t.Errorf("the configuration is:\n%s", text)
	}
}

func TestAVolumeStaysWithItsService(t *testing.T) {
	w := withVolume(t)
	refusal := func(text string) string {
		cfg, err := config.Parse(config.Source{Name: "site.hcl", Text: []byte(text)})
		if err != nil {
			t.Fatal(err)
		}
		problems := Problems(w.s, cfg)
		if i := slices.IndexFunc(problems, func(p config.Problem) bool { return p.At == "volume data" && !p.Remark }); i >= 0 {
			return problems[i].Text
		}
		return ""
	}
	for text, want := range map[string]string{
		site + strings.ReplaceAll(volumeBlock+volumeOrder, "data", "other"): "cannot be renamed",
		site: "because web uses it",
		strings.Replace(site, runningWeb, stoppedWeb, 1): "",
		strings.Replace(site, runningWeb, "", 1):         "",
	} {
		if got := refusal(text); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s\nwant the refusal %q, got %q", text, want, got)
		}
	}
}

func TestADirectoryStaysWithItsService(t *testing.T) {
	with := func(site, directories string) *cluster.Config {
		block := "volume \"data\" {\ndirectories = [" + directories + "]\ndisks = { a = \"/dev/first\", b = \"/dev/second\" }\n}\n"
		cfg, err := config.Parse(config.Source{Text: []byte(site + block + volumeOrder)})
		if err != nil {
			t.Fatal(err)
		}
		return cfg
	}
	running := withVolume(t).s.WithConfig(*with(site, `"/srv/a", "/srv/b"`))
	for _, c := range []struct{ site, directories, want string }{
		{site, `"/srv/a"`, "/srv/b cannot be removed from directories, because web would"},
		{site, `"/srv"`, "/srv/a cannot be removed"},
		{site, `"/srv/b", "/srv/a", "/srv/c"`, ""},
		{strings.Replace(site, runningWeb, stoppedWeb, 1), `"/srv/a"`, ""},
	} {
		var got string
		if problems := config.CheckVolumes(with(c.site, c.directories), running); problems != nil {
			got = problems[0].Text
		}
		if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("with the directories %s: got %q, want %q", c.directories, got, c.want)
		}
	}
}

func TestForgettingAVolume(t *testing.T) {
	forget := client.Order{Do: "forget-volume", Resource: "data"}
	configured := withVolume(t)
	configured.refused(forget, client.RefusedConflict, "still configured")

	w := newWorld(t, cluster.Format, "")
	w.refused(client.Order{Do: "forget-volume", Resource: "web"}, client.RefusedNotFound, "no record")
	w.s.Volumes = configured.s.Volumes
	if loss := w.give(forget).Loss; !strings.Contains(loss, "the copy on a has every write") || len(w.s.Volumes) > 0 {
		t.Errorf("the warning is %q, and the records are %+v", loss, w.s.Volumes)
	}
}
