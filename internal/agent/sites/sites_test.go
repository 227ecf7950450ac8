package sites

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"testing"

	"linuxha/internal/agent/systemd"
)

func TestVirtualHosts(t *testing.T) {
	nodes := []string{"web1", "Web2.lan"}
	for want, hosts := range map[string][]VirtualHost{
		"[{* 80 } {* 443 a.test} {::1 8443 a.test} {10.0.0.9 80 www.b.test}]": nginxHosts(`# configuration file /etc/nginx/nginx.conf:
stream { server { listen 53; } }
http { upstream u { server x:1; } include sites/*; }
# configuration file /etc/nginx/sites/a:
server { server_name _; return 200 "} # ;"; } # server { listen 1; }
server { include /etc/nginx/tls; server_name web1.test web2.test ~^x *.a.test "A.test"; location / { return 301 /${uri}#x; } }
server { listen 10.0.0.9; listen unix:/run/s; server_name *.b.test; }
# configuration file /etc/nginx/tls:
listen 443 ssl; listen [::1]:8443 ssl;
`, nodes).Hosts,
		"[{* 80 } {* 443 a.test} {* 443 b.test}]": apacheHosts(`VirtualHost configuration:
*:80                   127.0.1.1 (/etc/apache2/sites-enabled/000-default.conf:1)
*:443                  is a NameVirtualHost
         default server a.test (/etc/apache2/s.conf:5)
         port 443 namevhost a.test (/etc/apache2/s.conf:5)
                 alias www.a.test
         port 443 namevhost b.test (/etc/apache2/s.conf:18)
`, nodes).Hosts,
		"[{* 80 } {* 443 } {* 80 a.test} {* 443 a.test} {127.0.0.1 8404 }]": haproxyHosts(`frontend a
	bind *:80,:::443
	use_backend a if { req.hdr(Host),lower -i a.test } # hdr(host) b.test
	acl c hdr(host) -f names.txt
listen stats
	bind 127.0.0.1:8404
`, nodes).Hosts,
	} {
		var found []string
		for _, h := range hosts {
			found = append(found, fmt.Sprintf("{%v %d %s}", h.Address, h.Port, h.Name))
		}
		if got := strings.ReplaceAll(fmt.Sprint(found), "invalid IP", "*"); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestApacheAliases(t *testing.T) {
	s := Survey{Hosts: apacheHosts("*:80 is a NameVirtualHost\nport 80 namevhost a.test (/s:5)\nalias WWW.a.test\nwild alias *.b.test\n", nil).Hosts}
	if got := s.aliases(80, "a.test"); got != "*.b.test www.a.test a.test" {
		t.Error(got)
	}
}

func TestHAProxyRules(t *testing.T) {
	for rule, want := range map[string]string{
		"acl a hdr(host) -i a.test b.test\nuse_backend x if a":            "/a.test b.test",
		"use_backend x if { hdr(host) a.test } || !{ ssl_fc_sni b.test }": "/a.test",
		"acl a hdr_beg(host) -i shop.\nuse_backend x if a":                "~/",
		"acl a hdr_beg(host) -i shop.\nredirect scheme https if a":        "/",
		"acl a var(txn.host) -m str a.test\nuse_backend x if a":           "~/",
		"acl a path /\nacl a hdr(host) a.test\nuse_backend x unless !a":   "~/a.test",
		"use_backend %[req.hdr(host),map(/h.map)]":                        "~/",
		"http-request set-header X %[req.hdr(host)]":                      "/",
		"use_backend api if { path_beg /api }":                            "~/",
	} {
		s := Survey{Hosts: haproxyHosts("frontend f\n\tbind :80\n\t"+rule+"\n", nil).Hosts}
		if got := s.aliases(80, "") + "/" + s.aliases(80, "a.test"); got != want {
			t.Errorf("%s: %s, want %s", rule, got, want)
		}
	}
}

func TestAReaderReportsWhatItCannotAccountFor(t *testing.T) {
	nginx := func(http string) Reading {
		return nginxHosts("# configuration file /etc/nginx/nginx.conf:\nhttp {\n"+http+"\n}\n", nil)
	}
	const site = "server { listen 80; listen unix:/run/s; }"
	for _, c := range []struct {
		reading Reading
		want    string
	}{
		{nginx(site), ""},
		{nginx(site + "log_by_lua_block { local labels = {ngx.var.server_name} }"), "the end of a block"},
		{nginx(site + "log_by_lua_block { -- }\n }"), "the beginning of a block"},
		{nginx("server { listen 81; }"), "no site for port 80"},
		{apacheHosts("VirtualHost configuration:\n", nil), ""},
		{apacheHosts("*:* is a NameVirtualHost\nport * namevhost a.test (/s:5)\n", nil), `the address "*:*"`},
		{haproxyHosts("frontend f\nbind :80,/run/s\n", nil), ""},
		{haproxyHosts("frontend f\nbind :80-89\n", nil), `the address ":80-89"`},
		{haproxyHosts("frontend f\nbind :81\n", nil), "no site for port 80"},
	} {
		listens := []netip.AddrPort{netip.MustParseAddrPort("0.0.0.0:80"), netip.MustParseAddrPort("127.0.0.1:9")}
		if got := c.reading.Unread(listens); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: %q, want %q", c.reading, got, c.want)
		}
	}
}

func TestSitesAtVirtualIPsAreListed(t *testing.T) {
	first, second := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	s := Survey{
		Web: true, Virtual: first, Further: []netip.Addr{second},
		Listens: []netip.AddrPort{netip.MustParseAddrPort("0.0.0.0:80"), netip.AddrPortFrom(first, 443)},
		Hosts:   []VirtualHost{{Port: 80, Name: "a"}, {Address: second, Port: 80, Name: "b"}, {Address: first, Port: 443, Name: "c"}},
	}
	requested := map[string]bool{}
	for _, target := range s.targets() {
		requested[target.name] = !target.skip
	}
	if got := fmt.Sprint(requested); got != "map[a:true b:false c:false]" {
		t.Error(got)
	}
}

func TestALocalRequestMustSelectTheClientsVirtualHost(t *testing.T) {
	const atVirtual, atLoopback = "another site answers at 192.0.2.1", "another site answers at 127.0.0.1"
	for dump, want := range map[string]string{
		"*:443 a (/a:1)":                                                    "a:",
		"*:443 a (/a:1)\n192.0.2.1:443 b (/b:1)":                            "a:" + atVirtual + " b:" + atLoopback,
		"*:443 a (/a:1)\n192.0.2.1:443 a (/b:1)":                            "a:" + atLoopback,
		"*:443 a (/a:1)\n192.0.2.1:443 b (/b:1)\n127.0.0.1:443 b (/b:1)":    "a:" + atVirtual + " b:",
		"*:443 a (/a:1)\n192.0.2.1:80 b (/b:1)\n127.0.0.1:443 state (/c:1)": "a:",
	} {
		s := Survey{Web: true, Virtual: netip.MustParseAddr("192.0.2.1"), Hosts: apacheHosts(dump, nil).Hosts}
		s.Listens = []netip.AddrPort{netip.MustParseAddrPort("0.0.0.0:443")}
		var got []string
		for _, target := range s.targets() {
			got = append(got, target.name+":"+target.mismatch)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %q, want %s", dump, got, want)
		}
	}
}

func TestPHPSourceIsNoPage(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "<?php echo 1;") }))
	defer server.Close()
	site := target{at: netip.MustParseAddrPort(server.Listener.Addr().String()), schemes: []string{"http"}}.visit(t.Context())
	if site.Mismatch != "it returns PHP source code" {
		t.Errorf("%+v", site)
	}
}

