package lab_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// TestSpareAndJournal breaks a unit on the passive node in three ways, and reads the active node's outputs.
func TestSpareAndJournal(t *testing.T) {
	tier.CI(t)
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})
	for _, host := range l.Nodes() {
		labtest.Shell(t, l, host, `cat >/usr/sbin/app <<'END'
#!/bin/sh
test -e /etc/broken && printf 'unknown \033[2J\033[31mdirective bogus\n' >&2 && sleep 0.2 && exit 1
exit 0
END
chmod 755 /usr/sbin/app
printf '[Service]\nExecStartPre=/usr/sbin/app\nExecStart=/bin/sleep infinity\n' >/etc/systemd/system/app.service
systemctl daemon-reload`)
	}
	must(t, l.Form(t.Context(), "patient"))
	must(t, l.Apply(t.Context(), l.BaseConfig("patient")+`
resource "vip" {
  agent  = "ha:ip"
  params = { address = "10.77.1.100/24" }
}
resource "app" { agent = "systemd:app" }
group "site" { members = ["vip", "app"] }
`))
	ha := func(args string) string { return labtest.Shell(t, l, "host1", "ha "+args+" 2>&1 || echo exit $?") }
	shows := func(args string, want ...string) {
		t.Helper()
		out := ha(args)
		if slices.ContainsFunc(want, func(w string) bool { return !strings.Contains(out, w) }) || strings.Contains(out, "[2J") {
			t.Errorf("ha %s does not show %q as plain text:\n%s", args, want, out)
		}
	}
	await := func(args, text string, shown bool) {
		t.Helper()
		_, err := l.Await(t.Context(), 4*time.Minute, text, func(*client.Status) bool { return strings.Contains(ha(args), text) == shown })
		must(t, err)
	}
	const ready = `ha_service_ready{service="site"} `
	labtest.Shell(t, l, "host1", "ha wait site started; ha resource move site host1; ha wait")
	await("metrics", ready+"1", true)

	labtest.Shell(t, l, "host2", "mkdir -p /run/ha/units; touch /run/ha/units/app.service; systemctl start app; mv /usr/sbin/app /root; ip address add 10.77.1.100/24 dev link1")
	await("status --json", "stray-instance", true)
	await("status --json", "cannot-start", true)
	await("metrics", ready+"0", true) // the forecast is cached for longer than this waits
	shows("check", "app is running on host2 outside the cluster's control, and also on host1", "exit 2")
	shows("status", "systemctl stop app.service", "host2 could not start app: ExecStartPre of app.service: there is no /usr/sbin/app")
	shows("ready", "there is no /usr/sbin/app", "exit 3")
	await("explain app", "host2 is unfit: ", true)
	labtest.Shell(t, l, "host2", "systemctl stop app; mv /root/app /usr/sbin; touch /etc/broken")
	if out := ha("resource move site host2 --dry-run"); strings.Contains(out, "could not start") || strings.Contains(out, "exit") {
		t.Errorf("a move right after the repair is refused:\n%s", out)
	}
	await("status --json", "cannot-start", false)
	shows("status", "ip address del 10.77.1.100/24 dev link1")
	labtest.Shell(t, l, "host2", "ip address del 10.77.1.100/24 dev link1")
	await("status --json", "stray-instance", false)

	const line = "unknown directive bogus"
	ha("resource move site host2 --wait 0")
	_, err := l.Await(t.Context(), 2*time.Minute, "the failed start", func(s *client.Status) bool { return len(s.Failures) > 0 && lab.PlaceOf(s, "app") == "host1" })
	must(t, err)
	shows("status", "ha explain app")
	shows("explain site", "app.service on host2", line)
	shows("resource test app --node host2", line, "exit 1")
	shows("report /tmp/report.tgz && tar -xzOf /tmp/report.tgz --wildcards '*/host2/app.service.log'", line)

	ha("access grant nobody --role operator")
	if out := labtest.Shell(t, l, "host1", "setpriv --reuid nobody --regid nogroup --clear-groups /usr/sbin/ha explain site"); strings.Contains(out, "bogus") || !strings.Contains(out, "needs the role admin") {
		t.Errorf("an operator sees:\n%s", out)
	}
	if state := labtest.Shell(t, l, "host1", "ha events; ha status --json; grep -rl bogus /var/lib/ha || true"); strings.Contains(state, "bogus") || strings.Contains(state, "/var/lib/ha/") {
		t.Errorf("journal lines are in the replicated state:\n%s", state)
	}
}

