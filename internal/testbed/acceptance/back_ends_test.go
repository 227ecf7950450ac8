package acceptance

import (
	"testing"

	"linuxha/internal/testbed/tier"
)

// proxiedSites are an application behind nginx, and a static site that is also the default.
const proxiedSites = `mkdir -p /var/log/nginx /srv/app; echo application >/srv/app/index.html; cd /etc/nginx/sites-enabled; rm *
echo 'server { listen 80; server_name app.test; location / { proxy_pass http://127.0.0.1:9000; } }' >app
echo 'server { listen 80 default_server; server_name static.test; return 200 static; }' >static
printf '[Service]\nExecStart=python3 -m http.server -b 127.0.0.1 -d /srv/app 9000\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/app.service
systemctl daemon-reload; systemctl start app nginx
curl -fsS --retry 30 --retry-delay 1 -H 'Host: app.test' 127.0.0.1`

const backEndLast = `
resource "nginx" {
  agent = "systemd:nginx"
  check {
    http = "/"
    host = "app.test"
  }
}
resource "app" { agent = "systemd:app" }
group "site" { members = ["nginx", "app"] }
`

func TestAWebServerWithABackEnd(t *testing.T) {
	tier.Release(t)
	Need(t, "nginx-light", "curl", "python3")
	f := fencedPair(t, proxiedSites)
	const front = " --address 10.77.1.100 --takeover vrrp --yes"
	f.run("host1", "ha protect nginx app --stateless"+front+" 2>&1 || true", "cannot share a stateless service")
	f.run("host1", "ha protect nginx"+front, "nginx is protected")

	const vanished = "app.test on port 80 (the server has no such site)"
	f.run("host1", "rm /etc/nginx/sites-enabled/app; ha files push nginx --yes", "not fully checked ("+vanished)
	f.run("host1", "ha ready || true", "Not verified:\n  "+vanished)
	f.run("host1", "ha files rollback nginx --yes", "reloaded nginx, checked")

	f.run("host1", "curl -fsS -H 'Host: app.test' 10.77.1.100", "application")
	f.run("host1", "ha unprotect nginx --yes")

	// In a group that is written by hand, the start of nginx must not wait for the page of app.
	for _, host := range f.Nodes() {
		f.run(host, "systemctl disable --now nginx app")
	}
	f.run("host1", "{ ha config show; echo '"+backEndLast+"'; } >/root/c.hcl; ha apply --yes /root/c.hcl")
	f.run("host1", "timeout 40 sh -c \"until curl -fs -H 'Host: app.test' 10.77.1.1 10.77.1.2 | grep application; do sleep 1; done\"")
}
