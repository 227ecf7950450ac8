package webui_test

import (
	"regexp"
	"testing"

	"github.com/chromedp/chromedp"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// The first three sites return 503 while /run/NAME.down exists.
const fourSites = `rm -f /etc/nginx/sites-enabled/*
for site in shop blog static; do
	echo "server { listen 80; server_name $site.test; if (-f /run/$site.down) { return 503; } return 200 ok; }" >>/etc/nginx/sites-enabled/all
done
echo 'server { listen 80; server_name crm.test; auth_basic staff; auth_basic_user_file users; }' >>/etc/nginx/sites-enabled/all
systemctl enable --quiet --now nginx`

// With -artifacts, the test keeps a screenshot of each state.
func TestTheScreensNameTheSiteThatFails(t *testing.T) {
	tier.Release(t)
	chromium(t)
	labtest.NeedPrograms(t, "nginx")
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})
	v := visit{newBrowser(t, l), l}
	onBoth := func(script string) {
		for _, node := range l.Nodes() {
			labtest.Shell(t, l, node, script)
		}
	}
	prints := func(command, pattern string) {
		t.Helper()
		out := labtest.Shell(t, l, "host1", command+" || true")
		t.Logf("%s\n%s", command, out)
		if !regexp.MustCompile(pattern).MatchString(out) || regexp.MustCompile("is down|is failed|is unhealthy").MatchString(out) {
			t.Errorf("%s: want %q, and no word of a dead server", command, pattern)
		}
	}
	onBoth(fourSites)
	invitation := v.ha("host1", "init", "--name", "web", "--link", lab.Address(1, 1).String())
	labtest.Shell(t, l, "host2", regexp.MustCompile(`ha join .*`).FindString(invitation))
	v.ha("host1", "protect", "nginx", "--address", "10.77.1.100", "--takeover", "vrrp", "--yes")
	v.ha("host1", "protect", "nginx", "--yes",
		"--check", "http://shop.test/", "--check", "http://blog.test/", "--check", "http://static.test/")
	v.signIn("host1")
	v.sees("tr", `^nginx nginx, nginx-ip up host1, host2 10.77.1.100 on host\d backup on host\d`)
	v.sees("main", "Services 1 of 1 ")
	v.sees("tr", "blog.test passing passing")
	v.screenshot("healthy")
	v.show("now?about=service:nginx")
	v.sees("aside", `Verified: shop.test, blog.test, static.test .*unverified Not verified http://crm.test/ \(it returns 401.*Remedy: ha protect`)
	v.screenshot("not-verified")
	v.show("now")

	onBoth("touch /run/blog.down")
	v.sees(".health", "^nginx serves only some sites, and needs you: blog.test fails on all nodes")
	v.sees("tr", "blog.test .* returned 503 failing failing")
	prints("ha status", `(?s)! blog.test fails on all nodes.*\n  nginx-ip +started +host\d +ha:ip 10.77.1.100`)
	prints("ha check", "CRITICAL - web: blog.test fails on all nodes.*resources_running=2")
	prints("ha ready", "blog.test fails on all nodes")
	prints("ha explain nginx-ip", `shop.test +nginx +host1 host2\n`)
	prints("ha availability nginx-clone", `(?s)nginx +\S+ +100.0000 %.*\n  blog.test .*blog.test failed`)
	prints("ha events", "blog.test fails on host2")

	labtest.Shell(t, l, "host1", "touch /run/static.down")
	v.sees("tr", "static.test .* failing passing")
	v.sees("tr", "host2 holds 10.77.1.100")
	prints("ha status", "static.test fails on host1: .*\n  it works on host2")
	v.screenshot("failing")
	v.show("now?about=service:nginx")
	v.sees("aside", `Available (100|99\.\d+) % blog.test [\d.]+ %`) // the move of its address takes a moment
	v.screenshot("panel")
	v.show("now")
	v.do(chromedp.EmulateViewport(390, 1300))
	v.until("() => document.documentElement.scrollWidth <= 390")
	v.screenshot("phone")
}
