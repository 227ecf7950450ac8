package bench

import (
	"context"
	"fmt"
	"time"

	"linuxha/internal/testbed/lab"
)

const (
	siteCount = 6
	// siteInterval is the interval that 'ha protect' gives to the checks of that many sites.
	siteInterval = 6600 * time.Millisecond
)

// proxyConfig takes further sites. Clients get the first, which has a back end of its own.
const proxyConfig = `daemon off;
pid /run/site.pid;
error_log /var/log/site.log;
events {}
http {
  access_log off;
  server {
    listen 80;
    server_name site1.test;
    location / { proxy_pass http://127.0.0.1:9000; }
  }
%s}
`

const backEndConfig = `pid /run/back-end.pid;
error_log /var/log/back-end.log;
events {}
http {
  access_log off;
  server { listen 127.0.0.1:9000; return 200 "$hostname\n"; }
}
`

const livenessCheck = `  check {
    http     = "/ha-alive%00"
    status   = "100-599"
    interval = "5s"
    timeout  = "30s"
    fall     = 2
  }
`

// sixSites is speakers in front of several sites, with the checks that 'ha protect' writes for them.
type sixSites struct{ speakers }

// deadBackEnd stops the back end of the site that the client uses.
var deadBackEnd = fault{
	key: "back-end", name: "back end of one site dies, served again", fatal: true, rest: 2 * time.Second,
	act: func(ctx context.Context, t *trial, host string) error {
		_, err := t.lab.Shell(ctx, host, "kill $(cat /run/back-end.pid)")
		return err
	},
}

func (s sixSites) install(ctx context.Context, l *lab.Lab) error {
	const check = `  check {
    http     = "/"
    host     = "site%d.test"
    status   = "200-299"
    interval = "%v"
    timeout  = "3s"
    fall     = 2
    on_fail  = "withdraw"
  }
`
	resource := fmt.Sprintf("  agent = \"ha:process\"\n  params = { command = %q }\n", lab.NginxCommand) + livenessCheck
	further := ""
	for n := 1; n <= siteCount; n++ {
		resource += fmt.Sprintf(check, n, siteInterval)
		if n > 1 {
			further += fmt.Sprintf("  server { listen 80; server_name site%d.test; return 200; }\n", n)
		}
	}
	for _, host := range l.Nodes() {
		if err := l.WriteFile(ctx, host, "/etc/site.conf", fmt.Sprintf(proxyConfig, further)); err != nil {
			return err
		}
		if err := l.WriteFile(ctx, host, "/etc/back-end.conf", backEndConfig); err != nil {
			return err
		}
	}
	if err := l.Form(ctx, "normal"); err != nil {
		return err
	}
	base := fmt.Sprintf("cluster %q { fencing = false }\n", l.Spec.Name)
	return l.Apply(ctx, base+lab.FrontConfig(resource, s.address, ""))
}

func (sixSites) boot(ctx context.Context, l *lab.Lab, host string) error {
	_, err := l.Shell(ctx, host, lab.NginxProgram+" -c /etc/back-end.conf")
	return err
}

// ready also waits for the checks, because a spare that still fails one is no better than the holder.
func (s sixSites) ready(ctx context.Context, l *lab.Lab) (string, error) {
	if _, err := l.Shell(ctx, l.Nodes()[0], "ha ready"); err != nil {
		return "", err
	}
	return s.speakers.ready(ctx, l)
}
