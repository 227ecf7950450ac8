package storage

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"linuxha/client"
)

func TestLinksThatLeaveTheData(t *testing.T) {
	// No temporary directory counts as data, so the targets are those that every Linux host has.
	data := resolve(t.TempDir())
	must(t, os.MkdirAll(filepath.Join(data, "base/tables"), 0o755))
	must(t, os.Mkdir(filepath.Join(data, "cache"), 0o755))
	home, state := resolve("/home"), resolve("/var/lib")
	for link, target := range map[string]string{
		"archive": home, "base/tables/space": state, "base/tables/again": home,
		"inside": "base", "top": "/", "dangling": "/srv/no such directory", "null": "/dev/null",
		"python": "/bin/sh", "settings": "/etc", "output": "/var/log", "logs": "/var", "cache/pages": "/var",
	} {
		must(t, os.Symlink(target, filepath.Join(data, link)))
	}
	archive := client.DataLink{Path: data + "/archive", Target: home}
	space := client.DataLink{Path: data + "/base/tables/space", Target: state}
	expect := func(limit int, shared string, want ...client.DataLink) {
		t.Helper()
		if got := leavingLinks(t.Context(), data, limit, func(target string) bool { return target != shared }); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
	expect(linkSearchOfHolder, "", archive, space)
	expect(linkSearchOfHolder, home, space)
	expect(len(entriesOf(data)), "", archive)

	in := inspection{table: mountTable{{Mountpoint: "/", FSType: "ext4"}}}
	in.Data, in.Left = []string{data}, []string{home}
	if got := in.localData(); !slices.Equal(got, []string{state}) {
		t.Errorf("the holder reports %v", got)
	}
}
