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

func TestCheckLiveMigration(t *testing.T) {
	const resources = `resource "ip" { agent = "ocf:heartbeat:IPaddr2" }
resource "mail" {
  agent  = "ha:vm"
  params = { definition = file("/mail.xml") }
}
`
	for text, want := range map[string]int{
		`group "g" { members = ["ip", "mail"] }`:                                                    1,
		`group "g" { members = ["mail", "ip"] }`:                                                    0,
		"clone \"ips\" { resource = \"ip\" }\norder \"o\" {\n first = \"ips\"\n then = \"mail\"\n}": 0,
	} {
		cfg, err := Parse(Source{Name: "t.hcl", Text: []byte(resources + text)})
		if err != nil {
			t.Fatal(err)
		}
		if got := CheckLiveMigration(cfg); len(got) != want {
			t.Errorf("%s: %v", text, got)
		}
	}
}
