package lab_test

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// appPackage has a unit. Its script stops the unit, waits while /run/slow exists, and with /run/restart starts it.
const appPackage = `mkdir -p /root/app/DEBIAN /root/app/usr/lib/systemd/system; cd /root/app
printf '[Service]\nExecStart=/bin/sleep infinity\n' >usr/lib/systemd/system/app.service
printf 'Package: app\nVersion: 1\nArchitecture: all\nMaintainer: test\nDescription: test\n' >DEBIAN/control
install /dev/stdin DEBIAN/postinst <<'END'
#!/bin/sh -e
systemctl daemon-reload
systemctl stop app
while [ -e /run/slow ]; do sleep 0.1; done
[ ! -e /run/restart ] || systemctl restart app
END
dpkg-deb --build . /root/app.deb
`

const installApp = "dpkg --no-triggers --force-unsafe-io --install /root/app.deb"

type unitLab struct {
	*testing.T
	lab *lab.Lab
}

func newUnitLab(t *testing.T) unitLab {
	labtest.NeedPrograms(t, "dpkg")
	u := unitLab{t, labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})}
	for _, host := range u.lab.Nodes() {
		u.on(host, appPackage+installApp)
	}
	must(t, u.lab.Form(t.Context(), "patient"))
	return u
}

func (u unitLab) on(host, script string) string {
	u.Helper()
	return labtest.Shell(u, u.lab, host, script)
}

func (u unitLab) succeeds(host, script string) func() bool {
	return func() bool {
		time.Sleep(200 * time.Millisecond)
		_, _, err := u.lab.Output(u.Context(), host, "sh", "-ec", script)
		return err == nil
	}
}

func (u unitLab) await(host, script string) {
	u.Helper()
	labtest.Eventually(u, time.Minute, script+" on "+host, u.succeeds(host, script))
}

func (u unitLab) apply(config string) {
	u.Helper()
	must(u.T, u.lab.WriteFile(u.Context(), "host1", "/root/cluster.hcl", u.lab.BaseConfig("patient")+config))
	u.on("host1", "ha apply --yes --allow-removal /root/cluster.hcl; ha wait")
}

// upgradeSlowly calls meanwhile when the package has stopped the unit. Nothing may fail.
func (u unitLab) upgradeSlowly(host string, meanwhile func()) {
	u.Helper()
	u.on(host, "touch /run/slow; systemd-run "+installApp)
	u.await(host, "ha status --json | grep package-upgrade")
	meanwhile()
	u.on(host, "rm /run/slow")
	u.await(host, "systemctl is-active app; ha check")
	if events := u.on(host, "ha events"); strings.Contains(events, "of app failed") {
		u.Errorf("the upgrade has counted as a failure:\n%s", events)
	}
}

func TestOnlyTheClusterStartsAnExclusiveUnit(t *testing.T) {
	tier.Release(t)
	const app = "resource \"app\" {\n agent = \"systemd:app\"\n check { command = \"systemctl is-active app\" }\n}\n"
	const guarded = "systemctl show -p DropInPaths app | grep exclusive; test ! -e /run/ha/units/app.service"
	const starts = "systemctl start app; systemctl is-active app; systemctl stop app"
	u := newUnitLab(t)
	u.on("host1", "systemctl start app")
	u.apply(app)
	u.await("host2", guarded)
	u.on("host2", "! systemctl start app")
	u.on("host2", "touch /run/restart; "+installApp+"; ! systemctl is-active app")

	u.upgradeSlowly("host1", func() {
		labtest.Holds(t, 8*time.Second, "the unit stays stopped", u.succeeds("host1", "! systemctl is-active app"))
		t.Log(u.on("host1", "ha status; ha check || true; systemctl reload ha"))
		labtest.Holds(t, 8*time.Second, "so it does with a new daemon", u.succeeds("host1", "! systemctl is-active app"))
	})

	u.on("host1", "ha resource maintenance app on; systemctl stop app")
	u.await("host2", "systemctl start app")
	u.on("host1", "ha resource maintenance app off; ha wait")
	u.await("host1", guarded)
	u.await("host2", "systemctl is-active app")

	u.on("host1", "systemctl stop ha; ! systemctl start app")
	u.on("host1", "systemctl start ha; ha wait host1 online")
	u.apply("")
	u.await("host1", starts)

	u.on("host1", "systemctl start app")
	u.apply(app)
	u.await("host2", guarded)
	u.on("host2", "systemctl disable --now ha; ! systemctl start app")
	u.on("host1", "ha node remove host2 2>&1 | grep 'start ha there once more'")
	u.on("host2", "systemctl start ha")
	u.await("host2", starts)
}

