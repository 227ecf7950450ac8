package compose

import (
	"strings"
	"testing"

	"linuxha/internal/cluster/builtin"
)

func TestAContainerThatDiffersFromTheFilesIsNamed(t *testing.T) {
	d, err := parseDefinition([]byte(`{
		"services": {"app": {"image": "app:1", "environment": {"MODE": "live"}, "volumes": [
			{"type": "bind", "source": "/root/data", "target": "/data/"},
			{"type": "volume", "source": "rows", "target": "/rows"},
			{"type": "volume", "target": "/cache"}]}},
		"volumes": {"rows": {"name": "shop_rows"}}}`), false)
	if err != nil {
		t.Fatal(err)
	}
	for want, edit := range map[string]func(*member){
		"":                             func(*member) {},
		"has the image app:2":          func(m *member) { m.Config.Image = "app:2" },
		"another value of MODE":        func(m *member) { m.Config.Env = []string{"MODE=test"} },
		`"/home/ann/data" on "/data"`:  func(m *member) { m.Mounts[0].Source = "/home/ann/data" },
		`"old_rows" on "/rows"`:        func(m *member) { m.Mounts[1].Name = "old_rows" },
		"the project's files do not; ": func(m *member) { m.Mounts[3].RW = true },
	} {
		m := member{service: "app"}
		m.ID, m.Config.Image, m.Config.Env = "1", "app:1", []string{"PATH=/bin", "MODE=live"}
		m.Mounts = []mount{
			{Type: "bind", Source: "/root/data", Destination: "/data", RW: true},
			{Type: "volume", Name: "shop_rows", Source: "/var/lib/docker/volumes/shop_rows/_data", Destination: "/rows", RW: true},
			{Type: "volume", Name: strings.Repeat("a", 64), Destination: "/cache", RW: true},
			{Type: "bind", Source: "/srv/shop/key", Destination: "/run/secrets/key"},
		}
		edit(&m)
		err := checkDrift(builtin.ComposeSpec{Project: "shop"}, d, []member{m})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	scaled := member{service: "app"}
	scaled.ID = "1"
	err = checkDrift(builtin.ComposeSpec{Project: "shop"}, d, []member{scaled, scaled})
	if err == nil || !strings.Contains(err.Error(), "has 2 containers") {
		t.Errorf("after --scale, got %v", err)
	}
}

func TestOnlyAJobMayFinish(t *testing.T) {
	d, err := parseDefinition([]byte(`{"services": {
		"db": {}, "cache": {"healthcheck": {"test": ["CMD", "true"]}}, "job": {"healthcheck": {"disable": true}},
		"app": {"restart": "always", "depends_on": {"db": {"condition": "service_healthy"}, "job": {"condition": "service_started"}}}}}`), false)
	if err != nil {
		t.Fatal(err)
	}
	for name, r := range d.rules() {
		if r.MayFinish != (name == "job") || r.RunsOnce { // The application may need its job as a server.
			t.Errorf("%s: %+v", name, r)
		}
	}
}
