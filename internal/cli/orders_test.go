package cli_test

import (
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// The agent's stop waits while /run/hold exists, and its start fails while /run/broken does.
const gateAgent = `#!/bin/sh
case "$1" in
meta-data) echo '<resource-agent name="gate"><parameters/></resource-agent>' ;;
start) [ ! -e /run/broken ] && touch /run/gate && echo start >>/run/starts ;;
stop) while [ -e /run/hold ]; do sleep 0.1; done; rm -f /run/gate ;;
monitor) [ -e /run/gate ] || exit 7 ;;
esac
`

const gateConfig = `
resource "app" {
  agent = "ocf:test:gate"
  op "monitor" { interval = "1s" }
  op "stop" { timeout = "2m" }
}
location "home" {
  resource = "app"
  node     = "host2"
  score    = 100
}
location "never" {
  resource = "app"
  node     = "host3"
  score    = "-infinity"
}
`

func TestOrdersOnACluster(t *testing.T) {
	tier.CI(t)
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 1})
	if err := l.Form(t.Context(), "normal"); err != nil {
		t.Fatal(err)
	}
	h := &host{t, l, "host1"}
	for _, node := range l.Nodes() {
		h.at(node).write("/tmp/gate", gateAgent)
		h.at(node).shell("install -D /tmp/gate /usr/lib/ocf/resource.d/test/gate")
	}
	h.write("/tmp/app.hcl", l.BaseConfig("normal")+gateConfig)
	h.run("apply", "-y", "/tmp/app.hcl")
	h.say(0, "", "wait app started --on host2")
	h.say(0, "", "wait")
	for _, part := range []func(*host){dryRuns, maintenanceOnAndOff, replacedToken, drillOfACrash, standbyOutcomes, restartOutlivesItsClient} {
		part(h)
	}
}

func replacedToken(h *host) {
	for _, replaces := range []bool{false, true} {
		code, _, stderr := h.try("access", "grant", "prom", "--token")
		if code != 0 || strings.Contains(stderr, `the former token "prom" no longer works`) != replaces {
			h.t.Errorf("a grant that replaces a token (%v) exits with %d: %s", replaces, code, stderr)
		}
	}
}

func maintenanceOnAndOff(h *host) {
	h.say(0, "RESOURCE|app", "resource list")
	for _, form := range []string{"cluster maintenance WORD", "node maintenance host1 WORD", "resource maintenance WORD app"} {
		for _, x := range []struct {
			word        string
			code, holds int
		}{{"of", 2, 0}, {"on --for 1h", 0, 1}, {"off --dry-run", 0, 1}, {"off --for 1h", 2, 1}, {"off", 0, 0}} {
			line := strings.Replace(form, "WORD", x.word, 1)
			if h.say(x.code, "", line); len(h.status().Holds) != x.holds {
				h.t.Errorf("after 'ha %s', the overrides are %v", line, h.status().Holds)
			}
		}
	}
	h.say(0, "", "wait")
}

func dryRuns(h *host) {
	h.run("access", "grant", "anna")
	revision, access := h.status().Revision, h.run("access", "list")
	for line, words := range map[string]string{
		"resource restart app": "restart  app  on host2", "resource move app": "host2 -> host1", "resource ban app": "host2 -> host1",
		"resource stop app": "stop  app", "node standby host2": "host2 -> host1", "fence host2": "app", "cluster stop": "stop  app",
		"resource cleanup": "no service is affected", "maintenance on": "no service is affected", "token": "no service is affected",
		"access grant bob --token": "token bob is viewer", "access revoke anna": "user anna would be revoked", "access open health": "health is open",
	} {
		h.say(0, "nothing was changed|"+words, line+" --dry-run")
	}
	if s := h.status(); s.Revision != revision || len(s.Moves)+len(s.Restarts) > 0 || s.Stop != nil || h.run("access", "list") != access {
		h.t.Errorf("a dry run has changed something: %+v", s)
	}
	h.say(0, "app already runs on host2", "resource move app host2")
	h.say(0, "no longer has to stay on host2", "resource clear app")
}

func drillOfACrash(h *host) {
	h.shell("(until [ -e /run/gate ]; do sleep 0.1; done; until ha events | grep -q 'drill watches'; do sleep 0.1; done; rm /run/gate) >/dev/null 2>&1 &")
	h.say(1, "after the takeover, monitor of app failed on host1", "drill app -y --watch 2m")
	h.say(0, "", "resource cleanup app")
	h.say(0, "", "resource move app host2")
	h.say(0, "", "resource clear app")
	h.say(0, "", "wait")
}

func standbyOutcomes(h *host) {
	h.shell("/run/ha/sbin/crm_standby -N host1 -l reboot -v on")
	h.say(0, "", "wait")
	h.say(1, "nothing was changed|no node could run app", "node standby host2 --if-safe")
	h.say(0, "no other node can run app", "node standby host2 --dry-run")
	h.say(0, "warning: no other node can run app", "node standby host2 --wait 0")
	h.say(0, "overrides that are omitted|ha node online host2", "config show")
	h.say(0, "", "wait")
	h.say(0, "no other node has taken over app", "node standby host2")
	h.say(0, "", "node online host2")
	h.say(0, "", "wait app started --on host2")
	h.say(0, "warning: no other node can run app", "node standby host2")
	h.say(0, "", "node online host2")
	h.say(0, "", "wait app started --on host2")
	h.say(0, "host1 may run resources", "node online host1")

	h.shell("touch /run/broken")
	h.say(3, "app did not start on another node|the standby was withdrawn", "node standby host2 --if-safe")
	h.say(0, "", "wait app started --on host2")
	h.say(0, "", "resource move app host2")
	h.say(0, "", "resource cleanup app")
	h.say(0, "", "wait")
	h.say(3, "host2 is in standby|app did not start on another node", "node standby host2")
	h.say(1, "no other node has taken over app", "node standby host2 --if-safe")
	h.say(3, "app did not start on another node", "node standby host2")
	h.say(0, "no other node has taken over app", "node standby host2 --dry-run")
	h.shell("rm /run/broken")
	h.say(0, "", "node online host2")
	h.say(0, "", "wait app started --on host2")
	h.say(0, "host2 is in standby", "node standby host2") // the failure keeps app off host1
	h.say(0, "", "node online host2")
	h.say(0, "", "wait app started --on host2")
	h.say(0, "", "wait")
}

func restartOutlivesItsClient(h *host) {
	owner := h.at("host2")
	owner.shell("touch /run/hold; rm /run/starts")
	h.at("host3").shell("ha resource restart app >/dev/null 2>&1 &")
	h.await("app is stopping", func(s *client.Status) bool { return len(s.Restarts) == 1 })
	h.say(1, "under way", "resource restart app")
	if err := h.lab.Crash("host3"); err != nil {
		h.t.Fatal(err)
	}
	owner.shell("rm /run/hold")
	h.await("the restart has ended", func(s *client.Status) bool {
		return len(s.Restarts) == 0 && slices.Contains(s.Nodes[1].Running, "app")
	})
	if starts := owner.shell("cat /run/starts"); strings.Count(starts, "start") != 1 {
		h.t.Errorf("app was started %d times", strings.Count(starts, "start"))
	}
}
