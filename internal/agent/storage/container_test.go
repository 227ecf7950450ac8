package storage

import (
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

func TestTheDataOfAContainer(t *testing.T) {
	s := subject{Data: []string{"/srv/declared"}, Left: []string{"/srv/own"}}
	s.use.Agent = cluster.ContainerAgent
	s.use.Params = []cluster.NVPair{
		{Name: "volumes", Value: "/srv/db/:/db:z /srv/db/wal:/wal /srv/www:/www:ro named:/n read:/r:ro cache:/c /srv/declared/a:/a /srv/own:/o /var/log/db:/log /run/db:/s"},
		{Name: "options", Value: "--mount type=bind,src=/srv/uploads,dst=/u --env-file /srv/env"},
	}
	if got := s.containerData([]string{"ha-db-1"}); !slices.Equal(got, []string{"/srv/db", "/srv/uploads", PodmanVolumes + "/ha-db-1", PodmanVolumes + "/named"}) {
		t.Errorf("got %v", got)
	}
}

func TestAContainerStartsOnlyWithItsFiles(t *testing.T) {
	const here, there = localIdentity + "here", localIdentity + "there"
	for _, c := range []struct {
		path, recorded string
		obstacle       string // to a start
		records        string // on the holder; "": it reports the path as unshared
	}{
		{"/x/db", "", "", here},
		{"/x/db", here, "", here},
		{"/x/db", there, "not the local disk of there", here},
		{"/x/db", "filer:/a/db", "not on shared storage", ""},
		{"/x/nfs/db", "filer:/a/db", "", "filer:/a/db"},
		{"/x/unmounted/db", "", "not on shared storage", ""},
	} {
		inspect := func(as func(*inspection)) findings {
			in := &inspection{table: mountTable{{Mountpoint: "/x", FSType: "ext4"}, {Mountpoint: "/x/nfs", FSType: "nfs4", Source: "filer:/a", Root: "/"}}}
			in.Node, in.Identify, in.Mounts = "here", true, []Mount{{Directory: "/x/unmounted"}}
			in.Volumes, in.Record.FileSystems = []string{c.path}, map[string]string{c.path: c.recorded}
			as(in)
			return in.found
		}
		if got := inspect((*inspection).atStart).Obstacle; !strings.Contains(got, c.obstacle) || c.obstacle == "" && got != "" {
			t.Errorf("%+v: the start finds %q", c, got)
		}
		got := inspect((*inspection).asHolder)
		isLocal, isUnshared := got.LocalData != nil, got.Unshared != nil
		if got.Record.FileSystems[c.path] != c.records || isLocal != (c.records == here) || isUnshared != (c.records == "") {
			t.Errorf("%+v: the holder finds %+v", c, got)
		}
	}
}

func TestTheNodeThatHasCopiedAProjectIsFitForIt(t *testing.T) {
	data := t.TempDir()
	for node, isFit := range map[string]bool{"here": true, "there": false} {
		for _, inspect := range []func(*inspection){(*inspection).atStart, (*inspection).asSpare} {
			in := &inspection{table: mountTable{{Mountpoint: data, FSType: "nfs4", Source: "filer:/a", Root: "/"}}}
			in.Node, in.IsProject, in.Data = node, true, []string{data}
			in.Record.FileSystems = map[string]string{data: localIdentity + "here"}
			if inspect(in); (in.found.Obstacle == "") != isFit {
				t.Errorf("%s: %+v", node, in.found)
			}
		}
	}
}
