package lab_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// checkedServer is a server whose check fails on a host while that has the file /run/broken.
func checkedServer(onFail string) string {
	return lab.ProcessServer + fmt.Sprintf(`  op "start" { timeout = "3s" }
  op "monitor" { interval = "10s" }
  check {
    command  = "test ! -e /run/broken"
    interval = "200ms"
    timeout  = "20s"
    on_fail  = %q
  }
`, onFail)
}

func breakOn(t *testing.T, l *lab.Lab, hosts ...string) {
	t.Helper()
	for _, host := range l.Nodes() {
		labtest.Shell(t, l, host, map[bool]string{true: "touch", false: "rm -f"}[slices.Contains(hosts, host)]+" /run/broken")
	}
}

func hasProblem(code string) func(*client.Status) bool {
	return func(s *client.Status) bool {
		return slices.ContainsFunc(s.Warnings, func(w client.Warning) bool { return w.Code == code })
	}
}

func wantOutput(t *testing.T, l *lab.Lab, args string, want ...string) {
	t.Helper()
	out := labtest.Shell(t, l, "host1", "ha "+args+" 2>&1 || echo exit $?")
	if slices.ContainsFunc(want, func(w string) bool { return !strings.Contains(out, w) }) {
		t.Errorf("ha %s does not show %q:\n%s", args, want, out)
	}
}

// TestAnUnhealthyServiceMovesAndRecovers: a restart does not help on one node, and then on none.
func TestAnUnhealthyServiceMovesAndRecovers(t *testing.T) {
	tier.Quick(t)
	t.Parallel()
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 2})
	must(t, l.Form(t.Context(), "normal"))
	must(t, l.Apply(t.Context(), l.BaseConfig("normal")+lab.ServiceConfig(lab.ProcessServer)))
	first := lab.ServedBy(awaitWhole(t, l))
	wantOutput(t, l, "ready", "whether site-web works, and not only runs")

	server := serverPID(t, l, first)
	breakOn(t, l, first)
	checked := l.BaseConfig("normal") + lab.ServiceConfig(checkedServer("restart"))
	if err := l.Apply(t.Context(), checked); err == nil || !strings.Contains(err.Error(), "a new check fails, and would restart it: test exited with 1") {
		t.Fatalf("a check that fails is applied: %v", err)
	}
	breakOn(t, l)
	must(t, l.Apply(t.Context(), checked))
	if awaitWhole(t, l); serverPID(t, l, first) != server {
		t.Error("adding a check has restarted the server")
	}

	breakOn(t, l, first)
	second := lab.ServedBy(awaitElsewhere(t, l, first))
	wantOutput(t, l, "explain site-web", first+" is unfit: the start of site-web has failed there", "test exited with 1")

	breakOn(t, l, l.Nodes()...)
	await(t, l, "two starts have failed on the last node", func(s *client.Status) bool {
		return slices.ContainsFunc(s.Failures, func(f client.Failure) bool { return f.Node == second && f.Operation == "start" && f.Count != "1" })
	})
	wantOutput(t, l, "check", "exit 2")
	breakOn(t, l)
	if s := await(t, l, "it recovers", func(s *client.Status) bool { return lab.ServedBy(s) != "" && !hasProblem("unhealthy")(s) }); lab.ServedBy(s) != second {
		t.Errorf("it has left %s although no node was better", second)
	}
	wantOutput(t, l, "availability site", "test exited with 1")
}

// The cluster repeats such a start without end, so the command cannot wait for it to give up.
func TestAStandbyReportsAStartThatNeverPassesItsChecks(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 2})
	must(t, l.Form(t.Context(), "normal"))
	must(t, l.Apply(t.Context(), l.BaseConfig("normal")+lab.ServiceConfig(checkedServer("restart"))))
	holder := lab.ServedBy(awaitWhole(t, l))
	breakOn(t, l, slices.DeleteFunc(l.Nodes(), func(node string) bool { return node == holder })...)
	wantOutput(t, l, "node standby --wait 15s "+holder, "site did not start on another node", "exit 3")
	wantOutput(t, l, "node standby --if-safe "+holder, "no other node has taken over site", "exit 1")

	labtest.Shell(t, l, "host1", "ha node online "+holder)
	await(t, l, "it is back", func(s *client.Status) bool { return lab.ServedBy(s) == holder })
	wantOutput(t, l, "resource ban site", "the start of site-web has failed there", "exit 1")
}

