package faults_test

import (
	"fmt"
	"time"

	"linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/judge"
)

var (
	serving    = []faults.Place{faults.Serving}
	spare      = []faults.Place{faults.Spare}
	all        = []faults.Place{faults.All}
	everywhere = []faults.Place{faults.Serving, faults.Spare, faults.All}

	vrrp  = []faults.Takeover{faults.VRRP}
	fence = []faults.Takeover{faults.Fence}
	both  = []faults.Takeover{faults.VRRP, faults.Fence}

	anyTakeover = []faults.Takeover{faults.VRRP, faults.Fence, faults.HealthPort}
)

const (
	// These fail under many faults, and when the cluster has stopped the unit.
	reload  = "\nsystemctl reload nginx || true\n"
	restart = "\nsystemctl restart nginx || true\n"

	sites        = " /etc/nginx/sites-enabled/"
	restoreSites = "cp /root/default /root/app /root/files /root/shop" + sites
	extraConf    = " /etc/nginx/conf.d/extra.conf"
	rotateLogs   = "logrotate --force /etc/logrotate.d/nginx"
	openFirewall = "nft delete table inet firewall"
	restoreRoute = "ip route replace default via $ROUTER"
	// The last node beside a dead host has no peer that could notice a firewall.
	noProber = "no other node can probe"
	// A download in progress makes a stop of nginx take five seconds.
	download = "systemd-run --quiet curl -ks --limit-rate 20k -o /dev/null -H 'Host: " + filesHost + "' https://127.0.0.1/large\n"
)

func certificate(name string) string {
	return "cp /etc/nginx/tls/" + name + ".pem /etc/nginx/tls/site.pem" + reload
}

func drop(match string) string {
	return `nft "add table inet firewall; add chain inet firewall input { type filter hook input priority 0; }; add rule inet firewall input ` + match + ` drop"`
}

func fill(directory string) string {
	return "mountpoint -q " + directory + "; ! cat /dev/zero >" + directory + "/filler"
}

func unitSettings(lines string) string {
	return `mkdir -p /etc/systemd/system/nginx.service.d
		printf '[Service]\n` + lines + `\n' >/etc/systemd/system/nginx.service.d/10-local.conf
		systemctl daemon-reload`
}

// overload has twelve clients wait for the five workers of PHP-FPM. One move shows that it is load.
func overload(lasts time.Duration) faults.Row {
	return faults.Row{
		Name: "overload", On: all, With: anyTakeover, Lasts: lasts, FollowsTraffic: true, Detection: hungPage(3),
		Report:    "https://github.com/gigascience/gigadb-website/issues/1784",
		Load:      faults.Load{Clients: 12, Request: get(nil, "https://"+shopHost+"/search.php", "found")},
		Stability: &faults.Stability{Unit: "nginx", Moves: 1, Server: servingNode},
	}
}

// deployments makes the shop fail on all hosts at the same instant, through a file that they share.
// Their period is no multiple of a check's, and the spare's restart puts its checks out of phase.
func deployments(times int) faults.Row {
	const fault, pause = 10300 * time.Millisecond, 10400 * time.Millisecond
	return faults.Row{
		Name: "short-shared-faults", On: all, With: anyTakeover, Lasts: time.Duration(times) * (fault + pause), Harmless: true,
		Then: fmt.Sprintf(`ha node standby $SPARE; ha node online $SPARE; ha wait
			systemd-run --quiet sh -c 'for i in $(seq %d); do touch /srv/shared/deploying; sleep %g; rm /srv/shared/deploying; sleep %g; done'
			until [ -e /srv/shared/deploying ]; do sleep 0.1; done`,
			times, fault.Seconds(), pause.Seconds()),
		Stability: &faults.Stability{Unit: "nginx", Server: servingNode},
	}
}

// pushRelease adds a files block for the script /srv/release, and pushes a new one.
func pushRelease(unit, script string) string {
	return `{ ha config show; printf 'files "app" {\npaths = ["/srv/release"]\nresource = "nginx"\nreload = ["` + unit + `"]\n}\n'; } >/root/c.hcl
		ha apply --yes /root/c.hcl
		until [ -e /var/lib/ha/files/app/record ]; do sleep 0.2; done
		echo '` + script + `' >/srv/release
		ha files push app --yes`
}

