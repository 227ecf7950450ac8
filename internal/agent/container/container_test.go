package container

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// The tests with podman and a registry are in internal/testbed/lab.

func TestRunCommand(t *testing.T) {
	for options, want := range map[string]string{
		"":                                 "--env-file=/f.env --network=host --init --user=33 --volume=/a:/b ID serve -d",
		"--net none --init=false -w /x -q": "--env-file=/f.env --user=33 --volume=/a:/b --network=none --init=false --workdir=/x --quiet ID serve -d",
		"--label -d --pid=host":            "--env-file=/f.env --network=host --user=33 --volume=/a:/b --label=-d --pid=host ID serve -d",
	} {
		spec, bad := builtin.ParseContainer(map[string]string{"options": options, "user": "33", "volumes": "/a:/b", "command": "serve -d"})
		if got := strings.Join(runCommand(spec, "ID", "ha-shop", "/f", true), " "); len(bad) > 0 || !strings.HasSuffix(got, want) {
			t.Errorf("%q: got %s %v, want it to end in %s", options, got, bad, want)
		}
	}
}

func TestNamesDiffer(t *testing.T) {
	if got := []string{nameOf("Web_a-1"), nameOf("web:0"), nameOf("web.3a0")}; fmt.Sprint(got) != "[ha-Web_a-1 ha-web.3a0 ha-web.2e3a0]" {
		t.Errorf("got %v", got)
	}
}

func TestOutsideGroup(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pid")
	for pid, want := range map[int]bool{os.Getpid(): true, 1 << 30: false} {
		if err := os.WriteFile(file, []byte(strconv.Itoa(pid)), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, got := outsideGroup(file, "shop"); got != want {
			t.Errorf("process %d: got %t", pid, got)
		}
	}
}

func TestCondense(t *testing.T) {
	const line = `Error: initializing source docker://r:5000/shop@sha256:12: pinging container registry r:5000: Get "http://r:5000/v2/": dial tcp r:5000: connect: connection refused`
	if got := condense(line); got != "dial tcp r:5000: connect: connection refused" {
		t.Errorf("got %q", got)
	}
	if got := condense(strings.Repeat("é", 300) + "no space left"); len(got) > 203 || !strings.HasSuffix(got, "éno space left") {
		t.Errorf("got %q", got)
	}
}

func TestRetag(t *testing.T) {
	wants := func(resource, digest string) want {
		return want{resource: resource, source: source{image: cluster.Image{Registry: "r", Path: "shop", Digest: digest}}}
	}
	images := []storedImage{
		{ID: "old", Digest: "d1", Names: []string{currentImages + "a", previousImages + "gone", "r/mine:1"}},
		{ID: "new", Digest: "d2", Names: []string{"r/shop@d2"}},
	}
	for _, c := range []struct {
		wanted []want
		want   string
	}{
		{[]want{wants("a", "d1"), wants("gone", "not pulled yet")}, "[]"},
		{[]want{wants("a", "d2"), wants("b", "sha256:new")},
			"[[tag old localhost/ha-previous:a] [tag new localhost/ha-current:a localhost/ha-current:b] [untag new r/shop@d2] [untag old localhost/ha-previous:gone]]"},
		{nil, "[[untag old localhost/ha-current:a localhost/ha-previous:gone]]"},
	} {
		if got := fmt.Sprint(retag(images, c.wanted)); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}
