package config

import "testing"

func TestCheckMonitors(t *testing.T) {
	const start = `op "start" { timeout = "2min" }` + "\n"
	for operations, want := range map[string]int{"": 0, start: 1, start + `op "monitor" { interval = "5s" }`: 0} {
		cfg := parseText(t, "site.hcl", "resource \"web\" {\n agent = \"systemd:nginx\"\n"+operations+"\n}\n")
		if got := CheckMonitors(cfg); len(got) != want {
			t.Errorf("with %q: %v, want %d remarks", operations, got, want)
		}
	}
}
