package ops

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func TestNote(t *testing.T) {
	parse := func(text string) *cluster.Config {
		cfg, err := config.Parse(config.Source{Name: "x.hcl", Text: []byte(text)})
		if err != nil {
			t.Fatal(err)
		}
		return cfg
	}
	before := parse("resource \"web\" {\n agent = \"systemd:nginx\"\n}\nnode \"a\" { standby = true }\n")
	for _, tt := range []struct{ after, want string }{
		{"resource \"web\" {\n agent = \"systemd:nginx\"\n meta = { target_role = \"Stopped\" }\n}\nnode \"a\" { standby = true }\n", "web is to be stopped"},
		{"resource \"web\" {\n agent = \"systemd:apache2\"\n meta = { target_role = \"Stopped\" }\n}\nnode \"a\" { standby = true }\n", "resource web changed"},
		{"resource \"web\" {\n agent = \"systemd:nginx\"\n}\nnode \"a\" { maintenance = true }\n", "a out of standby, a in maintenance"},
		{"resource \"db\" {\n agent = \"systemd:nginx\"\n}\n", "resource db added, a out of standby, resource web removed"},
	} {
		if got := summarise(before, parse(tt.after)); got != tt.want {
			t.Errorf("%q, want %q", got, tt.want)
		}
	}
}
