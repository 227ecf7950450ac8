package acceptance

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// fencedPair forms a cluster of two hosts with a fence device, IPv6 addresses and a shared disk.
func fencedPair(t *testing.T, setUp string) filesLab {
	f := filesLab{labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1, DataDisk: 64}), t}
	for _, host := range f.Nodes() {
		f.run(host, "ip address add fd77::"+strings.TrimPrefix(host, "host")+"/64 nodad dev $(ip -o address show to 10.77.1.0/24 | cut -d' ' -f2)")
		f.run(host, setUp)
	}
	f.run("host1", "ha init --name pair --detection patient --link 10.77.1.1")
	f.run("host2", "ha join 10.77.1.1 --token TOKEN")
	f.run("host1", `{ ha config show; printf 'fence_device "power" {\nagent = "fence_lab"\nhosts = ["host1", "host2"]\n}\n'; } >/root/c.hcl; ha apply --yes /root/c.hcl`)
	f.await("host1", `[ $(ha ready | grep -c 'by power') = 2 ]`)
	return f
}

func TestProtectAgain(t *testing.T) {
	tier.CI(t)
	t.Run("vrrp", func(t *testing.T) { protectAgain(t, "vrrp") })
	t.Run("fence", func(t *testing.T) {
		tier.Release(t)
		protectAgain(t, "fence")
	})
}

func protectAgain(t *testing.T, takeover string) {
	Need(t, "nginx-light", "curl")
	site := func(name string) string {
		return "echo 'server { listen 80; listen [::]:80; server_name " + name + "; return 200 $hostname; }' >/etc/nginx/sites-enabled/" + name + "; "
	}
	f := fencedPair(t, "mkdir -p /var/log/nginx; rm /etc/nginx/sites-enabled/*; "+site("a.test")+"systemctl start nginx")
	const process = "systemctl show --property MainPID nginx"
	before := f.run("host1", process)
	protect := "ha protect nginx --address 10.77.1.100 --yes --takeover " + takeover
	f.run("host1", protect, "is protected", "'ha drill nginx' tests")
	f.run("host1", `ha config show | sed 's/"3s"/"7s"/' >/root/c.hcl; ha apply --yes /root/c.hcl`)
	f.run("host1", protect, "is up to date", "is protected")

	f.run("host1", site("b.test")+"ha files push nginx --yes")
	f.await("host1", "ha ready nginx-ip | grep '^  http://b.test/ (no check'")
	f.run("host1", "ha ready", "Not verified:\n  http://b.test/", "remedy: ha protect nginx --check http://b.test/PAGE")

	f.run("host2", "ha protect nginx --address fd77::100 --yes --check http://a.test/", "same node as 10.77.1.100", "serves fd77::100")
	const holders = "curl -sS -m 2 10.77.1.100 [fd77::100]"
	holder := f.run("host1", holders+` | grep -E '^(host.)\1$'`)
	f.run("host1", "ha drill nginx --yes --watch 1s", "Passed", "Not verified:\n  http://b.test/")
	f.await("host1", holders+` | grep -E '^(host.)\1$' | grep -v `+strings.TrimSpace(holder))

	f.run("host2", "ha protect nginx --yes", "http://b.test/ returns 200")
	f.run("host2", "ha protect nginx --yes --check http://b.test/", "application")
	if out := f.run("host1", "ha config show; ha ready", `"7s"`); !strings.Contains(out, "Not verified:\n  the pages over IPv6\n") {
		t.Error("a site is still unchecked")
	}
	f.run("host1", "ha ready nginx-ip2 --without network:1 || true", "stops")
	f.run("host1", "ha unprotect nginx --yes", "10.77.1.100 goes away", "fd77::100 goes away")
	f.run("host1", process, before)
}

const applicationUnits = `mkdir -p /var/lib/app; cd /etc/systemd/system
printf '[Service]\nStateDirectory=app\nExecStart=python3 -m http.server -d /var/lib/app 9000\n[Install]\nWantedBy=multi-user.target\nAlias=shop.service\n' >app.service
printf '[Unit]\nRequires=app.service\nAfter=app.service\n[Service]\nExecStart=sleep infinity\n' >worker.service
printf '[Service]\nType=oneshot\nExecStart=true\n' >job.service
printf '[Timer]\nOnCalendar=daily\n[Install]\nWantedBy=timers.target\n' >job.timer
systemctl daemon-reload; systemctl enable -q app job.timer`

