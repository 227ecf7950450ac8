package lab_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// codeAgent keeps the exit code of its monitor in /run/RESOURCE and its starts in /run/starts.
// Its stop lasts for as long as /run/hold exists.
const codeAgent = `#!/bin/sh
code=/run/${OCF_RESOURCE_INSTANCE%:*}
case $1 in
meta-data) echo '<resource-agent name="code"><version>1.0</version><actions><action name="start" timeout="20"/><action name="stop" timeout="120"/><action name="promote" timeout="20"/><action name="demote" timeout="20"/><action name="monitor" timeout="20" interval="10"/></actions></resource-agent>';;
start) echo 0 >$code; echo $code >>/run/starts;;
promote) echo 8 >$code;;
demote) echo 0 >$code;;
stop) while [ -e /run/hold ]; do echo held >/run/hold-seen; sleep 0.05; done; rm -f $code;;
monitor) exit $(cat $code 2>/dev/null || echo 7);;
*) exit 3;;
esac`

// TestBlackBox uses only commands, routes and configuration that release 0.4 has, so that
// HA_BINARY can name that release or any later one. Each subtest has its own lab.
func TestBlackBox(t *testing.T) {
	tier.Quick(t)
	labtest.NeedPrograms(t, "curl")
	const (
		curl = `curl -s -w ' HTTP %{http_code}' --unix-socket /run/ha/ha.sock http://localhost`
		app  = `resource "app" { agent = "ocf:lab:code" }` + "\n"
		site = app + `resource "web" { agent = "ocf:lab:code" }` + "\n" + `resource "proxy" { agent = "ocf:lab:code" }` + "\n" +
			`group "site" { members = ["app", "web", "proxy"] }` + "\n"
		health = `ha status --exit-code >/dev/null; echo status=$?; ha check >/dev/null; echo check=$?; said=$(ha ready); echo ready=$?; echo "$said" | head -n 1`
	)
	t.Run("one BMC for several hosts is rejected", func(t *testing.T) {
		l := formWithCodeAgent(t, "")
		for _, node := range l.Nodes() {
			program(t, l, node, "fence_ipmilan", strings.Replace(agentScript("", ""), "<parameters>", `<parameters><parameter name="ip"><content type="string"/></parameter>`, 1))
		}
		must(t, l.WriteFile(t.Context(), "host1", "/tmp/bmc.hcl", l.BaseConfig("normal")+`fence_device "bmc" {
  agent  = "fence_ipmilan"
  params = { ip = "127.0.0.1" }
  hosts  = { host1 = "1", host2 = "2", host3 = "3" }
}`))
		prints(t, l, 0, "host1", "ha apply --yes /tmp/bmc.hcl; echo exit=$?", `the BMC at 127.0.0.1.* exit=[^0]`)
	})
	t.Run("a restart outlives the host of its client", func(t *testing.T) {
		l := formWithCodeAgent(t, app+locationOf("app", "node ne host2", `score = "-infinity"`))
		labtest.Output(t, l, "host2", "sh", "-ec", "ha wait app started; touch /run/hold")
		begin(t, l, "host3", "ha resource restart app")
		prints(t, l, patience, "host2", "cat /run/hold-seen", "^held$")
		must(t, l.Crash("host3"))
		labtest.Output(t, l, "host2", "rm", "/run/hold")
		prints(t, l, patience, "host2", "echo starts=$(wc -l </run/starts); ha is app started; echo started=$?", "^starts=2 .*started=0$")
	})
	t.Run("a degraded primary is still the primary", func(t *testing.T) {
		l := formWithCodeAgent(t, app+"clone \"db\" {\n resource = \"app\"\n promotable = true\n}\n"+locationOf("db", "node eq host1", "score = 100\n role = \"promoted\""))
		const roles = "for role in promoted unpromoted; do echo $role $(" + curl + "/v1/resources/db/here?role=$role -o /dev/null); done"
		const primary = "^promoted HTTP 200 unpromoted HTTP 503$"
		prints(t, l, patience, "host1", roles, primary)
		labtest.Output(t, l, "host1", "sh", "-ec", "ha wait; echo 191 >/run/app; ha resource probe db; ha wait")
		prints(t, l, patience, "host1", curl+"/v1/state", `"rc": ?191`)
		prints(t, l, patience, "host1", roles, primary)
	})
	t.Run("standby by crm_standby is shown", func(t *testing.T) {
		l := formWithCodeAgent(t, "")
		labtest.Output(t, l, "host1", "/run/ha/sbin/crm_standby", "-N", "host2", "-v", "on")
		prints(t, l, patience, "host1", "ha status | grep '^ *host2 '; ha is host2 standby; echo is=$?", "standby.* is=0$")
	})
	t.Run("a configured witness is shown", func(t *testing.T) {
		l := formWithCodeAgent(t, `node "host3" { witness = true }`)
		prints(t, l, patience, "host1", "ha status | grep '^ *host3 '", "witness")
	})
	t.Run("a service without a place is an outage in every output", func(t *testing.T) {
		l := formWithCodeAgent(t, site+locationOf("site", "not_defined attr.pingd", `score = "-infinity"`))
		labtest.Output(t, l, "host1", "ha", "wait", "site", "stopped")
		prints(t, l, patience, "host1", health, "^status=3 check=2 ready=3 ")
	})
	t.Run("a stopped group member is a warning in every output", func(t *testing.T) {
		l := formWithCodeAgent(t, site)
		labtest.Output(t, l, "host1", "sh", "-ec", "ha wait site started; ha resource stop web; ha wait web stopped")
		prints(t, l, patience, "host1", health, "^status=0 check=1 ready=0 .*web.* stopped")
	})
	t.Run("the last usable node cannot be banned by the API either", func(t *testing.T) {
		l := formWithCodeAgent(t, app+locationOf("app", "node ne host2", `score = "-infinity"`))
		labtest.Output(t, l, "host1", "ha", "wait", "app", "started")
		prints(t, l, 0, "host1", "ha resource ban app host2; echo exit=$?", "no other node can run app.* exit=[^0]")
		prints(t, l, 0, "host1", curl+`/v1/orders -d '{"do": "ban", "resource": "app", "node": "host2"}'`, `no other node can run app.* HTTP 4\d\d$`)
		labtest.Output(t, l, "host1", "sh", "-ec", "ha wait; ha is app started")
	})
}