func TestEveryFixedPublicPortIsChecked(t *testing.T) {
	for listens, want := range map[string]string{
		"0.0.0.0:139 0.0.0.0:445 0.0.0.0:41234":   "[139 445]",
		"127.0.0.1:53 192.0.2.7:53 127.0.0.1:953": "[53]",
		"192.0.2.7:25": "[]",
	} {
		s := Survey{Virtual: netip.MustParseAddr("192.0.2.1")}
		for l := range strings.FieldsSeq(listens) {
			s.Listens = append(s.Listens, netip.MustParseAddrPort(l))
		}
		if got := fmt.Sprint(s.ports()); got != want {
			t.Errorf("%s: %s, want %s", listens, got, want)
		}
	}
}

func TestValidate(t *testing.T) {
	for start, want := range map[string]string{
		"/opt/nginx -c /srv/n.conf":           "/opt/nginx -c /srv/n.conf -t -q",
		"httpd -DSSL -k start":                "httpd -D SSL -t",
		"haproxy -Ws -f /a -p /run/pid -f /b": "haproxy -f /a -f /b -c",
	} {
		if got := Recognize(systemd.Command{Words: strings.Fields(start)}).Validate(); got != want {
			t.Errorf("%s: %s, want %s", start, got, want)
		}
	}
}

func TestSurvey(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Host == "away.test":
			http.Redirect(w, r, "https://other.test/x", http.StatusFound)
		case r.URL.Path == "/":
			http.Redirect(w, r, "/login?session=1", http.StatusFound)
		case r.Host == "broken.test":
			w.WriteHeader(http.StatusBadGateway)
		}
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	port := netip.MustParseAddrPort(server.Listener.Addr().String()).Port()
	s := Survey{Listens: []netip.AddrPort{netip.AddrPortFrom(netip.IPv4Unspecified(), port)}, Virtual: netip.MustParseAddr("192.0.2.1"), Web: true,
		Hosts: []VirtualHost{{Port: port}, {Port: port, Name: "away.test"}, {Port: port, Name: "broken.test"}}}
	expect := func(want string) {
		t.Helper()
		var got string
		for _, site := range s.Run(t.Context()) {
			got += fmt.Sprintf("%s %d %s;", strings.Replace(site.URL, fmt.Sprint(":", port), "", 1), site.Status, site.Check.Verify)
		}
		if got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	expect("https://example.com/login 200 name;https://away.test/ 302 dates;https://broken.test/login 502 dates;")
	s.URLs = []*url.URL{{Scheme: "https", Host: fmt.Sprint("example.com:", port), Path: "/healthz"}}
	expect("https://example.com/healthz 200 name;")
}

func TestHAProxyPortsWithoutPages(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }))
	defer server.Close()
	port := netip.MustParseAddrPort(server.Listener.Addr().String()).Port()
	for lines, want := range map[string]string{
		"stats uri /stats":             "0 false",
		"stats enable\nserver a b:1":   "503 false",
		"mode  tcp\ndefault_backend a": "503 true",
	} {
		s := Survey{
			Web: true, Virtual: netip.MustParseAddr("192.0.2.1"), Listens: []netip.AddrPort{netip.AddrPortFrom(netip.IPv4Unspecified(), port)},
			Hosts: haproxyHosts(fmt.Sprintf("defaults\nmode http\nlisten a\nbind :%d\n%s\n", port, lines), nil).Hosts,
		}
		if got := s.Run(t.Context())[0]; fmt.Sprint(got.Status, got.Forwards) != want || got.Check == nil {
			t.Errorf("%q: %+v, want %s", lines, got, want)
		}
	}
}
