package lab_test

import (
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// The daemon is protected and its service is not, also after a reload, and it works while its log is blocked.
func TestOnlyTheDaemonIsProtected(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	l := labtest.Up(t, lab.Spec{Nodes: 1, Links: 1, HostFaults: true})
	sh := func(script string) string { return labtest.Shell(t, l, "host1", script) }
	if sh("nice -n -40 nice 2>/dev/null") != "-20" {
		t.Skip("needs CAP_SYS_NICE")
	}
	must(t, l.Form(t.Context(), "patient"))
	must(t, l.Apply(t.Context(), `cluster "`+l.Spec.Name+`" {
  detection = "patient"
  fencing   = false
}
resource "web" {
  agent  = "ha:process"
  params = { command = "/usr/sbin/ha-lab-server 80", ready_command = "sh -c 'nice >>/tmp/check-nice'" }
}`))
	const daemon = `$(pgrep -ofx '(/usr/sbin/)?ha daemon')`
	check := func(when string) {
		await(t, l, "the service runs", func(s *client.Status) bool { return len(s.Resources) == 1 && s.Resources[0].State == "started" })
		niceness := func(pid string) string { // of all threads
			return sh(`cut -d' ' -f19 /proc/` + pid + `/task/*/stat 2>/dev/null | sort -u`)
		}
		if own, service, ready := niceness(daemon), niceness("$(pgrep -fx '/usr/sbin/ha-lab-server 80')"), sh("sort -u /tmp/check-nice"); own != "-20" || service != "0" || ready != "0" {
			t.Errorf("%s the daemon has niceness %q, the service %q, and its check %q", when, own, service, ready)
		}
		if locked := sh("grep VmLck /proc/" + daemon + "/status"); strings.HasSuffix(locked, " 0 kB") {
			t.Errorf("%s no memory is locked", when)
		}
	}
	check("at first")

	sh("kill -HUP " + daemon)
	labtest.Eventually(t, patience, "the daemon has restarted", func() bool { return sh("grep -c 'incarnation=2' /var/log/ha.log || true") != "0" })
	await(t, l, "the node is online", l.AllOnline)
	must(t, l.Inject("host1", lab.Fault{Kind: lab.BlockedLog}))
	sh("timeout -k 1 30 ha resource restart web")
	check("after a reload")
}
