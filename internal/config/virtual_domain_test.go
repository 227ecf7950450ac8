package config

import (
	"strings"
	"testing"
)

func TestVirtualDomainFaultsAreRemarkedOnce(t *testing.T) {
	const other = `resource "other" { agent = "ocf:heartbeat:Dummy" }` + "\n"
	guest := func(name string) string {
		return `resource "` + name + `" { agent = "ocf:heartbeat:VirtualDomain" }` + "\n"
	}
	for text, want := range map[string][]string{
		other:                           nil,
		other + guest("a"):              {"run twice on one disk", "get that node fenced", "paused guest"},
		other + guest("a") + guest("b"): {"(2 resources)", "(2 resources)", "(2 resources)"},
	} {
		cfg, err := Parse(Source{Name: "test.hcl", Text: []byte(text)})
		if err != nil {
			t.Fatal(err)
		}
		got := CheckVirtualDomains(cfg)
		if len(got) != len(want) {
			t.Fatalf("%s: %+v", text, got)
		}
		for i, p := range got {
			if !p.Remark || p.At != "resource a" || !strings.Contains(p.Text, want[i]) || !strings.Contains(p.Hint, "ha:vm") {
				t.Errorf("%+v, want a remark with %q", p, want[i])
			}
		}
	}
}
