package acceptance

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// threeSites are a static site, a single-page application with an API, and a site behind a cache.
const threeSites = `mkdir -p /var/log/nginx /srv/site /srv/api/api
echo page >/srv/site/index.html; echo ok >/srv/api/api/health
systemd-run --unit api python3 -m http.server -b 127.0.0.1 -d /srv/api 9000
until curl -sf 127.0.0.1:9000/api/health; do sleep 0.2; done
echo 'proxy_cache_path /var/lib/nginx/cache keys_zone=pages:1m;
server { listen 80; server_name static.test; root /srv/site; }
server {
  listen 80; server_name app.test; root /srv/site;
  location / { try_files $uri /index.html; }
  location /api/ { proxy_pass http://127.0.0.1:9000; }
}
server {
  listen 80; server_name cached.test; add_header X-Cache-Status $upstream_cache_status;
  location / { proxy_pass http://127.0.0.1:9000; proxy_cache pages; proxy_cache_valid 200 1h; }
}' >/etc/nginx/sites-enabled/default
systemctl start nginx`

func TestProtectAsksForTheCheck(t *testing.T) {
	tier.Release(t)
	Need(t, "nginx-light", "curl")
	p := vrrpPair{filesLab{labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1}), t}}
	for _, host := range p.Nodes() {
		p.run(host, threeSites)
	}
	p.form()
	const protect = "ha protect nginx --address 10.77.1.100 --takeover vrrp --no-data"

	t.Log("a script is not asked, and verifies nothing")
	p.run("host1", protect+" --yes", "http://static.test/ returns 200 (front page only)",
		"a URL that cannot exist gets the same answer", "it comes from a cache", "is protected")
	p.run("host1", "ha ready && ! ha ready | grep ' verified: '", "front page only: static.test, app.test")
	p.run("host1", protect+" --yes --check http://app.test/health",
		"http://app.test/health proves nothing about a back end",
		"the application behind http://static.test, http://app.test and http://cached.test (front page only)")
	p.run("host1", "ha unprotect nginx --yes")

	t.Log("a person accepts one front page, corrects a typing error, and skips the last site")
	p.run("host1", `printf '\nhtp://x\n/api/health\n\ny\n' | script -qec '`+protect+`' /dev/null`,
		"check [http://static.test/]", "--check needs a URL",
		"the application behind http://cached.test (front page only)")
	p.await("host1", "ha ready | grep 'verified: static.test, app.test/api/health'")
	p.run("host1", "ha ready")

	holder := p.settled()
	p.run(holder, "systemctl stop api")
	p.await(peerOf(holder), holdsAddress)
	p.await(lab.Client, "curl -sf -m 2 -H 'Host: app.test' 10.77.1.100/api/health")
	p.run(holder, "systemd-run --unit api python3 -m http.server -b 127.0.0.1 -d /srv/api 9000")
	p.await(holder, "ha check")

	t.Log("a push that empties a page is undone")
	p.run(holder, `sed -i 's|static.test; root /srv/site;|static.test; return 200;|' /etc/nginx/sites-enabled/default
		! ha files push nginx --yes`, "static.test returns an empty page", "restored")

	t.Log("the output of a failed command is shown")
	p.run("host1", "! ha protect nginx --yes --check 'ls /srv/missing'", "No such file or directory")
}

func TestTheLogOfAnAddressHasTheOutputOfItsCheck(t *testing.T) {
	tier.Release(t)
	p := vrrpPair{filesLab{labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1}), t}}
	p.form()
	p.apply(`resource "gateway" {
  agent  = "ha:ip"
  params = { address = "10.77.1.100/24", takeover = "vrrp" }
  check {
    command = "ls /run/uplink"
    on_fail = "withdraw"
  }
}`)
	p.await("host1", "ha status | grep 'ls exited with 2'")
	p.run("host1", "ha resource logs gateway", "a health check fails: ls exited with 2", "No such file or directory")
	p.run("host1", "! { ha status --json; ha events; } | grep 'No such file'")
	for _, host := range p.Nodes() {
		p.run(host, "touch /run/uplink")
	}
	p.await("host1", "ha ready | grep 'verified: ls'")
	p.run("host1", "! { ha ready --all; ha resource logs gateway; } | grep -e 'the ports of' -e 'No such file'")
}

func TestAServiceStaysAwayFromAnUnfitNodeAfterAMaintenance(t *testing.T) {
	tier.Release(t)
	f := fencedPair(t, `cp /bin/sleep /usr/local/bin/app
		printf '[Service]\nType=exec\nExecStart=/usr/local/bin/app infinity\n' >/etc/systemd/system/app.service
		systemctl daemon-reload`)
	f.run("host2", "rm /usr/local/bin/app")
	f.run("host1", `echo 'resource "app" {
		agent = "systemd:app"
		meta  = { resource_stickiness = 0 }
	}
	location "prefers" {
		resource = "app"
		node     = "host2"
		score    = 100
	}' >>/root/c.hcl; ha node standby host2; ha apply --yes /root/c.hcl; ha wait
	ha maintenance on; ha node online host2`)
	const process = "systemctl is-active app; systemctl show --property InvocationID app"
	before := f.run("host1", process)
	f.await("host1", "ha status | grep 'host2 could not start app'")
	f.run("host1", "ha maintenance off; ha wait")
	f.run("host1", process, before)
}
