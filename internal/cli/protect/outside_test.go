package protect

import (
	"testing"

	"linuxha/client"
)

func TestAServiceOutsideItsUnit(t *testing.T) {
	const stored = `resource "shop" { agent = "systemd:shop" }`
	const storedWithoutData = "resource \"shop\" {\nagent = \"systemd:shop\"\nmeta = { data = \"none\" }\n}\n"
	docker := client.UnitFacts{Engine: "Docker"}
	foreign := client.UnitFacts{ForeignListeners: []string{`port 80 is served by "httpd"`}}
	for name, c := range map[string]struct {
		facts   client.UnitFacts
		request Request
		running string
		want    []string
	}{
		"an engine":                     {docker, Request{}, "", []string{"error: Docker runs the containers of shop", "restart policy", "volumes"}},
		"with a directory":              {docker, Request{Data: []string{"/srv"}}, "", []string{"error: Docker runs"}},
		"without a process":             {client.UnitFacts{Engine: "Docker", Wrapper: true}, Request{}, "", []string{"error: Docker runs", "!add --check"}},
		"without data":                  {docker, Request{NoData: true}, "", []string{`data = "none"`, "give them no restart policy", `on_fail = "block"`}},
		"on all nodes":                  {docker, Request{Stateless: true, StatelessGiven: true}, "", []string{"!error:", "!Docker"}},
		"in the configuration":          {docker, Request{}, stored, []string{"!error:", "neither sees their volumes"}},
		"configured without data":       {docker, Request{}, storedWithoutData, []string{"!error:", "!Docker"}},
		"another listener":              {foreign, Request{}, "", []string{`is unknown, because port 80 is served by "httpd"`, "!No data was found"}},
		"another listener without data": {foreign, Request{NoData: true}, "", []string{"!error:", "!unknown", "!on_fail"}},
		"no process":                    {client.UnitFacts{Wrapper: true}, Request{Commands: []string{"true"}}, "", []string{"unknown, because it has no process", "!No data was found"}},
	} {
		t.Run(name, func(t *testing.T) {
			u := unit("shop")
			holder := &u.Hosts[0]
			holder.Engine, holder.ForeignListeners, holder.Wrapper = c.facts.Engine, c.facts.ForeignListeners, c.facts.Wrapper
			_, got := propose(t, c.request, c.running, u)
			expect(t, got, c.want...)
		})
	}
}
