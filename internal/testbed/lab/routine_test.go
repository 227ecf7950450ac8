package lab_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
	"linuxha/internal/view/health"
)

// TestRoutineWork: what happens to a healthy cluster of units in any month costs no host.
func TestRoutineWork(t *testing.T) {
	tier.CI(t)
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})
	for _, host := range l.Nodes() {
		labtest.Shell(t, l, host, `cd /etc/systemd/system
printf '[Service]\nExecStart=/bin/sh -c "test -e /etc/broken || exec sleep infinity; sleep 0.5; exit 1"\n' >app.service
printf '[Service]\nExecStart=/bin/sleep infinity\nExecStop=/bin/sleep 22\n' >slow.service
systemctl daemon-reload`)
	}
	must(t, l.Form(t.Context(), "patient"))
	apply := func(resources string) error { return l.Apply(t.Context(), l.BaseConfig("patient")+resources) }
	ha := func(t *testing.T, args string) string { return labtest.Shell(t, l, "host1", "ha "+args) }
	await := func(t *testing.T, what string, condition func(*client.Status) bool) {
		t.Helper()
		_, err := l.Await(t.Context(), 2*time.Minute, what, condition)
		must(t, err)
	}
	warns := func(code, text string) func(*client.Status) bool {
		return func(s *client.Status) bool {
			return slices.ContainsFunc(s.Warnings, func(w client.Warning) bool { return w.Code == code && strings.Contains(w.Text, text) })
		}
	}

	t.Run("a short timeout is pointed out", func(t *testing.T) {
		file := l.BaseConfig("patient") + "resource \"slow\" {\n  agent = \"systemd:slow\"\n  op \"stop\" { timeout = \"30s\" }\n}\n"
		out := labtest.Shell(t, l, "host1", "cat >/tmp/short.hcl <<'END'\n"+file+"END\nha plan /tmp/short.hcl 2>&1 || true")
		if !strings.Contains(out, "stop timeout of 30s is shorter than TimeoutStopSec=") || strings.Contains(out, "start timeout") {
			t.Error(out)
		}
	})

	const vip = "resource \"vip\" {\n  agent  = \"ha:ip\"\n  params = { address = \"192.0.2.1/24\", link = \"link1\" }\n}\n"
	t.Run("a host's own address", func(t *testing.T) {
		labtest.Shell(t, l, "host2", "ip address add 192.0.2.1/24 dev link1")
		if err := apply(vip); err == nil || !strings.Contains(err.Error(), "on host2: 192.0.2.1 is the host's own address") {
			t.Fatalf("a new resource: %v", err)
		}
		labtest.Shell(t, l, "host2", "ip address del 192.0.2.1/24 dev link1")
		must(t, apply(strings.Replace(vip, "\n}", "\n  meta = { target_role = \"Stopped\" }\n}", 1)))
		ha(t, "wait")
		labtest.Shell(t, l, "host2", "ip address add 192.0.2.1/24 dev link1")
		await(t, "a stored resource is reported", warns("own-address", "host2"))
		ha(t, "resource probe vip; ha wait")
		labtest.Shell(t, l, "host2", "ip address del 192.0.2.1/24 dev link1") // fails if the cluster has removed it
		ha(t, "resource probe vip; ha wait")
	})

	const app = "resource \"app\" { agent = \"systemd:app\" }\nlocation \"home\" {\n  resource = \"app\"\n  node     = \"host2\"\n  score    = infinity\n}\n"
	on := func(id, host string) func(*client.Status) bool {
		return func(s *client.Status) bool { return lab.PlaceOf(s, id) == host }
	}
	t.Run("a crash loop", func(t *testing.T) {
		labtest.Shell(t, l, "host2", "touch /etc/broken")
		must(t, apply(vip+app))
		await(t, "it is reported", warns(health.CrashLoop, "app has crashed repeatedly on host2 (3 times"))
		await(t, "it moves", on("app", "host1"))
		if out := ha(t, "explain app"); !strings.Contains(out, "host2 cannot run it, because a crash loop forbids it") || !strings.Contains(out, "crashed repeatedly") {
			t.Error(out)
		}
		ha(t, "node standby host1 --wait 0")
		await(t, "it backs off on the last node", warns(health.CrashLoop, "restarts there back off"))
		labtest.Shell(t, l, "host2", "rm /etc/broken")
		await(t, "it runs on the last node", on("app", "host2"))
		ha(t, "resource cleanup app; ha node online host1")
		await(t, "a cleanup ends the warning", func(s *client.Status) bool { return !warns(health.CrashLoop, "")(s) })
	})

	t.Run("a rename", func(t *testing.T) {
		must(t, apply(vip+app))
		ha(t, "wait")
		must(t, apply(strings.NewReplacer(`"vip"`, `"address"`, `"app"`, `"shop"`).Replace(vip+app)))
		ha(t, "wait; ha wait shop started; ha wait address started")
		labtest.Shell(t, l, "host2", "systemctl is-active app")
		if status := ha(t, "status"); strings.Contains(status, "FAILED") {
			t.Error(status)
		}
	})

	t.Run("removed resources stop in order", func(t *testing.T) {
		// Like a mount, the first member cannot stop while the second one runs.
		const agent = `#!/bin/sh
me=${0##*/}
case $1 in
meta-data) echo "<resource-agent name='$me'><parameters/><actions/></resource-agent>" ;;
start) touch /run/$me.up ;;
monitor) [ -e /run/$me.up ] || exit 7 ;;
stop) if [ $me = user ]; then sleep 1; else [ ! -e /run/user.up ]; fi && rm -f /run/$me.up ;;
esac
`
		for _, host := range l.Nodes() {
			must(t, l.WriteFile(t.Context(), host, "/run/agent", agent))
			labtest.Shell(t, l, host, "for a in mount user; do install -D /run/agent /usr/lib/ocf/resource.d/lab/$a; done")
		}
		const pair = "resource %[1]q { agent = \"ocf:lab:mount\" }\nresource %[2]q { agent = \"ocf:lab:user\" }\n"
		for _, tie := range []string{
			"group \"g\" { members = [%[1]q, %[2]q] }\n",
			"order \"o\" {\n first = %[1]q\n then = %[2]q\n}\ncolocation \"c\" {\n resource = %[2]q\n with = %[1]q\n score = infinity\n}\n",
		} {
			for _, names := range [][2]string{{"fs", "web"}, {"fs2", "web"}, {"fs2", "web2"}, {"fs3", "web3"}} {
				must(t, apply(fmt.Sprintf(pair+tie, names[0], names[1])))
				ha(t, "wait; ha wait "+names[1]+" started")
			}
			must(t, apply(""))
			ha(t, "wait")
		}
		must(t, apply(fmt.Sprintf(pair, "fs", "web")+vip+`group "g" { members = ["fs", "vip", "web"] }`))
		ha(t, "wait; ha wait web started")
		ha(t, "resource maintenance g")
		if err := apply(fmt.Sprintf(pair, "fs2", "web") + vip + `group "g" { members = ["fs2", "vip", "web"] }`); err == nil || !strings.Contains(err.Error(), "first run: ha resource ready g") {
			t.Fatalf("a rename in maintenance: %v", err)
		}
		ha(t, "resource ready g; ha wait")
		must(t, apply(vip+`group "g" { members = ["vip"] }`))
		if events := ha(t, "wait; ha events"); strings.Contains(events, " of fs") || strings.Contains(events, " of web") {
			t.Error(events)
		}
	})

	t.Run("a slow stop", func(t *testing.T) {
		tier.Release(t)
		must(t, apply(vip+app+`resource "slow" { agent = "systemd:slow" }`+"\n"))
		ha(t, "wait slow started; ha resource stop slow; ha wait slow stopped")
		if events := ha(t, "events"); strings.Contains(events, "stop of slow") {
			t.Error(events)
		}
	})

	if history := ha(t, "fence history --json"); strings.Contains(history, "host") {
		t.Errorf("a host was fenced: %s", history)
	}
}
