package container

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"linuxha/internal/agent/images"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// The tests with podman and a registry are in internal/testbed/lab.

func TestRunCommand(t *testing.T) {
	for options, want := range map[string]string{
		"":                                 "--env-file=/f.env --network=host --user=33 --image-volume=ignore --volume=/a:/b ID serve -d",
		"--net none --init=false -w /x -q": "--env-file=/f.env --user=33 --image-volume=ignore --volume=/a:/b --network=none --init=false --workdir=/x --quiet ID serve -d",
		"--label -d --pid=host":            "--env-file=/f.env --network=host --user=33 --image-volume=ignore --volume=/a:/b --label=-d --pid=host ID serve -d",
	} {
		spec, bad := builtin.ParseContainer(map[string]string{"options": options, "user": "33", "volumes": "/a:/b", "command": "serve -d"})
		if got := strings.Join(runCommand(spec, imageConfig{}, "ID", "ha-shop", "/f"), " "); len(bad) > 0 || !strings.HasSuffix(got, want) {
			t.Errorf("%q: got %s %v, want it to end in %s", options, got, bad, want)
		}
	}
}

func TestWhichImageVolumesGetANamedVolume(t *testing.T) {
	image := imageConfig{Volumes: map[string]struct{}{"/db/data/": {}}}
	for _, c := range []struct {
		volumes, options string
		named            bool
	}{
		{"", "", true},
		{"/a:/db/", "", false},
		{"/a:/db/data:ro", "", false},
		{"/a:/db:z,ro", "", true},
		{"/a:/d /b:/db/data/x", "", true},
		{"", "--tmpfs /db/data:size=1m", false},
		{"", "--tmpfs /db", true},
		{"", "--mount type=bind,src=/a,dst=/db", false},
		{"", "--mount type=bind,source=/a,target=/db,ro", true},
		{"", "--image-volume=tmpfs", false},
	} {
		spec, bad := builtin.ParseContainer(map[string]string{"volumes": c.volumes, "options": c.options})
		if got := fmt.Sprint(volumeOptions(spec, image, "ha-x")); len(bad) > 0 || strings.Contains(got, "--volume=ha-x-") != c.named {
			t.Errorf("%+v: got %s %v", c, got, bad)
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

// agentWithVersion1 has a podman that lists r.example/shop:1, and any image that it was told to pull.
func agentWithVersion1(t *testing.T) *Agent {
	program := filepath.Join(t.TempDir(), "podman")
	const script = `#!/bin/sh
case $1 in
pull) echo ', {"ID": "pulled", "Names": ["'$3'"]}' >>$0.pulled ;;
images) echo '[{"ID": "one", "Names": ["r.example/shop:1"]}' "$(cat $0.pulled)]" ;;
esac`
	if err := os.WriteFile(program, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	a := newAgent(podman{program: program}, slog.New(slog.DiscardHandler))
	t.Cleanup(a.Close)
	return a
}

func TestUnreadableFileOnlyPreventsThePull(t *testing.T) {
	s, c := agentWithVersion1(t).images, Wanted{Unreadable: os.ErrNotExist, InUse: "r.example/shop:1", Pull: true}
	c.Params = []cluster.NVPair{{Name: "image", Value: "r.example/shop:2"}}
	keep := func() []cluster.ImageReport { return s.Keep(t.Context(), wantsOf([]Wanted{c})) }
	if got := keep(); len(got) != 2 || got[0].Problem != os.ErrNotExist.Error() || !got[1].Present {
		t.Fatalf("got %+v", got)
	}
	c.Unreadable = nil
	keep()
	if <-s.PullEnded(); !keep()[0].Present {
		t.Error("the image is missing after its pull")
	}
}

func TestStartPullsARemovedImage(t *testing.T) {
	from := images.Source{Image: cluster.Image{Registry: "r.example", Path: "shop", Tag: "2"}}
	if id, err := agentWithVersion1(t).images.Obtain(t.Context(), from); id != "pulled" {
		t.Errorf("got %q, %v", id, err)
	}
}

func TestEachMissingPathOfTheHostIsReported(t *testing.T) {
	dir := t.TempDir()
	if err := os.Symlink("/elsewhere", dir+"/link"); err != nil {
		t.Fatal(err)
	}
	for options, want := range map[string]string{
		"--env-file ~/env":                              "~/env",
		"--label-file=~/labels --env-file ~":            "~/labels",
		"--mount type=bind,src=~/conf,dst=/conf,ro":     "~/conf",
		"--device ~/tty:/dev/tty9:rw":                   "~/tty",
		"--security-opt seccomp=~/calls.json":           "~/calls.json",
		"--network ns:~/net":                            "~/net",
		"--cidfile ~/ids/shop --conmon-pidfile ~/pid":   "~/ids",
		"--decryption-key ~/key:passphrase":             "~/key",
		"--workdir ~/app -e A=~/a --tmpfs ~/t":          "",
		"--security-opt seccomp=unconfined --pid=host":  "",
		"--mount type=volume,src=rows,dst=~/rows":       "",
		"--security-opt mask=~/hidden --device gpu=all": "",
	} {
		spec, bad := builtin.ParseContainer(map[string]string{"options": strings.ReplaceAll(options, "~", dir)})
		var got []string
		for _, p := range missingHostPaths(spec) {
			got = append(got, strings.Replace(p.Path, dir, "~", 1))
		}
		if len(bad) > 0 || strings.Join(got, " ") != want {
			t.Errorf("%s: %q %v, want %q", options, got, bad, want)
		}
	}
	linked := missingHostPaths(builtin.ContainerSpec{Volumes: []string{dir + "/link/rows:/data"}})
	if len(linked) != 1 || linked[0].Parameter != "volumes" || linked[0].Path != "" {
		t.Errorf("any mount may supply a path behind a link: %+v", linked)
	}
}