func TestTrafficLeavesAPackageUpgrade(t *testing.T) {
	tier.Release(t)
	const holds = "ip address | grep 10.77.1.100/"
	u := newUnitLab(t)
	for _, takeover := range []string{"vrrp", "fence"} {
		u.apply(`resource "app" { agent = "systemd:app" }
clone "apps" {
  resource = "app"
  meta     = { stateless = true }
}
resource "` + takeover + `-ip" {
  agent  = "ha:ip"
  params = { address = "10.77.1.100/24", serves = "apps", takeover = "` + takeover + `" }
}
`)
		u.await("host1", "ha check")
		holder, other := "host1", "host2"
		if u.succeeds(other, holds)() {
			holder, other = other, holder
		}
		u.upgradeSlowly(holder, func() { u.await(other, holds) })
	}
}

func TestAnAgentIsRemovedWhileItsResourceRuns(t *testing.T) {
	tier.Release(t)
	const agent, runs = "/usr/lib/ocf/resource.d/heartbeat/Dummy", "test -e /run/thing"
	labtest.NeedPrograms(t, agent)
	u := newUnitLab(t)
	u.on("host1", "touch /run/thing")
	u.apply(`resource "thing" {
  agent  = "ocf:heartbeat:Dummy"
  params = { state = "/run/thing" }
  op "monitor" { interval = "1s" }
}
`)
	u.on("host1", "mv "+agent+" /root")
	u.await("host2", "ha check | grep 'CRITICAL.*thing cannot be monitored or stopped on host1'")
	u.on("host1", "systemctl reload ha; ha wait host1 online; ha wait; ! ha events | grep failed")
	u.on("host1", "ha node standby host1 --wait 0")
	u.await("host2", "ha status | grep 'thing is blocked'")
	labtest.Holds(t, 5*time.Second, "host1 is not fenced", u.succeeds("host1", runs))
	t.Log(u.on("host2", "ha status; ! "+runs))
	u.on("host1", "mv /root/Dummy "+agent+"; ha resource cleanup thing")
	u.await("host2", runs+"; ! ha status --json | grep agent-missing")
}

func TestALinkThatLeavesTheDataIsData(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, "dpkg")
	u := unitLab{t, labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1, DataDisk: 64})}
	for _, host := range u.lab.Nodes() {
		u.on(host, appPackage+installApp+"; mkdir /srv/app")
	}
	must(t, u.lab.Form(t.Context(), "patient"))
	u.apply("")
	labtest.MoveToSharedDisk(t, u.lab, "host1", "/srv/app")
	u.on("host1", "mkdir /srv/app/deep /srv/journal /srv/later; ln -s ../../journal /srv/app/deep; ln -s /var/log /usr/bin /srv/app; systemctl start app")
	const protect = "ha protect app --address 10.77.1.100 --check 'test -d /srv/app/deep' --data /srv/app --yes"
	refusal := u.on("host1", "! "+protect+" 2>&1")
	if !strings.Contains(refusal, `"/srv/app/deep/journal" leads to "/srv/journal"`) || strings.Count(refusal, "leads to") != 1 {
		t.Errorf("the refusal is:\n%s", refusal)
	}
	t.Log(u.on("host1", protect+" --leave-behind /srv/journal"))
	u.await("host1", "ha ready | grep 'can do without /srv/journal'")

	u.on("host1", "ln -s /srv/later /srv/app")
	u.await("host1", "ha status | grep 'app writes files in /srv/later on host1'")
	u.on("host1", "! ha node standby host1 --if-safe")
}