func TestAUnitThatDiesBeforeItsChecksPassFailsItsStart(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 1, Links: 1})
	must(t, l.Form(t.Context(), "normal"))
	labtest.Shell(t, l, "host1", `printf '[Service]\nExecStart=/bin/sleep infinity\nTimeoutStartSec=1h\n' >/etc/systemd/system/app.service; systemctl daemon-reload`)
	must(t, l.Apply(t.Context(), l.BaseConfig("normal")+`resource "app" {
  agent = "systemd:app"
  check { tcp = 81 }
}`))
	prints(t, l, patience, "host1", "ha status", "waits for its checks to pass")
	labtest.Shell(t, l, "host1", "systemctl kill -s KILL app")
	prints(t, l, patience, "host1", "ha events", "start of app failed.*exited before its checks had passed")
}

// TestAnAddressFollowsHealthAndGateway: it moves only if another node is better.
func TestAnAddressFollowsHealthAndGateway(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 2, Gateway: true})
	must(t, l.Form(t.Context(), "normal"))
	configuration := l.BaseConfig("normal") + fmt.Sprintf(`
resource "server" {
%s}
clone "web" { resource = "server" }
resource "ip" {
  agent  = "ha:ip"
  params = { address = "10.77.1.100/24", serves = "web" }
}
`, checkedServer("withdraw"))
	must(t, l.Apply(t.Context(), configuration))
	on := func(node string) func(*client.Status) bool {
		return func(s *client.Status) bool { return lab.PlaceOf(s, "ip") == node }
	}
	stays := func(node string, long time.Duration) {
		t.Helper()
		labtest.Holds(t, long, "the address stays on "+node, func() bool {
			s, err := l.ClusterStatus(t.Context())
			return err == nil && on(node)(s)
		})
	}
	first := lab.PlaceOf(await(t, l, "all runs", func(s *client.Status) bool { return !on("")(s) && len(s.Services[0].On) == 2 }), "ip")
	second := otherThan(l, first)

	breakOn(t, l, first)
	await(t, l, "the address leaves the unhealthy instance", on(second))
	wantOutput(t, l, "status", first+" (unhealthy)", "server on "+first+" is unhealthy: test exited with 1")
	breakOn(t, l, first, second)
	await(t, l, "the service is down", hasProblem("not-running"))
	stays(second, 2*time.Second)
	wantOutput(t, l, "availability web", "is unhealthy: test exited with 1")
	breakOn(t, l, second)
	await(t, l, "the address goes to the instance that recovers", on(first))
	breakOn(t, l)
	await(t, l, "all is well", func(s *client.Status) bool { return !hasProblem("unhealthy")(s) })

	for _, host := range []string{first, second} {
		must(t, l.Cut(lab.Cut{Host: host, Peer: lab.Gateway, Direction: lab.Both}))
	}
	await(t, l, "the gateway is missed", hasProblem("gateway-down"))
	stays(first, 2*time.Second)
	must(t, l.Heal(second))
	await(t, l, "the address goes to the node that reaches the gateway", on(second))
	wantOutput(t, l, "status", first+" gets no answer from the gateway 10.77.1.253")
	labtest.Shell(t, l, first, lab.SignalDaemon("HUP"))
	labtest.Holds(t, 4*time.Second, "a new daemon does not forget the gateway", func() bool {
		s, err := l.StatusOn(t.Context(), second)
		return err == nil && (hasProblem("no-gateway")(s) || !l.AllOnline(s))
	})
	await(t, l, "it is back", func(s *client.Status) bool { return l.AllOnline(s) && hasProblem("no-gateway")(s) })
	must(t, l.Heal(first))
	await(t, l, "the problem ends", func(s *client.Status) bool { return !hasProblem("no-gateway")(s) })

	must(t, l.Apply(t.Context(), strings.NewReplacer("withdraw", "restart", `"3s"`, `"1h"`).Replace(configuration)))
	breakOn(t, l, second)
	await(t, l, "the address does not wait for a restart that does not help", on(first))
	waiting := func() string { return serverPID(t, l, second) }
	await(t, l, "its start waits", func(s *client.Status) bool {
		return slices.Equal(s.Resources[1].Members[0].Starting, []string{second}) && waiting() != ""
	})
	server := waiting()
	labtest.Shell(t, l, second, lab.SignalDaemon("HUP"))
	labtest.Holds(t, 3*time.Second, "a new daemon goes on waiting", func() bool { return waiting() == server })
	labtest.Output(t, l, first, "ha", "node", "standby", second)
	await(t, l, "the standby ends the wait", func(*client.Status) bool { return waiting() == "" })
}

