package config

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
)

const volumeDisks = `disks = { alpha = "/dev/sdb", beta = "/dev/vg0/db" }`

func volumeWith(attributes ...string) string {
	return "volume \"data\" {\n" + strings.Join(attributes, "\n") + "\n}\n"
}

func TestVolumeBlockIsPrintedAsABlock(t *testing.T) {
	full := volumeWith(volumeDisks, `directories = ["/var/lib/mysql", "/srv/my files"]`,
		"link = 2", "port = 7790", `resync_rate = "50MB"`, `mount_options = "noatime"`)
	for _, text := range []string{volumeWith(volumeDisks), full} {
		cfg := withChecks(t, text)
		objects := Objects(cfg)
		if len(objects) != 1 || objects[0].Kind != "volume" {
			t.Fatalf("%s\nis printed as\n%s", text, Format(cfg))
		}
		if again := withChecks(t, objects[0].Text); !reflect.DeepEqual(again, cfg) {
			t.Errorf("%+v\nbecomes\n%+v", cfg, again)
		}
	}
}

func TestStoppedVolumeIsPrintedInParts(t *testing.T) {
	cfg := withChecks(t, volumeWith(volumeDisks))
	SetMeta(cfg.FindResource("data-mounts"), TargetRole, ByHand("Stopped"))
	text := string(Format(cfg))
	if !strings.Contains(text, `"stopped"`) || string(Format(withChecks(t, text))) != text {
		t.Errorf("after a stop of the mounts:\n%s", text)
	}
}

func TestVolumeBlockErrors(t *testing.T) {
	for text, want := range map[string]string{
		volumeWith(): "disks is missing",
		volumeWith(`disks = { alpha = "/dev/sdb" }`):                                             "one disk on each of two nodes",
		volumeWith(`disks = { alpha = "/dev/sdb", beta = "/srv/file" }`):                         "a block device below /dev",
		volumeWith(`disks = { alpha = "/dev/sdb", beta = "/dev/a\"b" }`):                         "has a quote",
		volumeWith(`disks = { alpha = "/dev/sdb", beta = "/dev/a b" }`):                          "without spaces",
		volumeWith(volumeDisks, `directories = ["srv"]`):                                         "not an absolute path",
		volumeWith(volumeDisks, `directories = ["/srv/a\nb"]`):                                   "has a control character",
		volumeWith(volumeDisks, `directories = ["/srv/a "]`):                                     "ends with a space",
		volumeWith(volumeDisks, `directories = ["/srv/a", "/srv/a/"]`):                           "/srv/a overlaps /srv/a",
		`resource "data-mount" { agent = "systemd:a" }` + "\n" + volumeWith(volumeDisks):         "its part data-mount is already used",
		volumeWith(volumeDisks, `directories = ["/var/lib"]`):                                    "which each host needs",
		volumeWith(volumeDisks, `directories = ["/srv/a", "/srv/a/b"]`):                          "/srv/a/b overlaps /srv/a",
		volumeWith(volumeDisks, "link = 0"):                                                      "not the number of a cluster link",
		volumeWith(volumeDisks, "port = 70000"):                                                  "not a port",
		volumeWith(volumeDisks, `resync_rate = "50"`):                                            "not a rate",
		volumeWith(volumeDisks, `mount_options = "noatime,nobarrier"`):                           "can lose synced writes",
		volumeWith(volumeDisks, `size = "20GiB"`):                                                "Unsupported argument",
		"resource \"r\" {\nagent = \"ha:volume\"\nparams = { disks = \"a=/dev/a b=/dev/b\" }\n}": "only in a promotable clone",
	} {
		if _, err := Parse(Source{Name: "c.hcl", Text: []byte(text)}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\nwant an error with %q, got %v", text, want, err)
		}
	}
}

