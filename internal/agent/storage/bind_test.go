package storage

import (
	"strings"
	"testing"

	"github.com/moby/sys/mountinfo"
)

func TestOnlyABindOfTheOwnDiskCounts(t *testing.T) {
	bound := task{subject: subject{Mount: &Mount{Device: "/nonesuch/volume/srv/a", Directory: "/nonesuch/a"}}}
	whole := &mountinfo.Info{Major: 147, Root: "/", Mountpoint: "/nonesuch/volume"}
	own := &mountinfo.Info{Major: 147, Root: "/srv/a", Mountpoint: "/nonesuch/a"}
	otherWhole := &mountinfo.Info{Major: 8, Root: "/", Mountpoint: "/nonesuch/other"}
	other := &mountinfo.Info{Major: 8, Root: "/srv/a", Mountpoint: "/nonesuch/a"}
	for name, tt := range map[string]struct {
		table mountTable
		want  bool
	}{
		"it is bound":                      {mountTable{whole, own}, true},
		"the disk's own mount is gone":     {mountTable{own}, true},
		"nothing is bound":                 {mountTable{whole}, false},
		"the same path of another disk is": {mountTable{whole, otherWhole, other}, false},
	} {
		if got := boundDisk(bound, tt.table) != 0; got != tt.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestNothingIsBoundWithoutItsDisk(t *testing.T) {
	disk := Mount{Device: "/dev/nonesuch", Directory: t.TempDir(), Type: "ext4", Builtin: true}
	m := &Mount{Device: disk.Directory + "/a", Directory: t.TempDir(), Type: "none", Options: "bind"}
	_, err := bind(task{subject: subject{Mount: m}, Mounts: []Mount{disk}})
	if err == nil || !strings.Contains(err.Error(), "has mounted here") {
		t.Errorf("got %v", err)
	}
}
