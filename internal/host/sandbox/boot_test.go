package sandbox

import (
	"slices"
	"testing"

	"github.com/moby/sys/mountinfo"
)

func TestOnlyTheHostsOwnFileSystemsAreOverlaid(t *testing.T) {
	mounts := []*mountinfo.Info{
		{Mountpoint: "/var/log", FSType: "xfs"},
		{Mountpoint: "/", FSType: "overlay"},
		{Mountpoint: "/var", FSType: "ext4"},
		{Mountpoint: "/var", FSType: "ext4"},
		{Mountpoint: "/boot", FSType: "autofs"},
		{Mountpoint: "/boot", FSType: "ext2"},
		{Mountpoint: "/tmp", FSType: "ext4"},
		{Mountpoint: "/run/media/disk", FSType: "ext4"},
		{Mountpoint: "/home", FSType: "nfs4"},
		{Mountpoint: "/home/local", FSType: "ext4"},
		{Mountpoint: "/var/lib/redis", FSType: "ext4", Major: 147},
		{Mountpoint: "/srv/san", FSType: "xfs"},
		{Mountpoint: "/srv/sandy", FSType: "xfs"},
	}
	want := []string{"/", "/boot", "/srv/sandy", "/var", "/var/log"}
	if got := overlaidMounts(mounts, []string{"/srv/san"}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