func TestEachDirectoryOfAVolumeHasItsOwnName(t *testing.T) {
	long := "/" + strings.Repeat("x", 250)
	directories := []string{"/srv/app/data", "/srv/app-data", "/srv/app.data", "/srv/данные", "/srv/архивы", "/srv/My Data", long, long + "y"}
	// The names without a number are those that released versions have stored.
	want := []string{"data-at-srv-app-data", "data-at-srv-app-data.2", "data-at-srv-app-data.3", "data-at-srv-------", "data-at-srv-------.2", "data-at-srv-My-Data"}

	cfg := withChecks(t, volumeWith(volumeDisks, "directories = "+list(directories)))
	var names []string
	for _, bind := range VolumeBinds(cfg, "data") {
		names = append(names, bind.ID)
	}
	if !slices.Equal(names[:len(want)], want) {
		t.Errorf("got %q, want %q", names, want)
	}

	grown := withChecks(t, volumeWith(volumeDisks))
	for _, directory := range directories {
		AddVolumeDirectories(grown, "data", []string{directory})
	}
	if objects := Objects(grown); len(objects) != 1 || !reflect.DeepEqual(grown, cfg) {
		t.Errorf("one directory at a time gives\n%s", Format(grown))
	}
}

func TestVolumesThatContradictEachOther(t *testing.T) {
	const otherDisks = `disks = { alpha = "/dev/sdc", beta = "/dev/sdc" }` + "\n"
	first := volumeWith(volumeDisks, `directories = ["/srv/a"]`)
	running := &cluster.State{
		Members: []cluster.Member{{Name: "alpha", Links: []string{"10.0.0.1"}}},
		Volumes: []volume.Record{{Resource: "gone", Port: 7801}},
	}
	for second, want := range map[string]string{
		otherDisks + `directories = ["/srv/ab"]`:             "",
		otherDisks + `directories = ["/srv/a"]`:              "/srv/a overlaps /srv/a of the volume data",
		otherDisks + `directories = ["/srv/a/b"]`:            "/srv/a/b overlaps /srv/a of the volume data",
		otherDisks + `directories = ["/srv"]`:                "/srv overlaps /srv/a of the volume data",
		otherDisks + "port = 694":                            "already used by the cluster's links",
		otherDisks + "port = 7801":                           "already used by the removed volume gone",
		otherDisks + "port = 7802":                           "already used by the volume third",
		otherDisks + "port = 8008":                           "already used by the health_port of web",
		`disks = { alpha = "/dev/sdb", gamma = "/dev/sdb" }`: "/dev/sdb on alpha is also the disk of the volume data",
		`disks = { gamma = "/dev/sdb", delta = "/dev/sdb" }` + "\n" + `directories = ["/srv/a"]`: "",
	} {
		cfg := withChecks(t, first+`
resource "web" {
  agent       = "systemd:web"
  health_port = 8008
}
volume "third" {
  disks = { alpha = "/dev/sdx", beta = "/dev/sdx" }
  port  = 7802
}
volume "second" {
`+second+"\n}")
		problems := CheckVolumes(cfg, running)
		if (want == "") != (problems == nil) || !strings.Contains(fmt.Sprint(problems), want) {
			t.Errorf("%s\ngot %v, want %q", second, problems, want)
		}
	}
}

func TestTheDirectoriesOfTheAttributeData(t *testing.T) {
	for _, c := range []struct {
		value  string
		format int
		want   string
	}{
		{`/srv/a/ '/srv/My Data'`, cluster.Format, ""},
		{`/srv/My Data`, cluster.Format, `"Data" is not an absolute path`},
		{`'/srv/a\nb'`, cluster.Format, "has a control character"},
		{`'/srv/My Data'`, cluster.FormatQuotedData - 1, "upgrade all nodes first"},
	} {
		cfg := withChecks(t, nginxWith(`meta = { data = "`+c.value+`" }`))
		problems := CheckData(cfg, &cluster.State{Format: c.format})
		if (c.want == "") != (problems == nil) || !strings.Contains(fmt.Sprint(problems), c.want) {
			t.Errorf("%s: got %v, want %q", c.value, problems, c.want)
		}
	}
}