// The timer of this test has missed a run on both hosts, so it starts its job unless it learns of that run.
func TestATimersLastRunMovesWithIt(t *testing.T) {
	tier.Release(t)
	const stamp = "/var/lib/systemd/timers/stamp-invoices.timer"
	const forget = "mkdir -p /var/lib/systemd/timers; touch -d 2001-01-01 " + stamp
	u := newUnitLab(t)
	for _, host := range u.lab.Nodes() {
		u.on(host, `printf '[Service]\nType=oneshot\nExecStart=/bin/touch /root/ran\n' >/etc/systemd/system/invoices.service
printf '[Timer]\nOnCalendar=yearly\nAccuracySec=1ms\nPersistent=true\n' >/etc/systemd/system/invoices.timer
systemctl daemon-reload; `+forget)
	}
	u.on("host1", "systemctl start invoices.timer")
	u.await("host1", "rm /root/ran")
	u.apply(`resource "invoices" { agent = "systemd:invoices.timer" }`)
	expectLastRun := func(host, want string) {
		t.Helper()
		u.await(host, "systemctl is-active invoices.timer")
		if got := u.on(host, "stat -c %y "+stamp+"; test ! -e /root/ran"); got != want {
			t.Fatalf("the last run on %s is %s, want %s", host, got, want)
		}
	}
	lastRun := u.on("host1", "stat -c %y "+stamp)
	u.on("host1", "ha wait; ha resource move invoices host2; ha wait")
	expectLastRun("host2", lastRun)

	t.Log("a run that a move interrupts is made up")
	u.on("host1", forget)
	u.on("host2", `cp /etc/systemd/system/invoices.service /root
printf '[Service]\nType=oneshot\nExecStart=/bin/sleep 600\n' >/etc/systemd/system/invoices.service
systemctl daemon-reload; ha resource stop invoices; ha wait; `+forget)
	awaitReport := func(condition string) {
		t.Helper()
		u.await("host1", "curl -s --unix-socket /run/ha/ha.sock http://localhost/v1/state >/run/state && "+condition)
	}
	awaitReport(`test "$(grep -o 2001-01-01T /run/state | wc -l)" -ge 2`)
	u.on("host2", "ha resource start invoices; ha wait")
	u.await("host2", "systemctl is-active invoices.service | grep activating")
	awaitReport("grep -F " + strings.TrimRight(u.on("host2", "date -u -r "+stamp+" +%FT%T.%N"), "0") + "Z /run/state")
	u.on("host2", "ha resource move invoices host1; ha wait; cp /root/invoices.service /etc/systemd/system; systemctl daemon-reload")
	u.await("host1", "rm /root/ran")
	lastRun = u.on("host1", "stat -c %y "+stamp)
	u.on("host1", "ha resource move invoices host2; ha wait; ha resource clear invoices")
	expectLastRun("host2", lastRun)

	t.Log("a run just before the stop counts, also on a node that leaves")
	u.on("host2", `printf '[Unit]\nBindsTo=invoices.timer\nAfter=invoices.timer\n[Service]\nExecStart=/bin/sleep infinity\nExecStop=/bin/touch `+stamp+`\n' >/run/systemd/system/late.service
systemctl daemon-reload; systemctl start late; systemctl stop ha`)
	expectLastRun("host1", u.on("host2", "stat -c %y "+stamp))

	t.Log("a run before a crash counts")
	u.on("host2", forget+"; systemctl start ha; ha wait host2 online; ha wait")
	lastRun = u.on("host1", "touch "+stamp+"; stat -c %y "+stamp)
	reported := strings.TrimRight(u.on("host1", "date -u -r "+stamp+" +%FT%T.%N"), "0") + "Z"
	u.await("host2", "curl -s --unix-socket /run/ha/ha.sock http://localhost/v1/state | grep -F "+reported)
	must(t, u.lab.Crash("host1"))
	u.await("host2", "ha events | grep 'host1 is fenced'; ha wait; ha resource move invoices host2")
	expectLastRun("host2", lastRun)
}
