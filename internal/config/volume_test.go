package config

import (
	"reflect"
	"strings"
	"testing"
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
		volumeWith(volumeDisks, `directories = ["srv"]`):                                         "not a plain absolute path",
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
