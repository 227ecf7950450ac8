package protect

import (
	"fmt"
	"net/netip"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// namedPage returns the survey of a URL of --check.
func namedPage(name, path string) site {
	s := page(name, 200)
	s.Path, s.URL, s.Check.HTTP = path, "https://"+name+path, "https://127.0.0.1"+path
	return s
}

func TestOnlyANamedPageThatPassesItsControlVerifies(t *testing.T) {
	with := func(s site, fallback, cached bool) site {
		s.Fallback, s.Cached = fallback, cached
		return s
	}
	redirected := namedPage("a.test", "/login")
	redirected.Path = ""
	for _, c := range []struct {
		site     site
		verifies bool
		says     string
	}{
		{page("a.test", 200), false, "returns 200 (front page only)"},
		{redirected, false, `proves = "front-page"`},
		{with(page("a.test", 200), true, false), false, "(front page only; a URL that cannot exist"},
		{namedPage("a.test", "/"), true, `proves = "application"`},
		{namedPage("a.test", "/health"), true, "!proves"},
		{with(namedPage("a.test", "/health"), true, false), false, "/health proves nothing about a back end"},
		{with(namedPage("a.test", "/"), true, false), true, "proves nothing about a back end"},
		{with(namedPage("a.test", "/"), false, true), false, "because it comes from a cache"},
	} {
		after, got := propose(t, Request{Address: "10.0.0.9", Format: cluster.Format}, "", webServer(c.site))
		expect(t, got, c.says)
		if check := parse(t, after).FindResource("nginx").Checks[1]; settings.IsFrontPageOnly(check) == c.verifies {
			t.Errorf("%+v gets %+v", c.site, check)
		}
	}
}

func TestAFrontPageStaysAccepted(t *testing.T) {
	r := Request{Address: "10.0.0.9", Format: cluster.Format}
	derived, _ := propose(t, r, "", webServer(page("a.test", 200)))
	accepted, _ := propose(t, r, derived, webServer(namedPage("a.test", "/")))
	repeated, _ := propose(t, r, accepted, webServer(page("a.test", 200)))
	expect(t, derived, "!proves")
	expect(t, repeated, `proves = "application"`)
}

func TestOlderNodesGetNoNewOptionOfACheck(t *testing.T) {
	r := Request{Address: "10.0.0.9", Format: cluster.FormatCheckProofs - 1}
	after, got := propose(t, r, "", webServer(namedPage("a.test", "/")))
	expect(t, after, "a.test", "!proves")
	expect(t, got, "until all nodes are upgraded")

	r.Commands = []string{"dns:a.test"}
	_, got = propose(t, r, "", unit("unbound"))
	expect(t, got, "error:", "upgrade it first")
	r.Format = cluster.Format
	after, _ = propose(t, r, "", unit("unbound"))
	expect(t, after, `dns = "a.test"`)
	if repeated, got := propose(t, r, after, unit("unbound")); repeated != after {
		t.Errorf("a repetition changes it:\n%s", got)
	}
}

func TestQuestions(t *testing.T) {
	single := page("app.test", 200)
	single.Fallback = true
	u := webServer(page("a.test", 200), single, page("crm.test", 401))
	defaults := func(running string, u Unit) (all []string) {
		for _, q := range Questions([]Unit{u}, parse(t, running)) {
			all = append(all, q.Origin+"="+q.Default)
		}
		return all
	}
	expect(t, fmt.Sprint(defaults("", u)), "[https://a.test=https://a.test/ https://app.test= https://crm.test=]")

	answered := webServer(namedPage("a.test", "/"), namedPage("app.test", "/api/health"))
	KeepOtherSites([]Unit{answered}, []Unit{u})
	after, _ := propose(t, Request{Address: "10.0.0.9", Format: cluster.Format}, "", answered)
	if checks := parse(t, after).FindResource("nginx").Checks; len(checks) != 4 {
		t.Errorf("want a liveness check and one for each site:\n%s", after)
	}
	expect(t, fmt.Sprint(defaults(after, u)), "[https://crm.test=]")

	resolver := unit("unbound")
	resolver.Hosts[0].ListensUDP = []netip.AddrPort{netip.MustParseAddrPort("0.0.0.0:53")}
	expect(t, fmt.Sprint(Questions([]Unit{resolver}, parse(t, ""))), "dns:NAME")
}