// checkedRows are the rows of TestGreyFailures that need a health check or the gateway probe.
var checkedRows = []greyCase{
	{name: "server hangs", spec: threeNodes, run: func(g *grey) {
		g.reconfigure(lab.ServiceConfig(lab.ProcessServer + "  check { http = \"/\" }\n"))
		named := g.lookFor("GET / timed out", time.Minute)
		labtest.Shell(g.t, g.lab, g.serving, "kill -STOP "+serverPID(g.t, g.lab, g.serving))
		g.recovers(named, "GET / timed out")
		g.fencedAtMostOnce()
	}},
	{name: "data disk fails", spec: threeNodes, run: func(g *grey) {
		g.mountData()
		named := g.lookFor("a write to /srv/data failed", time.Minute)
		const shutDown = "import fcntl, os, struct; fcntl.ioctl(os.open('/srv/data', 0), 0x8004587D, struct.pack('I', 2))" // FS_IOC_SHUTDOWN
		labtest.Output(g.t, g.lab, g.serving, "python3", "-c", shutDown)
		g.recovers(named, "a write to /srv/data failed")
		g.fencedAtMostOnce()
	}},
	{name: "data disk hangs", spec: threeNodes, run: func(g *grey) {
		g.mountData()
		named := g.lookFor("a write to /srv/data has taken", time.Minute)
		labtest.Output(g.t, g.lab, g.serving, "fsfreeze", "--freeze", "/srv/data")
		await(g.t, g.lab, "the hang is noticed", hasProblem("storage"))
		labtest.Eventually(g.t, 2*patience, "the recovery begins", func() bool { return g.serverNow() != g.server })
		// Hosts share a kernel, so not even fencing ends a write that hangs.
		labtest.Output(g.t, g.lab, g.serving, "fsfreeze", "--unfreeze", "/srv/data")
		g.recovers(named, "a write to /srv/data timed out")
	}},
	{name: "clients' link", spec: lab.Spec{Nodes: 3, Links: 2, Gateway: true}, run: func(g *grey) {
		g.watch(5 * time.Second) // until every node knows the gateway
		must(g.t, g.lab.Loss(g.serving, 1, lab.Both, 100))
		awaitElsewhere(g.t, g.lab, g.serving)
		g.served()
		g.fencedAtMostOnce()
		g.downtime(5 * time.Second)
	}},
}

func (g *grey) reconfigure(service string) {
	must(g.t, g.lab.Apply(g.t.Context(), g.lab.BaseConfig("normal")+service))
	labtest.Output(g.t, g.lab, g.serving, "ha", "wait")
	g.serving = lab.ServedBy(awaitWhole(g.t, g.lab))
	g.server = g.serverNow()
}

// mountData puts the service on a shared disk with a path check.
func (g *grey) mountData() {
	labtest.NeedPrograms(g.t, "mkfs.ext4", "losetup", "fsfreeze", "python3")
	if os.Geteuid() != 0 {
		g.t.Skip("a loop device needs root")
	}
	image := filepath.Join(g.t.TempDir(), "data.img")
	must(g.t, exec.Command("mkfs.ext4", "-q", image, "32M").Run())
	out, err := exec.Command("losetup", "--find", "--show", image).Output()
	must(g.t, err)
	device := strings.TrimSpace(string(out))
	g.t.Cleanup(func() { must(g.t, exec.Command("losetup", "--detach", device).Run()) })
	g.reconfigure(strings.Replace(lab.ServiceConfig(lab.ProcessServer), "members = [", `members = ["data", `, 1) + fmt.Sprintf(`
resource "data" {
  agent  = "ocf:heartbeat:Filesystem"
  params = { device = %q, directory = "/srv/data", fstype = "ext4" }
  check { path = "/srv/data" }
}
`, device))
}

// recovers checks that the fault was named in time, the service was restarted, and the outage is on record.
func (g *grey) recovers(named func(time.Duration), cause string) {
	labtest.Eventually(g.t, 2*patience, "the server is replaced", func() bool { return g.serverNow() != g.server })
	awaitWhole(g.t, g.lab)
	g.served()
	named(15 * time.Second)
	wantOutput(g.t, g.lab, "availability site", cause)
	g.downtime(noGoal)
}