// A service that lacks its disk, as 0.6 has left them, gets that and a further unit while it runs.
func TestProtectCompletesAService(t *testing.T) {
	tier.Release(t)
	Need(t, "resource-agents", "curl")
	f := fencedPair(t, applicationUnits)
	f.run("host2", "echo kept >/var/lib/app/row")
	labtest.MoveToSharedDisk(t, f.Lab, "host2", "/var/lib/app")
	f.run("host2", "systemctl start app worker job.timer")
	f.await("host2", "curl -sf localhost:9000/row")
	const processes = "systemctl show --property InvocationID app worker job.timer"
	const protect = "ha protect shop job.timer --address 10.77.1.100 --yes "
	before, configuration := f.run("host2", processes), f.run("host1", "ha config show")

	f.run("host1", protect+"|| echo exit $?", `keep data in "/var/lib/app"`, "exit 1")
	f.run("host1", protect+"--data /var/lib || echo exit $?", "local file system", "exit 1")
	f.run("host1", protect+"--no-data --check false || echo exit $?", `"false" fails on host2`, "exit 1")
	f.run("host1", protect+"--data /var/lib/app --dry-run", "same disk on host1")
	if f.run("host1", "systemctl is-enabled -q app; ha config show") != configuration {
		t.Fatal("a refusal or a dry run has changed the configuration")
	}

	f.run("host1", protect+"worker --no-data", "is protected")
	f.run("host1", "ha unprotect shop worker job.timer --yes", "no [Install] section")
	f.run("host1", protect+"--no-data", "worker.service stops with app", "whether shop works, and not only runs")
	f.run("host1", protect+"worker --data /var/lib/app --check 'curl -sf --noproxy * localhost:9000/row'", "is protected")
	f.run("host1", protect+"worker --data /var/lib/app", "is up to date")
	f.run("host2", processes, before)

	f.run("host1", "ha drill shop --yes --watch 1s", "Passed", "whether worker works")
	f.run("host1", "systemctl is-active app worker job.timer; curl -sS 10.77.1.100:9000/row", "active\nactive\nactive\nkept")
}

// The address is as 'ha import' leaves it. The notify script shows whether its holder ever gives it up.
func TestProtectAtAnImportedAddress(t *testing.T) {
	tier.Release(t)
	Need(t, "nginx-light", "curl")
	f := fencedPair(t, `mkdir -p /var/log/nginx; install -d -o www-data /var/lib/wiki; systemctl start nginx
		printf '#!/bin/sh\necho $3 >>/run/states\n' >/root/notify; chmod +x /root/notify`)
	f.run("host1", `echo 'resource "VI_1" {
		agent  = "ha:ip"
		params = { address = "10.77.1.100/24", takeover = "vrrp", vrrp_interval = "1s", vrrp_notify = "/root/notify" }
	}' >>/root/c.hcl; ha node standby host2; ha apply --yes /root/c.hcl`)
	f.await("host1", "grep MASTER /run/states")
	f.run("host1", "rm /run/states; ha node online host2; ha wait")
	f.run("host1", "ha protect nginx --address 10.77.1.100 --yes", "is protected", `what nginx saves in "/var/lib/wiki"`)
	f.run("host2", "ha ready", `what nginx saves in "/var/lib/wiki"`, "ha protect nginx --no-data")
	f.run("host2", "ha protect nginx --no-data --check / --yes; ! ha ready | grep 'Not verified'")
	f.run("host1", "ha config show | grep 'serves.*nginx-clone'; ! cat /run/states")
}

func TestAnUnmanagedUnitMayStartAtBootWhereItIsEnabled(t *testing.T) {
	tier.Release(t)
	f := fencedPair(t, applicationUnits)
	const guarded = "test -e /etc/systemd/system/app.service.d/50-linux-ha-exclusive.conf"
	f.run("host2", "systemctl disable app")
	f.run("host1", `echo 'resource "app" { agent = "systemd:app" }' >>/root/c.hcl; ha apply --yes /root/c.hcl`)
	f.await("host1", guarded)
	f.run("host1", "ha resource unmanage app; ha wait")
	f.await("host1", "! "+guarded)
	f.run("host2", guarded)
}

// Like CUPS, the service has a socket that stops with it, and state in /etc.
func TestProtectAServiceWhoseSocketIsPartOfIt(t *testing.T) {
	tier.Release(t)
	Need(t, "curl")
	f := fencedPair(t, applicationUnits+`; mkdir /etc/app
		printf '[Unit]\nPartOf=app.service\n[Socket]\nListenStream=/run/app.sock\n' >app.socket`)
	f.run("host1", "echo p1 >/etc/app/printers; systemctl start app.socket")
	f.startApplication("host1")
	f.run("host1", "ha protect app --address 10.77.1.100 --no-data --yes", `"/etc/app/printers"`, `keeps its own "/var/lib/app"`)
	f.run("host1", "ha resource restart app; ha resource stop app; ha wait; ha resource start app; ha wait")
	f.run("host1", "systemctl is-active app.socket; ! ha events | grep failed")

	f.run("host1", "systemctl stop app.socket")
	f.await("host1", "ha events | grep 'monitor of app.socket failed'")
}
