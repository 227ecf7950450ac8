package config

import (
	"maps"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

func TestHealthPortsSurvivePrinting(t *testing.T) {
	text := []byte(`
resource "web" {
  agent       = "systemd:nginx"
  health_port = 8001
}
group "site" {
  members     = ["web"]
  health_port = 8002
}
clone "sites" {
  resource    = "site"
  health_port = "8003"
}
postgres "db" { health_port = 8008 }
`)
	for range 2 {
		cfg, err := Parse(Source{Name: "x.hcl", Text: text})
		if err != nil {
			t.Fatal(err)
		}
		text = Format(cfg)
		if !maps.Equal(cfg.HealthPorts(), map[uint16]string{8001: "web", 8002: "site", 8003: "sites", 8008: "db"}) || !strings.Contains(string(text), `postgres "db"`) {
			t.Fatalf("got %v from:\n%s", cfg.HealthPorts(), text)
		}
		if format, _ := (&cluster.Command{Config: &cluster.ConfigChange{Config: *cfg}}).Needs(); format != cluster.FormatHealthPort {
			t.Errorf("it needs format %d", format)
		}
	}
}

func TestBadHealthPorts(t *testing.T) {
	const web = "resource \"web\" {\n agent = \"systemd:nginx\"\n health_port = 80\n"
	for text, want := range map[string]string{
		`postgres "db" { health_port = 0 }`:               `cannot be "0"`,
		`postgres "db" { health_port = 65536 }`:           `cannot be "65536"`,
		`postgres "db" { health_port = "http" }`:          `cannot be "http"`,
		`postgres "db" { health_port = 5432 }`:            "5432 is already used by db",
		`template "t" { health_port = 8008 }`:             "health_port",
		web + "check { http = \"http://127.0.0.1/\" }\n}": "80 is already used by web",
		web + "}\npostgres \"db\" { health_port = 80 }":   "80 is already used by",
	} {
		if _, err := Parse(Source{Name: "x.hcl", Text: []byte(text)}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

func TestHealthPortIsNotTheClustersPort(t *testing.T) {
	for _, c := range []struct {
		port, link string
		problems   int
	}{{"694", "10.0.0.1", 1}, {"694", "10.0.0.1:700", 0}, {"700", "[fd00::1]:700", 1}, {"8008", "fd00::1", 0}} {
		cfg, err := Parse(Source{Name: "x.hcl", Text: []byte(`postgres "db" { health_port = ` + c.port + ` }`)})
		if err != nil {
			t.Fatal(err)
		}
		if got := CheckMembers(cfg, []cluster.Member{{Name: "a", Links: []string{c.link, c.link}}}); len(got) != c.problems {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
