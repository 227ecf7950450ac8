package protect

import (
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func webServer(sites ...site) Unit {
	u := unit("nginx")
	u.Hosts[0].Sites, u.Hosts[0].Validate, u.Hosts[1].Validate = sites, "nginx -t", "nginx -t"
	return u
}

// of06 is what 0.6 wrote for two sites, with two edits: the first timeout, and no validate.
const of06 = `
resource "nginx" {
  agent = "systemd:nginx"
  meta  = { failure_timeout = "15s" }
  check {
    http    = "https://127.0.0.1/"
    status  = "200-299"
    host    = "a.test"
    timeout = "7s"
    fall    = 2
  }
  check {
    http     = "https://127.0.0.1/"
    status   = "200-299"
    host     = "b.test"
    interval = "2s"
    timeout  = "3s"
    fall     = 2
    on_fail  = "withdraw"
  }
}
clone "nginx-clone" {
  resource = "nginx"
  meta     = { stateless = true }
}
resource "nginx-ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9", serves = "nginx-clone", takeover = "vrrp" }
}
`

func TestARepetitionKeepsWhatStillApplies(t *testing.T) {
	a, b := page("a.test", 200), page("b.test", 200)
	named := func(name, aliases string) site {
		s := page(name, 200)
		s.Aliases = aliases
		return s
	}
	for name, sites := range map[string][]site{
		"the same sites": {a, b},
		"a broken site":  {a, page("b.test", 502)},
		"a missing page": {a, page("b.test", 404)},
		"an alias":       {a, named("www.b.test", "www.b.test b.test")},
		"a wildcard":     {a, named("www.test", "*.test")},
		"a pattern":      {named("a.test", "~^b")},
	} {
		for _, r := range []Request{{}, {Address: "10.0.0.9/24", Takeover: VRRP}} {
			after, got := propose(t, r, of06, webServer(sites...))
			if after != string(config.Format(parse(t, of06))) {
				t.Errorf("%s:\n%s", name, got)
			}
		}
	}
}

func TestChecksFollowTheSites(t *testing.T) {
	a, b := page("a.test", 200), page("b.test", 200)
	after, _ := propose(t, Request{}, of06, webServer(a, page("c.test", 200)))
	expect(t, after, `"7s"`, "c.test", "!b.test", "!validate")

	after, _ = propose(t, Request{}, of06, webServer(b))
	expect(t, after, "!a.test", `/ha-alive%00" status = "100-599" host = "b.test"`)

	edited := strings.Replace(of06, `interval = "2s"`, `contains = "Blog"`, 1)
	_, got := propose(t, Request{}, edited, webServer(a))
	expect(t, got, "Blog", "a check requests b.test, which is not among the sites")

	a.Check.HTTP += "login"
	after, _ = propose(t, Request{}, of06, webServer(a, b))
	expect(t, after, `/login" status = "200-299" host = "a.test" timeout = "7s"`)

	a.Path = "/login"
	if chosen, got := propose(t, Request{Checks: []string{"https://a.test/login"}}, of06, webServer(a)); chosen != after {
		t.Errorf("--check does not replace just the front page:\n%s", got)
	}

	a.Name, a.Check.Host, a.Aliases = "www.a.test", "www.a.test", "a.test www.a.test"
	after, _ = propose(t, Request{Checks: []string{"https://www.a.test/login"}}, of06, webServer(a))
	expect(t, after, `host = "www.a.test" timeout = "7s"`, `!"a.test"`)
}

func TestANewSiteDoesNotRaiseTheRateOfRequests(t *testing.T) {
	running, _ := propose(t, Request{Address: "10.0.0.9"}, "", webServer(page("a.test", 200)))
	expect(t, running, `interval = "1s"`)
	after, _ := propose(t, Request{}, running, webServer(page("a.test", 200), page("b.test", 200)))
	expect(t, after, `"a.test" interval = "2200ms"`, `"b.test" interval = "2200ms"`)
}

func TestTheLivenessCheckLeavesWithItsSite(t *testing.T) {
	running, _ := propose(t, Request{Address: "10.0.0.9"}, "", webServer(page("a.test", 200), page("b.test", 200)))
	after, _ := propose(t, Request{}, running, webServer(page("b.test", 200)))
	expect(t, after, `status = "100-599" host = "b.test"`, "!a.test")
}

func TestACheckFollowsItsFrontPage(t *testing.T) {
	running, _ := propose(t, Request{}, of06, webServer(page("a.test", 200), page("c.test", 404)))
	expect(t, running, "200-399, 404")
	server := webServer(page("a.test", 401), page("c.test", 200))
	after, _ := propose(t, Request{}, running, server)
	expect(t, after, `"200-399, 401" host = "a.test"`, `"200-299" host = "c.test"`)

	after, _ = propose(t, Request{}, strings.Replace(running, "404", "503", 1), webServer(page("a.test", 200)))
	expect(t, after, `"200-399, 503" host = "c.test"`)
}

func TestSitesInAMapKeepTheirChecks(t *testing.T) {
	others := page("", 503)
	others.Aliases = "~"
	_, got := propose(t, Request{}, of06, webServer(others, page("a.test", 200)))
	expect(t, got, `host = "b.test"`)
}

func TestACheckThatGetsAnotherSiteCoversNothing(t *testing.T) {
	hidden := site{Port: 443, Name: "b.test", Mismatch: "another site answers at 10.0.0.9"}
	source := page("b.test", 200)
	source.Mismatch = "it returns PHP source code"
	for _, b := range []site{hidden, source} {
		after, got := propose(t, Request{}, of06, webServer(page("a.test", 200), b))
		expect(t, got, "not checked: "+title(b)+" ("+b.Mismatch+")", "!at most 10")
		if after != string(config.Format(parse(t, of06))) {
			t.Errorf("the checks have changed:\n%s", got)
		}
	}
}

func TestASiteMovesToHTTPS(t *testing.T) {
	for _, stateless := range []bool{true, false} {
		plain := site{Port: 80, URL: "http://127.0.0.1/", Status: 200, Check: &cluster.Check{HTTP: "/"}}
		running, _ := propose(t, Request{Address: "10.0.0.9", Stateless: stateless, StatelessGiven: true}, "", webServer(plain))
		plain.Status = 301
		server := webServer(plain, page("a.test", 200))
		after, _ := propose(t, Request{}, running, server)
		expect(t, after, "a.test", `!http = "/"`)
		if !parse(t, after).FindResource("nginx").Checks[0].Restarts() {
			t.Errorf("the main check is lost:\n%s", after)
		}
		if again, got := propose(t, Request{}, after, server); again != after || strings.HasPrefix(got, "error") {
			t.Errorf("a further repetition changes it:\n%s", got)
		}
	}
}

func TestAFurtherAddress(t *testing.T) {
	r, server := Request{Address: "2001:db8::9"}, webServer(page("a.test", 200), page("b.test", 200))
	after, got := propose(t, r, of06, server)
	if strings.Count(after, "vrrp_group") != 2 {
		t.Error(got)
	}
	_, got = propose(t, r, after, server)
	expect(t, got, "nginx-ip2", "!nginx-ip3")

	_, got = propose(t, r, strings.Replace(of06, `, takeover = "vrrp"`, `, claim = "/claim"`, 1), server)
	expect(t, got, `colocation "nginx-ip2-with-nginx-ip"`, "the claim command redirects it", "!vrrp")

	running, _ := propose(t, Request{Address: "10.0.0.9"}, "", unit("app"))
	_, got = propose(t, r, running, unit("app"))
	expect(t, got, `["app", "app-ip", "app-ip2"]`)

	for _, r := range []Request{{Takeover: Fence}, {StatelessGiven: true}, {Address: "10.0.0.9", Claim: "/claim"}} {
		_, got = propose(t, r, of06, server)
		expect(t, got, "error: nginx-")
	}
}

func TestAnImportedAddressGetsItsServer(t *testing.T) {
	const imported = `resource "VI_1" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9/24", takeover = "vrrp", vrrp_id = 51 }
}`
	r, nginx := Request{Address: "10.0.0.9"}, webServer(page("a.test", 200))
	after, got := propose(t, r, imported, nginx)
	expect(t, got, `serves = "nginx-clone"`, "vrrp_id = 51", `clone "nginx-clone"`, "!nginx-ip")

	_, got = propose(t, r, after, nginx) // the first command was interrupted
	expect(t, got, `gets serves = "nginx-clone"`, "!nginx-ip")
}

func TestAnUnknownWebServerGetsNoValidate(t *testing.T) {
	u := unit("lighttpd")
	u.Hosts[0].Sites = []site{page("", 200)}
	_, got := propose(t, Request{Address: "10.0.0.9", Stateless: true, StatelessGiven: true}, "", u)
	expect(t, got, "add a validate command")
}

func TestABrokenSidePortGetsNoCheck(t *testing.T) {
	feed := site{Port: 7000, Forwards: true, Check: &cluster.Check{TCP: "7000"}}
	broken := site{Port: 8404, Status: 503, Check: &cluster.Check{HTTP: "http://127.0.0.1:8404/"}}
	_, got := propose(t, Request{Address: "2001:db8::9"}, of06, webServer(page("a.test", 200), feed, broken))
	expect(t, got, "503, so no check is added")
}
