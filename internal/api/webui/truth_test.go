package webui_test

import (
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/acceptance"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

const frontAndDatabase = `
resource "front" {
  agent  = "ha:process"
  params = { command = "sleep infinity" }
}
clone "front-clone" {
  resource = "front"
  meta     = { stateless = true }
}
resource "front-ip" {
  agent  = "ha:ip"
  params = { address = "10.77.1.110/24", serves = "front-clone", takeover = "vrrp" }
}
postgres "db" {
  address         = "10.77.1.100/24"
  port            = 5433
  promote_after   = "sealing"
  synchronous_min = 1
}
`

// neverShows fails the test if the page has a text at any moment of some steps.
func (b *browser) neverShows(pattern string, steps func()) {
	b.t.Helper()
	b.eval(`(pattern) => {
		window.shown = '';
		window.watcher = new MutationObserver(() => {
			if (RegExp(pattern).test(document.body.innerText)) window.shown ||= document.body.innerText;
		});
		window.watcher.observe(document.body, { subtree: true, childList: true, characterData: true });
	}`, pattern)
	steps()
	if shown := b.eval("() => { window.watcher.disconnect(); return window.shown }"); shown != "" {
		b.t.Errorf("the page has shown %q:\n%s", pattern, shown)
	}
}

// Patient detection prolongs the times in which the page could draw wrong conclusions.
func TestThePageRaisesNoFalseAlarm(t *testing.T) {
	tier.Release(t)
	chromium(t)
	acceptance.Need(t, labtest.PostgresPackage)
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 1, NoFenceDevice: true})
	must(t, l.Form(t.Context(), "patient"))
	await := func(what string, holds func(*client.Status) bool) *client.Status {
		s, err := l.Await(t.Context(), 3*patience, what, holds)
		must(t, err)
		return s
	}
	isUp := func(x client.NamedService) bool { return x.State == client.StateUp }
	allUp := func(s *client.Status) bool {
		return len(s.NamedServices) == 2 && isUp(s.NamedServices[0]) && isUp(s.NamedServices[1])
	}
	v := visit{newBrowser(t, l), l}
	v.signIn("host1")

	v.neverShows("needs? you", func() {
		must(t, l.Apply(t.Context(), l.BaseConfig("patient")+frontAndDatabase))
		await("all services are up", allUp)
		for _, node := range []string{"host2", "host3", "host1", "host2"} {
			if await("all services are up", allUp).Databases[0].Primary != node {
				v.ha("host1", "resource", "move", "db", node)
			}
		}
		v.ha("host1", "resource", "move", "front", "host2")
		await("host2 serves both", func(s *client.Status) bool {
			return allUp(s) && slices.Equal(s.NamedServices[0].On, []string{"host2"}) && slices.Equal(s.NamedServices[1].On, []string{"host2"})
		})
		v.sees("main h1", `^All services are up\.$`)
	})

	v.neverShows("is held by .* at once", func() {
		must(t, l.Crash("host2"))
		v.sees("main h1", "^All services are up. db is at risk, because host2 is lost")
	})
	v.show("time")
	v.sees("summary", `^host2 was lost .*db was down for (9|1\d)\.\d s`)
	v.screenshot("one-crash")

	// The primary is left without a replica.
	must(t, l.Start("host2"))
	primary := await("all services are up", allUp).Databases[0].Primary
	v.signIn(primary)
	replicas := slices.DeleteFunc(l.Nodes(), func(node string) bool { return node == primary })
	for _, node := range replicas {
		must(t, l.Crash(node))
	}
	v.sees("main h1", "^db is down as far as "+primary+" knows")
	for _, node := range replicas {
		must(t, l.Start(node))
	}
	await("all services are up", allUp)
	v.show("time")
	v.sees("summary", `^host. was lost .*db was down for [1-9]\d\.\d s`)
	if text := v.eval("() => document.querySelector('main').innerText"); strings.Contains(text, "no service was down") {
		t.Errorf("the timeline denies the outage:\n%s", text)
	}
	v.screenshot("two-crashes")
}
