package fitness

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/testbed/statetest"
)

func TestWhoseFilesAreBehind(t *testing.T) {
	const (
		single = `resource "web" { agent = "systemd:web" }; files "f" {; paths = ["/f"]; resource = "web"; };`
		site   = single + `clone "site" {; resource = "web"; meta = { stateless = true }; };` +
			`resource "ip" {; agent = "ha:ip"; params = { address = "10.0.0.9", serves = "site", takeover = "vrrp" }; };`
		lacks = ` #files-f {"lacks":"/f/shop"}`
	)
	update := &cluster.Reboot{RebootPlan: cluster.RebootPlan{Nodes: []string{"b", "c", "a"}, Update: true}, Node: "c"}
	for _, c := range []struct {
		name, config, running, attribute string
		reboot                           *cluster.Reboot
		want                             string
	}{
		{"a spare lacks a file", single, "a", "b" + lacks, nil, "b"},
		{"the active node lacks one", single, "a", "a" + lacks, nil, ""},
		{"a spare instance lacks one", site, "abc", "b" + lacks, nil, "b"},
		{"the holder lacks one", site, "abc", "a" + lacks, nil, ""},
		{"an update hook has deleted it", site, "abc", "b" + lacks, update, ""},
		{"the hook has not run there", site, "abc", "c" + lacks, update, "c"},
		{"a mere difference", site, "abc", `b #private-#files-f {"edited":true}`, nil, ""},
		{"newcomers", site, "abc", `a #files-f {"parties":[1]}`, nil, "bc"},
	} {
		s := statetest.Web(t, c.config, c.running, "a #private-#holds-ip true", c.attribute)
		s.Reboot = c.reboot
		got := ""
		for _, m := range s.Members {
			if In(s).Faults(s.Agreed().ServiceOf("web"), m.Name).Unfit() {
				got += m.Name
			}
		}
		if got != c.want {
			t.Errorf("%s: %q are unfit, want %q", c.name, got, c.want)
		}
	}
}

func TestADeletedFileMovesNoTraffic(t *testing.T) {
	const site = `resource "web" { agent = "systemd:web" }; clone "site" { resource = "web" }; files "f" {; resource = "site"; paths = ["/f"]; }`
	for attribute, want := range map[string]bool{`b #files-f {"lacks":"/f/shop"}`: false, `a #files-f {"parties":[1]}`: true} {
		s := statetest.Web(t, site, "abc", attribute)
		if why := In(s).Diversion(s.Agreed().ServiceOf("web"), "b"); (why != "") != want {
			t.Errorf("%s: %q", attribute, why)
		}
	}
}
