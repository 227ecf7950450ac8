package config

import (
	"fmt"
	"testing"

	"linuxha/internal/cluster"
)

func TestTwoResourcesForOneMount(t *testing.T) {
	mount := func(name, agent, device, directory string) string {
		return fmt.Sprintf("resource %q {\n agent = %q\n params = { device = %q, directory = %q, fstype = \"ext4\" }\n}\n", name, agent, device, directory)
	}
	ban := func(name, node string) string {
		return fmt.Sprintf("location \"not-%s\" {\n resource = %[1]q\n node = %q\n score = \"-infinity\"\n}\n", name, node)
	}
	const filesystem = "ocf:heartbeat:Filesystem"
	first := mount("fs", filesystem, "/dev/sdb", "/srv")
	second := mount("disk", "ha:mount", "/dev/sdb", "/srv/")
	for name, c := range map[string]struct {
		text     string
		conflict bool
	}{
		"the same mount":        {first + second, true},
		"another disk":          {first + mount("disk", "ha:mount", "/dev/sdc", "/srv"), false},
		"on different nodes":    {first + second + ban("fs", "a") + ban("disk", "b"), false},
		"a network file system": {mount("a", filesystem, "filer:/a", "/srv") + mount("b", filesystem, "filer:/a", "/srv"), false},
	} {
		cfg := withChecks(t, c.text)
		running := &cluster.State{Members: []cluster.Member{{Name: "a"}, {Name: "b"}}}
		running.Config = *withChecks(t, first+mount("disk", "ha:mount", "/dev/sdd", "/opt"))
		if got := CheckMounts(cfg, running); (len(got) == 1 && !got[0].Remark) != c.conflict {
			t.Errorf("%s: got %+v", name, got)
		}
		running.Config = *cfg
		if got := CheckMounts(cfg, running); (len(got) == 1 && got[0].Remark) != c.conflict {
			t.Errorf("%s, once it is stored: got %+v", name, got)
		}
	}
}
