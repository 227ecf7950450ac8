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
		labtest.Shell(t, l, host, wants("old"))
	}
	must(t, l.Form(t.Context(), "patient"))
	must(t, l.Apply(t.Context(), l.BaseConfig("patient")+`resource "db" { agent = "systemd:db" }`))
	await := func(command string) {
		t.Helper()
		_, err := l.Await(t.Context(), 6*time.Minute, command, func(*client.Status) bool {
			return labtest.Shell(t, l, "host1", "{ "+command+"; } >/dev/null 2>&1 || echo not yet") == ""
		})
		must(t, err)
	}
	labtest.Shell(t, l, "host1", "ha wait db started; ha resource move db host1; ha wait; ha ready")

	labtest.Shell(t, l, "host1", "ha resource stop db; ha wait; "+wants("new")+"; ha resource start db; ha wait db started; systemctl is-active db@new")
	const lacks = "db.service lacks the part db@new.service, which runs on host1"
	await("ha ready | grep '" + lacks + "'")
	await("ha status | grep 'db is at risk.*" + lacks + "'")
	labtest.Shell(t, l, "host1", "! ha resource move db host2")

	labtest.Shell(t, l, "host2", wants("new"))
	labtest.Shell(t, l, "host1", "ha resource move db host2; ha wait; ha ready")
	labtest.Shell(t, l, "host2", "systemctl is-active db@new")
}