// TestSpareNeedsTheWrappersParts replaces a wrapper's instance on one host, as a major upgrade of PostgreSQL does.
func TestSpareNeedsTheWrappersParts(t *testing.T) {
	tier.Release(t)
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})
	wants := func(instance string) string {
		return `printf '[Unit]\nWants=db@` + instance + `.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n' >/etc/systemd/system/db.service
printf '[Unit]\nPartOf=db.service\n[Service]\nExecStart=/bin/sleep infinity\n' >/etc/systemd/system/db@.service
systemctl daemon-reload`
	}
	for _, host := range l.Nodes() {
		labtest.Shell(t, l, host, "mount -t tmpfs none /mnt; "+wants("old"))
	}
	must(t, l.Form(t.Context(), "patient"))
	must(t, l.Apply(t.Context(), l.BaseConfig("patient")+`
resource "disk" { agent = "ocf:heartbeat:Dummy" } # stands for what provides /mnt
resource "db" {
  agent = "systemd:db"
  meta  = { data = "/mnt" }
}
group "data" { members = ["disk", "db"] }
`))
	await := func(command string) {
		t.Helper()
		labtest.Eventually(t, patience, command, func() bool {
			return labtest.Shell(t, l, "host1", "{ "+command+"; } >/dev/null 2>&1 || echo not yet") == ""
		})
	}
	await("ha is data started")
	labtest.Shell(t, l, "host1", "ha resource move data host1; ha wait")

	labtest.Shell(t, l, "host1", "ha maintenance on; ha wait; systemctl stop db@old; "+wants("new")+"; systemctl start db@new; ha maintenance off; ha wait")
	const differs = "its unit has the part db@old.service"
	await("ha ready | grep '" + differs + "'")
	await("ha status | grep 'data is at risk.*" + differs + "'")
	labtest.Shell(t, l, "host1", "! ha resource move data host2")

	t.Log("not even the last resort starts the former part")
	labtest.Shell(t, l, "host1", "ha node standby host1 --wait 0")
	await("ha events | grep 'start of db failed on host2.*" + differs + "'")
	labtest.Shell(t, l, "host2", "! systemctl is-active db@old")
	labtest.Shell(t, l, "host1", "ha node online host1")
	await("ha is data started && systemctl is-active db@new")

	labtest.Shell(t, l, "host2", wants("new"))
	labtest.Shell(t, l, "host1", "ha resource cleanup data; ha wait; ha resource move data host2; ha wait")
	labtest.Shell(t, l, "host2", "systemctl is-active db@new")

	t.Log("a spare must have a new part too")
	labtest.Shell(t, l, "host2", wants("new.service db@extra")+"; systemctl start db@extra")
	await("ha ready | grep 'its unit lacks the part db@extra.service'")

	t.Log("a failover to the incomplete spare does not lock the complete host out")
	labtest.Shell(t, l, "host1", "ha node standby host2 --wait 0")
	await("ha is data started && systemctl is-active db@new")
	labtest.Shell(t, l, "host1", "ha node online host2; ha wait")
	await("ha status | grep 'data is at risk.*db runs on host1 without its part db@extra.service'")
	await("ha check | grep CRITICAL")
	labtest.Shell(t, l, "host1", "ha resource move data host2; ha wait")
	labtest.Shell(t, l, "host2", "systemctl is-active db@extra")
	await("! ha status --json | grep part-missing")

	t.Log("a wrapper without any part does not start")
	labtest.Shell(t, l, "host1", "sed -i /Wants/d /etc/systemd/system/db.service; systemctl daemon-reload; ha node standby host2 --wait 0")
	await("ha events | grep 'start of db failed on host1.*its unit lacks the part'")
	await("ha status | grep 'data is down'")
	labtest.Shell(t, l, "host1", wants("new")+"; ha node online host2")
	await("ha is data started")
	labtest.Shell(t, l, "host1", "ha resource cleanup data; ha wait")

	t.Log("a part that is replaced while the unit is stopped starts on that host, and not the former one on the spare")
	labtest.Shell(t, l, "host2", "ha resource clear data; ha resource stop db; ha wait; "+wants("newer")+"; ha resource start db; ha wait; systemctl is-active db@newer")
	await("ha ready | grep 'its unit has the part db@new.service'")
	labtest.Shell(t, l, "host1", wants("newer"))
	await("ha is data started && ha ready")
}
