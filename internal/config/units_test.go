package config

import (
	"testing"
)

func TestUnitInTwoResources(t *testing.T) {
	for unit, want := range map[string]int{"web": 1, "web.service": 1, "web.socket": 0} {
		cfg, err := Parse(Source{Name: "c.hcl", Text: []byte(`resource "a" { agent = "systemd:web" }
resource "b" { agent = "systemd:` + unit + `" }`)})
		if err != nil {
			t.Fatal(err)
		}
		if got := CheckUnits(cfg); len(got) != want {
			t.Errorf("%s: %v", unit, got)
		}
	}
}