// webFaults is the table. A row with a report reproduces that report's cause on this site.
var webFaults = []faults.Row{
	// Releases
	{
		Name: "release-crashes-unseen", On: all, With: vrrp, Harmless: true,
		Prepare: `echo 'exec sleep 1d' >/srv/release
			printf '[Service]\nExecStart=sh /srv/release\nRestart=on-failure\n' >/etc/systemd/system/worker.service
			systemctl start worker`,
		Then: pushRelease("worker", "sleep 1; exit 1") + ` >/root/out 2>&1 || true
			grep 'worker does not keep running' /root/out`,
	},
	{
		Name: "release-starts-slowly", On: all, With: vrrp, Harmless: true, NeedsSpare: true,
		Prepare: `echo true >/srv/release
			sed -i 's|^ExecStart=\(.*\)|ExecStart=sh -c ". /srv/release; exec \1"|' /etc/systemd/system/backend.service
			systemctl daemon-reload`,
		Then: "touch /run/cold\n" + pushRelease("backend", "[ ! -e /run/cold ] || sleep 6"),
	},

	// Configuration
	{
		Name: "typo-and-restart", On: everywhere, With: anyTakeover, Touches: "nginx",
		Do:   "echo 'bogus;' >" + extraConf + restart,
		Undo: "rm" + extraConf + restart,
	},
	{
		Name: "semicolon-missing", On: all, With: vrrp, Touches: "nginx", Harmless: true,
		Report: "https://github.com/userbradley/documentation.breadnet.co.uk/issues/483",
		Do:     "echo 'deny 192.0.2.1' >" + extraConf + reload,
		Undo:   "rm" + extraConf + reload,
	},
	{
		Name: "listen-address-missing", On: all, With: fence, Touches: "nginx",
		Report: "https://github.com/LibreTexts/metalc/issues/30",
		Do:     "echo 'server { listen 10.77.7.1:8080; }' >" + extraConf + restart,
		Undo:   "ip address add 10.77.7.1/32 dev lo" + restart,
	},
	{
		Name: "upstream-unresolved", On: all, With: vrrp, Touches: "nginx",
		Report:  "https://github.com/trojan-tutor/trojan-tutor.github.io/issues/36",
		Prepare: unitSettings(`Restart=on-failure\nRestartSec=3`),
		Do:      "cp /etc/hosts /root; grep -v backend /root/hosts >/etc/hosts" + restart,
		Undo:    "cat /root/hosts >/etc/hosts",
	},
	{
		Name: "redirect-loop", On: serving, With: vrrp, Touches: "nginx",
		Report: "https://github.com/chaselambda/makefiletutorial/issues/74",
		Do:     "sed -i 's|proxy_pass [^;]*|return 301 https://$host/|'" + sites + "app" + reload,
		Undo:   restoreSites + reload,
	},
	{
		Name: "rate-limit-global", On: all, With: fence, Touches: "nginx",
		Report: "https://wikitech.wikimedia.org/wiki/Incidents/2025-11-06_WAF",
		Do:     "echo 'limit_req_zone $server_name zone=all:1m rate=1r/m; limit_req zone=all; limit_req_status 429;' >" + extraConf + reload,
		Undo:   "rm" + extraConf + reload,
	},
	{
		Name: "default-server-444", On: all, With: vrrp, Touches: "nginx", Harmless: true,
		Do:   download + "sed -i 's/return 301.*/return 444;/'" + sites + "default" + reload,
		Undo: restoreSites + reload,
	},
	{
		Name: "https-missing", On: spare, With: vrrp, Touches: "nginx",
		Do:   "rm" + sites + "app" + sites + "files" + sites + "shop" + reload,
		Undo: restoreSites + reload,
	},
	{
		Name: "second-host-broken", On: serving, With: vrrp, Touches: "nginx",
		Do:   "sed -i 's|/srv/site|/srv/stie|'" + sites + "files" + reload,
		Undo: restoreSites + reload,
	},

	// Certificates
	{
		Name: "certificate-expired", On: everywhere, With: both, Touches: "nginx",
		Report: "https://agora.nasqueron.org/Operations_grimoire/Incidents/2017-03-12-SSL",
		Do:     certificate("expired"),
		Undo:   certificate("good"),
	},
	{
		Name: "chain-incomplete", On: serving, With: vrrp, Touches: "nginx",
		Report: "https://github.com/flatcar/Flatcar/issues/988",
		Do:     certificate("leaf"),
		Undo:   certificate("good"),
	},
	{
		Name: "certificate-for-other-name", On: spare, With: vrrp, Touches: "nginx",
		Do:   certificate("other-name"),
		Undo: certificate("good"),
	},
	{
		Name: "certificate-missing-and-502", On: all, With: vrrp, Harmless: true,
		Do:   "rm /etc/nginx/tls/site.pem" + reload + "systemctl stop backend; sleep 5; systemctl start backend",
		Undo: certificate("good"),
	},

	// The backend
	{
		Name: "backend-down", On: everywhere, With: anyTakeover, Touches: "backend",
		Report: "https://github.com/Illospace/illospace/issues/874",
		Do:     "systemctl stop backend",
		Undo:   "systemctl start backend",
	},
	{
		Name: "backend-slow", On: all, With: both, Touches: "backend", Harmless: true,
		Do:   download + "touch /run/slow",
		Undo: "rm /run/slow",
	},
	{
		Name: "backend-hangs", On: all, With: both, Touches: "backend", Detection: hungPage(3),
		Do:   download + "systemctl kill --signal STOP backend",
		Undo: "systemctl kill --signal CONT backend",
	},

	// One of several sites
	{
		Name: "php-stopped", On: everywhere, With: anyTakeover, Touches: "php",
		Report: "https://github.com/omega8cc/boa/issues/949",
		Do:     "systemctl stop $PHP",
		Undo:   "systemctl start $PHP",
	},
	{
		Name: "php-socket-denied", On: serving, With: vrrp, Touches: "php",
		Report: "https://github.com/Mins/TuxLite/issues/45",
		Do:     "chown root:root /run/php/$PHP.sock",
		Undo:   "systemctl restart $PHP",
	},
	{
		Name: "php-hangs", On: serving, With: anyTakeover, Touches: "php", Detection: hungPage(3),
		Report: "https://github.com/mail-in-a-box/mailinabox/issues/515",
		Do:     "systemctl kill --signal STOP $PHP",
		Undo:   "systemctl kill --signal CONT $PHP",
	},
	{
		Name: "maintenance-page", On: all, With: anyTakeover, Touches: "maintenance flag",
		Do:   "touch /run/maintenance",
		Undo: "rm /run/maintenance",
	},
	overload(time.Minute),
	deployments(3),

	// Firewalls, routes and addresses
	{
		Name: "backend-replies-dropped", On: serving, With: fence, Touches: "firewall", Detection: hungPage(3),
		Report: "https://byu-se.github.io/idb/incidents/17.html",
		Do:     drop("tcp sport 9000"),
		Undo:   openFirewall,
	},
	{
		Name: "port-closed", On: everywhere, With: anyTakeover, Touches: "firewall", Listed: noProber, Detection: closedPort,
		Do:   drop("iif != lo tcp dport 443"),
		Undo: openFirewall,
	},
	{
		Name: "address-filtered", On: all, With: both, FollowsTraffic: true, Listed: noProber, Detection: closedPort,
		Do:   drop("iif != lo ip daddr $ADDRESS"),
		Undo: openFirewall,
	},
	{
		Name: "default-route-lost", On: everywhere, With: both, InDoubt: true, Touches: "network",
		Do:   "ip route delete default",
		Undo: restoreRoute,
	},
	{
		Name: "link-down-and-up", On: spare, With: vrrp, Touches: "network",
		Do:   "ip link set link1 down; ip link set link1 up",
		Undo: restoreRoute,
	},
	{
		// Like 'networkctl reconfigure', which restores only the addresses that the host had configured.
		Name: "network-reconfigured", On: serving, With: both, Touches: "network", Harmless: true,
		Prepare: "ip address show to $ADDRESS >/run/configured",
		Do: `for i in 1 2 3; do
			ip address flush to $ADDRESS
			[ ! -s /run/configured ] || ip address add $ADDRESS/24 dev link1
			sleep 3
		done`,
	},

	// Processes and ports
	{
		Name: "killed", On: all, With: vrrp, Touches: "nginx",
		Report: "https://github.com/pulibrary/princeton_ansible/issues/5480",
		Do:     "kill -KILL $(cat /run/nginx.pid)",
		Undo:   "systemctl start nginx",
	},
	{
		Name: "workers-hang", On: serving, With: vrrp, Touches: "nginx", Detection: hungPage(3),
		Report: "https://github.com/GSA/api.data.gov/issues/325",
		Do:     "kill -STOP $(pgrep --parent $(cat /run/nginx.pid))",
		Undo:   restart,
	},
	{
		Name: "too-many-open-files", On: all, With: vrrp, Touches: "nginx", Detection: hungPage(3),
		Report: "https://github.com/blekhmanlab/rxivist/issues/210",
		Do:     "for worker in $(pgrep --parent $(cat /run/nginx.pid)); do setpriv --reuid www-data --regid www-data --clear-groups prlimit --pid $worker --nofile=3; done",
		Undo:   reload,
	},
	{
		// The other program starts first, as at a boot.
		Name: "port-in-use", On: spare, With: vrrp, Spoils: true, Touches: "nginx",
		Report: "https://github.com/learningequality/ka-lite/issues/503",
		Do: `systemd-run --quiet --unit other --property Before=nginx.service --property 'ExecStartPost=/bin/sleep 2' --no-block \
			sh -c 'kill $(cat /run/nginx.pid); until backend :80; do sleep 0.1; done'`,
		Undo: "systemctl stop other" + restart,
	},
	{
		// The cluster could not stop a server that is not in its unit, so it does not adopt one.
		Name: "started-outside-systemd", On: all, With: vrrp, Spoils: true, Harmless: true,
		Limit:  judge.ByDesign(judge.NoWorse, judge.BestNode),
		Report: "https://github.com/certbot/certbot/issues/5486",
		Do:     "systemctl stop nginx || true; nginx || true",
		Undo:   "fuser --kill -TERM 443/tcp || true" + restart,
	},

	// Permissions, mounts, packages and disks
	{
		Name: "site-unreadable", On: serving, With: fence, Touches: "volume",
		Do:   "chmod 700 /srv/site",
		Undo: "chmod 755 /srv/site",
	},
	{
		// No check requests this page.
		Name: "one-page-unreadable", On: serving, With: vrrp,
		Limit:  judge.ByDesign(judge.NoFalseUp, judge.Messages, judge.Downtime, judge.BestNode),
		Report: "https://github.com/halfer/php-tutorial-text/issues/29",
		Do:     "chmod 600 /srv/site/download",
		Undo:   "chmod 644 /srv/site/download",
	},
	{
		Name: "mount-missing", On: spare, With: fence, Touches: "volume",
		Do:   "umount --lazy /srv/site",
		Undo: "mount --bind /srv/volume /srv/site",
	},
	{
		Name: "log-directory-missing", On: serving, With: vrrp, Touches: "nginx",
		Report: "https://github.com/CommunityHoneyNetwork/CHN-Server/issues/28",
		Do:     "rm -r /var/log/nginx" + restart,
		Undo:   "mkdir /var/log/nginx" + restart,
	},
	{
		Name: "module-missing", On: spare, With: fence, Touches: "nginx",
		Report: "https://github.com/ZoeyVid/NPMplus/issues/1488",
		Do:     "echo 'load_module modules/removed.so;' >/etc/nginx/modules-enabled/removed.conf" + restart,
		Undo:   "rm /etc/nginx/modules-enabled/removed.conf" + restart,
	},
	{
		Name: "unit-masked", On: all, With: vrrp, Touches: "nginx",
		Report: "https://github.com/openfoodfoundation/ofn-install/issues/504",
		Do:     "systemctl mask --now nginx",
		Undo:   "systemctl unmask nginx" + restart,
	},
	{
		Name: "session-disk-full", On: serving, With: vrrp, Touches: "backend",
		Report: "https://github.com/buttonmen-dev/buttonmen/issues/2615",
		Do:     "systemctl stop backend; " + fill("/srv/sessions") + "; systemctl start backend", // so that no session frees a block
		Undo:   "rm /srv/sessions/filler",
	},
	{
		Name: "state-disk-full", On: all, With: both, Touches: "state disk", Harmless: true,
		// Changes use up the free pages of the state's file. The pause outlasts a restart of the daemon.
		Do:   fill("/var/lib/ha") + "; for i in $(seq 100); do timeout 3 ha access close health || break; done; sleep 10",
		Undo: "rm /var/lib/ha/filler",
	},

	// Routine commands
	{
		Name: "slow-restart", On: serving, With: both, Touches: "nginx", Harmless: true,
		Do: download + "sleep 1" + restart,
	},
	{
		Name: "reload-and-rotate", On: all, With: vrrp, Touches: "nginx", Harmless: true,
		Do: "systemctl daemon-reload; systemctl reload nginx; " + rotateLogs,
	},
}
