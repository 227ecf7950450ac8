package faults_test

import (
	"context"
	"flag"
	"fmt"
	"math"
	"os/exec"
	"testing"
	"time"

	"linuxha/internal/policy/traffic"
	"linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

var overloadTime = flag.Duration("overload", 5*time.Minute, "how long the long overloads last")

func TestLongOverload(t *testing.T) {
	tier.Release(t)
	runWithEachTakeover(t, site(t), overload(*overloadTime))
}

// nginx refuses the requests for which the shop has no worker.
func TestLongOverloadWithStatus(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	periods := math.Ceil(float64(*overloadTime) / float64(traffic.MaxDelay))
	for status, moves := range map[int]int{429: 2, 503: 1 + int(periods)} {
		row := overload(*overloadTime)
		row.Stability.Moves = moves
		row.Load.Clients = 30 // a refusal takes no time, so fewer would leave a worker free
		row.Prepare = fmt.Sprintf(`echo 'limit_conn_zone $server_name zone=shop:1m;' >/etc/nginx/conf.d/limit.conf
			sed -i 's|root /srv/shop;|& limit_conn shop 5; limit_conn_status %d;|' /etc/nginx/sites-enabled/shop
			systemctl reload nginx`, status)
		t.Run(fmt.Sprint(status), func(t *testing.T) { runWithEachTakeover(t, site(t), row) })
	}
}

// installApache sets up five workers, and a page that keeps one busy for three seconds.
const installApache = `
mount -t tmpfs -o size=64m,mode=700 state /var/lib/ha
a2dismod -q mpm_event
a2enmod -q mpm_prefork cgi
printf 'StartServers 5\nServerLimit 5\nMaxRequestWorkers 5\nServerName www\n' >/etc/apache2/conf-enabled/workers.conf
mkdir -p /srv/site
printf front >/srv/site/index.html
printf $(hostname) >/srv/site/server
printf '#!/bin/sh\nsleep 3\nprintf "Content-Type: text/plain\\n\\nfound"\n' >/srv/site/search
chmod 755 /srv/site/search
cat >/etc/apache2/sites-enabled/000-default.conf <<END
DocumentRoot /srv/site
ScriptAlias /search /srv/site/search
<Directory /srv/site>
  Require all granted
</Directory>
END
systemctl enable --quiet --now apache2
`

// A server whose workers are all busy answers no request in time, like one that hangs.
func TestLongOverloadOfApache(t *testing.T) {
	tier.Release(t)
	if _, err := exec.LookPath("/usr/sbin/apache2"); err != nil {
		t.Skip(err)
	}
	apache := faults.Service{
		Name: "apache2", Nodes: 2, Stateless: true, BalancedPort: 80, Detection: hungPage(1),
		Install:  func(*testing.T, *lab.Lab) string { return installApache },
		Protect:  protectUnit("apache2"),
		Requests: map[string]faults.Request{"front page": get(nil, "http://www/", "front")},
	}
	server := func(ctx context.Context, dial faults.Dial) (string, error) {
		return fetch(ctx, dial, nil, "http://www/server")
	}
	runWithEachTakeover(t, apache, faults.Row{
		Name: "saturated", With: anyTakeover, Lasts: *overloadTime, FollowsTraffic: true,
		Load:      faults.Load{Clients: 16, Request: get(nil, "http://www/search", "found")},
		Stability: &faults.Stability{Unit: "apache2", Moves: 2, Server: server},
	})
}