// formWithCodeAgent makes a cluster of three nodes with codeAgent and these blocks.
func formWithCodeAgent(t *testing.T, blocks string) *lab.Lab {
	t.Helper()
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 2})
	for _, node := range l.Nodes() {
		must(t, l.WriteFile(t.Context(), node, "/tmp/code", codeAgent))
		labtest.Output(t, l, node, "install", "-D", "/tmp/code", "/usr/lib/ocf/resource.d/lab/code")
	}
	must(t, l.Form(t.Context(), "normal"))
	must(t, l.Apply(t.Context(), l.BaseConfig("normal")+blocks))
	return l
}

func locationOf(resource, rule, fields string) string {
	return fmt.Sprintf("location \"where\" {\n resource = %q\n rule = %q\n %s\n}\n", resource, rule, fields)
}

// prints repeats a script until its output, joined into one line, matches the pattern.
// With a limit of 0 the script runs once.
func prints(t *testing.T, l *lab.Lab, limit time.Duration, host, script, pattern string) {
	t.Helper()
	wanted := regexp.MustCompile(pattern)
	var out string
	var err error
	defer func() {
		if !wanted.MatchString(out) {
			t.Logf("got %q (error: %v)", out, err)
		}
	}()
	labtest.Eventually(t, limit, fmt.Sprintf("%s: %s prints %q", host, script, pattern), func() bool {
		out, _, err = l.Output(t.Context(), host, "sh", "-c", "exec 2>&1; "+script)
		out = strings.Join(strings.Fields(out), " ")
		return wanted.MatchString(out)
	})
}
