package acceptance

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// webServers configure a redirect on port 80, and the HTTPS sites a.test and b.test.
var webServers = map[string]string{
	"nginx": `{ echo 'server { listen 80; return 301 https://$host/; }'; for n in a b; do
echo "server { listen 443 ssl; server_name $n.test; ssl_certificate /etc/site.pem; ssl_certificate_key /etc/site.pem; return 200; }"
done; } >/etc/nginx/sites-enabled/default`,
	"apache2": `a2enmod -q ssl; for n in a b; do echo "<VirtualHost *:80>
ServerName $n.test
Redirect / https://$n.test/
</VirtualHost>
<VirtualHost *:443>
ServerName $n.test
SSLEngine on
SSLCertificateFile /etc/site.pem
DocumentRoot /var/www/html
</VirtualHost>"; done >/etc/apache2/sites-enabled/000-default.conf`,
	"haproxy": `echo 'frontend site
mode http
bind :80
bind :443 ssl crt /etc/site.pem
http-request redirect scheme https unless { ssl_fc }
http-request return status 200 if { hdr(host) -i a.test } || { hdr(host) -i b.test }' >/etc/haproxy/haproxy.cfg`,
}

func TestProtectHTTPS(t *testing.T) {
	tier.Release(t)
	Need(t, "nginx-light", "apache2", "haproxy", "openssl", "nftables", "curl")
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})
	run := func(host, commands string, want ...string) string {
		t.Helper()
		out, err := shell(t.Context(), l, host, withToken(t, l, commands))
		if err != nil {
			t.Fatal(err)
		}
		for _, w := range want {
			if !strings.Contains(out, w) {
				t.Fatalf("%s does not print %q:\n%s", commands, w, out)
			}
		}
		return out
	}
	both := func(commands string, want ...string) string {
		t.Helper()
		return run("host1", commands, want...) + run("host2", commands, want...)
	}
	holds := func(host string) bool { return strings.Contains(run(host, "ip address"), "10.77.1.100") }
	const issue = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout /etc/site.pem -out /etc/site.pem -subj /CN=site -addext subjectAltName=DNS:a.test"
	const protect = "ha protect --address 10.77.1.100 --takeover vrrp --yes 2>&1 "
	run("host1", "ha init --name web --link 10.77.1.1")
	run("host2", "ha join 10.77.1.1 --token TOKEN")

	for unit, configure := range webServers {
		both("mkdir -p /var/log/nginx /var/log/apache2 /var/lib/haproxy; " + issue + ",DNS:b.test; " + configure + "; systemctl start " + unit)
		process := "systemctl show --property MainPID --property DropInPaths " + unit
		before := both(process)
		if out := run("host1", protect+unit, "validate", "https://a.test/ returns 200", "https://b.test/ returns 200", "a redirect", "is protected",
			`no files block covers "/etc/site.pem";`); strings.Count(out, "warning") > 1 {
			t.Errorf("a success has other warnings:\n%s", out)
		}
		holder, spare := "host1", "host2"
		if holds(spare) {
			holder, spare = spare, holder
		}
		run("host1", "ha ready", "the application behind https://a.test and https://b.test (front page only)")
		run("host1", protect+unit+" --check https://a.test/ --check https://b.test/")
		if out := run("host1", "ha ready"); strings.Contains(out, "Not verified") {
			t.Errorf("an ordinary configuration of %s has gaps:\n%s", unit, out)
		}
		run(spare, issue+",DNS:b.test -days 13; systemctl reload "+unit)
		labtest.Eventually(t, patience, "the new certificate's end is announced", func() bool {
			return strings.Contains(run("host1", "ha status"), "the certificate of b.test on "+spare+" expires on")
		})
		run(holder, issue+"; systemctl reload "+unit)
		labtest.Eventually(t, patience, "the address moves to the "+unit+" whose new certificate has both names", func() bool { return holds(spare) && !holds(holder) })

		// An unprotect that is interrupted after its first step.
		run("host1", `curl -sS --unix-socket /run/ha/ha.sock --json '{"unit": {"name": "`+unit+`", "release": true}}' http://localhost/v1/hosts/host1`)
		run("host1", "ls /run/ha/released; systemctl is-enabled "+unit+" || true", unit, "disabled")

		run("host1", "ha unprotect --yes "+unit, "10.77.1.100 goes away")
		if after := both(process); after != before || holds(spare) {
			t.Errorf("%s was not handed back as it was, or the address remains: %s, then %s", unit, before, after)
		}
		both("systemctl is-enabled "+unit+" && systemctl disable --now "+unit, "enabled")
	}

	both(issue + "; systemctl start nginx; nft 'add table inet f; add chain inet f i { type filter hook input priority 0; }'")
	// The nodes can remember that a port has answered at an address, so each case has a new one.
	for _, c := range []struct {
		address, dropped string
		want             []string
	}{
		{"10.77.1.101", "meta l4proto 112", []string{"hold the virtual IP at once", "exit 3"}},
		{"10.77.1.102", "ip daddr 10.77.1.102", []string{"of 10.77.1.102 do not answer", "exit 3"}},
		{"10.77.1.103", "iif != lo tcp dport { 80, 443 }", []string{"the ports of nginx-ip (ports 80, 443", "is protected"}},
	} {
		both("nft 'flush chain inet f i; add rule inet f i " + c.dropped + " drop'")
		run("host1", "ha protect nginx --address "+c.address+" --takeover vrrp --yes 2>&1 || echo exit $?", c.want...)
		run("host1", "ha unprotect --yes nginx")
	}
}

func TestAHangingPageStopsNoExclusiveServer(t *testing.T) {
	tier.Release(t)
	Need(t, "nginx-light", "nftables", "curl")
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})
	run := func(host, commands string) string {
		t.Helper()
		out, err := shell(t.Context(), l, host, withToken(t, l, commands))
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	const site = `server { listen 127.0.0.1:9000; return 200; } server { listen 80; location / { proxy_pass http://127.0.0.1:9000; } location /static { return 200 static; } }`
	for _, host := range l.Nodes() {
		run(host, "mkdir -p /var/log/nginx; echo '"+site+"' >/etc/nginx/sites-enabled/default")
	}
	run("host1", "systemctl start nginx; ha init --name web --link 10.77.1.1")
	run("host2", "ha join 10.77.1.1 --token TOKEN")
	run("host1", "ha protect nginx --address 10.77.1.100 --stateless=false --takeover fence --yes")
	for _, host := range l.Nodes() {
		run(host, "nft 'add table inet f; add chain inet f i { type filter hook input priority 0; }; add rule inet f i tcp dport 9000 drop'")
	}
	labtest.Eventually(t, patience, "the page is reported", func() bool { return strings.Contains(run("host1", "ha status"), "timed out") })

	run("host1", "systemctl kill --signal STOP nginx")
	labtest.Eventually(t, patience, "the frozen server is replaced, and gets its address", func() bool {
		return strings.Contains(run("client", "curl --noproxy '*' -s -m 1 http://10.77.1.100/static || true"), "static")
	})
}
