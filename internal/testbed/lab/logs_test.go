package lab_test

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// TestResourceLogs reads and follows the log of a process from another node.
func TestResourceLogs(t *testing.T) {
	tier.CI(t)
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 1})
	for _, host := range l.Nodes() {
		labtest.Shell(t, l, host, "mkfifo /run/say")
	}
	must(t, l.Form(t.Context(), "patient"))
	must(t, l.Apply(t.Context(), l.BaseConfig("patient")+`
resource "app" {
  agent  = "ha:process"
  params = { command = "echo started on $(hostname); exec cat 0<>/run/say", shell = true }
}
location "app-on-host2" {
  resource = "app"
  node     = "host2"
  score    = 100
}
`))
	onHost1 := func(script string) string { return labtest.Shell(t, l, "host1", script) }
	shows := func(script, want string) {
		t.Helper()
		var out string
		defer func() {
			if t.Failed() {
				t.Logf("%s ends with:\n%s", script, out[max(0, len(out)-2000):])
			}
		}()
		labtest.Eventually(t, time.Minute, want, func() bool {
			out = onHost1("{ " + script + "; } 2>&1 && echo done || echo failed")
			return strings.Contains(out, want)
		})
	}
	const logs = "ha resource logs app"
	onHost1("ha wait")
	labtest.Shell(t, l, "host2", `printf 'pri\033[2Jvate\n' >/run/say`)
	shows(logs+" --json -n 1", `"text":"private"`)

	for range 8 {
		onHost1("setsid " + logs + " -f -n 1 </dev/null >$(mktemp /run/follower.XXX) 2>&1 &")
	}
	shows("cat /run/follower.* | grep -cx private", "8")
	shows(logs+" -f", "8 clients already follow logs")
	const followed = "cat $(ls /run/follower.* | head -1)"

	labtest.Shell(t, l, "host2", `{ seq -f %01000g 1100; echo before rotation; } >/run/say`)
	labtest.Eventually(t, time.Minute, "the rotation", func() bool {
		return labtest.Shell(t, l, "host2", "cd /run/ha/process; test -e app.log.old && test $(stat -c %s app.log) -lt 1000000 && echo yes || true") != ""
	})
	labtest.Shell(t, l, "host2", "echo after rotation >/run/say")
	shows(followed, "after rotation\n")

	onHost1("ha resource move app host1")
	shows(followed, "-- app has stopped on host2\n")
	shows(followed, "-- app now runs on host1 (/run/ha/process/app.log)\nstarted on host1\n")
	onHost1("ha resource move app host2")
	shows(logs+" -n 1", "started on host2")
	onHost1("ha resource stop app; ha wait")
	shows(logs+" -n 2", "-- app is not running on host2 (/run/ha/process/app.log)\nafter rotation\nstarted on host2\n")
	shows(logs+" --node host1", "started on host1")

	onHost1("ha access grant nobody --role operator")
	shows("setpriv --reuid nobody --regid nogroup --clear-groups /usr/sbin/"+logs, "needs the role admin")
	if found := onHost1("grep -rl 'after rotation' /var/lib/ha || true"); found != "" {
		t.Errorf("log lines are in the replicated state: %s", found)
	}
}
