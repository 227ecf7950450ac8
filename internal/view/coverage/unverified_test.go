package coverage

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
)

func expectEntries(t *testing.T, entries []report.Unverified, want ...string) {
	t.Helper()
	var got []string
	for _, u := range entries {
		got = append(got, fmt.Sprint(u.Nodes, " ", u.Text, ": ", u.Remedy))
	}
	if !slices.EqualFunc(got, want, strings.Contains) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func sockets(text string) (all []netip.AddrPort) {
	for word := range strings.FieldsSeq(text) {
		all = append(all, netip.MustParseAddrPort(word))
	}
	return all
}

func TestOnlyAPageVerifiesASite(t *testing.T) {
	u := Unit{Name: "nginx"}
	for name, status := range map[string]int{"crm": 401, "shop": 200} {
		c := cluster.Check{HTTP: "/", Host: name}
		u.Checks = append(u.Checks, c)
		u.Facts.Sites = append(u.Facts.Sites, client.Site{Port: 80, Name: name, URL: "http://" + name + "/", Status: status, Check: &c})
	}
	expectEntries(t, u.UnverifiedSites(), "http://crm/ (it returns 401, which verifies only the port): ha protect nginx --check http://crm/PAGE")

	u.Verifying = []cluster.Check{{HTTP: "/healthz", Host: "crm"}}
	expectEntries(t, u.UnverifiedSites())
}

func TestADefaultSiteWithALoginIsNoCatchAll(t *testing.T) {
	named, other := cluster.Check{HTTP: "/", Host: "shop"}, cluster.Check{HTTP: "/"}
	for status, want := range map[int][]string{404: nil, 401: {"it returns 401"}} {
		u := Unit{Name: "nginx", Checks: []cluster.Check{named, other}}
		u.Facts.Sites = []client.Site{{Port: 80, Name: "shop", URL: "http://shop/", Status: 200, Check: &named}, {Port: 80, Status: status, Check: &other}}
		expectEntries(t, u.UnverifiedSites(), want...)
	}
}

func TestTheGapsOfAProxy(t *testing.T) {
	page := cluster.Check{HTTP: "/"}
	u := Unit{Name: "haproxy", Checks: []cluster.Check{page, {TCP: "7000"}}, Addresses: []cluster.VirtualIP{{Address: "2001:db8::9"}}}
	u.Facts.Sites = []client.Site{{Port: 80, Status: 200, Check: &page}, {Port: 7000, Forwards: true}, {Port: 81, Name: "new"}}
	expectEntries(t, u.UnverifiedSites(), "new on port 81 (no check requests it)", "the servers behind port 7000", "the pages over IPv6")

	u = Unit{Name: "haproxy", Checks: []cluster.Check{{TCP: "25"}, {TCP: "5432"}, {Command: "check-mail"}}}
	u.Facts.Sites = []client.Site{{Port: 25, Forwards: true}, {Port: 5432, Forwards: true}}
	expectEntries(t, u.UnverifiedSites(), "behind port 25 and port 5432 (each port needs a check")
	u.Checks = append(u.Checks, cluster.Check{TCP: "192.0.2.1:5432"})
	expectEntries(t, u.UnverifiedSites())
}

func TestANamedSiteClosesTheEntryForFurtherOnes(t *testing.T) {
	u := Unit{Name: "nginx", Verifying: []cluster.Check{{HTTP: "/health", Host: "shop"}}}
	u.Facts.Sites = []client.Site{{Port: 80, Name: "shop"}, {Port: 80, Aliases: "~"}}
	expectEntries(t, u.FurtherSites("a pattern"), "any further sites of nginx")
	u.Verifying = append(u.Verifying, cluster.Check{HTTP: "/", Host: "customer"})
	expectEntries(t, u.FurtherSites("a pattern"))
}

func TestASurveyMayBeIncomplete(t *testing.T) {
	for want, facts := range map[string]client.UnitFacts{
		"cannot read its configuration": {},
		"by a pattern":                  {Validate: "nginx -t", Sites: []client.Site{{Aliases: "~"}}},
		"a block":                       {Validate: "nginx -t", Unread: "a block"},
	} {
		if got := Incomplete(facts); !strings.Contains(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestUDPIsNotVerified(t *testing.T) {
	u := Unit{Name: "unbound", Facts: client.UnitFacts{ListensUDP: sockets("0.0.0.0:53 [::]:53 127.0.0.1:54 0.0.0.0:40000")}}
	expectEntries(t, u.UnverifiedUDP(), "--check dns:NAME")
	u.Checks = []cluster.Check{NamedCheck("dns:a.test")}
	expectEntries(t, u.UnverifiedUDP())
}

func TestASpareNeedsASocketAtTheVirtualIP(t *testing.T) {
	u := Unit{Name: "dnsmasq", Addresses: []cluster.VirtualIP{{ID: "ip", Address: "10.0.0.9/24"}}}
	u.Facts.Listens = sockets("10.0.0.1:22 10.0.0.1:53 10.0.0.9:53")
	expectEntries(t, u.UnboundPorts("b", sockets("10.0.0.2:53")), "[b] port 53 at 10.0.0.9")
	expectEntries(t, u.UnboundPorts("b", sockets("0.0.0.0:53")))
	expectEntries(t, u.UnboundPorts("b", sockets("10.0.0.9:53")))
}

func TestUploadsAreLeftBehind(t *testing.T) {
	u := Unit{Name: "nginx", Facts: client.UnitFacts{DataSigns: []string{"/var/lib/nginx", "/var/www/blog", "/var/www/pushed"}}}
	pushed := cluster.FileSet{FileScope: cluster.FileScope{Paths: []string{"/var/www/pushed"}}}
	expectEntries(t, u.LeftBehind([]cluster.FileSet{pushed}), `"/var/www/blog", which a failover leaves behind`)
}
