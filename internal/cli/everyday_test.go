package cli_test

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// say is screen for a command line whose words have no blanks.
func (h *host) say(exit int, words, line string) string {
	h.t.Helper()
	return h.screen(exit, words, strings.Fields(line)...)
}

func (h *host) shell(command string) string {
	h.t.Helper()
	return labtest.Output(h.t, h.lab, h.on, "sh", "-ec", command)
}

func (h *host) at(node string) *host { return &host{h.t, h.lab, node} }

// withSite forms a cluster that serves the lab's site on host1.
func withSite(t *testing.T, spec lab.Spec) *host {
	l := labtest.Up(t, spec)
	if err := l.Form(t.Context(), "normal"); err != nil {
		t.Fatal(err)
	}
	h := &host{t, l, "host1"}
	h.write("/tmp/site.hcl", l.BaseConfig("normal")+lab.ServiceConfig(lab.WebServer))
	h.run("apply", "-y", "/tmp/site.hcl")
	h.run("config", "set", "-y", "location.home.resource=site", "location.home.node=host1", "location.home.score=100")
	h.run("wait")
	h.run("is", "site", "started", "--on", "host1")
	return h
}

func TestEverydayCommands(t *testing.T) {
	tier.CI(t)
	if _, err := os.Stat("/usr/lib/ocf/lib/heartbeat/ocf-shellfuncs"); err != nil {
		t.Skip("the shell library of OCF agents is not installed: resource-agents")
	}
	h := withSite(t, lab.Spec{Nodes: 2, Links: 1})
	agent, err := os.ReadFile("testdata/agent/switch")
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range h.lab.Nodes() {
		h.at(node).write("/tmp/switch", string(agent))
		h.at(node).shell("install -D /tmp/switch /usr/lib/ocf/resource.d/test/switch")
	}
	for _, part := range []func(*host){agentsAndWaiting, bans, agentTests, configurations, completions, reportAndBackup} {
		part(h)
	}
}

func agentsAndWaiting(h *host) {
	h.say(0, "ocf:test:switch  Is on or off", "agent list test:sw")
	h.say(0, `password (string, required)|params = { password = "..." }`, "agent show switch")
	h.say(2, "did you mean ocf:test:switch?", "agent show ocf:test:swich")
	h.shell("touch /run/switch.hold")
	h.shell("ha config set -y resource.door.agent=ocf:test:switch resource.door.params.password=hunter2 " +
		"location.here.resource=door location.here.node=host1 location.here.score=100")
	h.await("it is starting", func(s *client.Status) bool { return slices.Contains(s.Nodes[0].Starting, "door") })
	h.say(1, "still waiting for", "wait --timeout 1s")
	h.say(1, "no: door is starting", "is door stopped")
	h.shell("rm /run/switch.hold")
	h.say(0, "door is started on host1", "wait door started --on host1")
	h.say(2, `did you mean "door"?`, "wait dor started")
	h.say(3, "HA UNKNOWN - unknown flag", "check --nonsense")
}

func bans(h *host) {
	h.say(0, "banned from host1|site is started on host2", "resource ban site")
	h.say(1, "nothing was changed|--force", "resource ban site host2")
	h.say(0, "site is banned from host1", "status")
	h.say(0, "'ha resource clear site host1' ends it", "plan /tmp/site.hcl")
	h.say(0, "site is stopped", "resource ban site host2 --force")
	h.say(2, "HA CRITICAL|site-ip should be running but is not", labtest.Check)
	h.say(0, "site may run on host2 again", "resource clear site host2")
	h.say(0, "", "wait site started --on host2")
	h.say(0, "site may run on host1 again", "resource clear site")
	h.say(0, "", "wait")
	h.say(2, "not a promotable clone", "resource ban site host1 --promoted")
	h.say(2, "from 1s to 366d", "resource ban site --for 0")
}

func agentTests(h *host) {
	h.at("host2").say(0, "monitor of door on host1: success", "resource test door")
	h.say(1, "not running", "resource test door --node host2")
	h.say(0, "success", "resource test site-ip")
	h.say(2, "site is a group", "resource test site")
	h.say(1, "ha resource maintenance door", "resource test door stop")
	h.say(0, "door is in maintenance until", "resource maintenance door")
	h.say(0, "", "wait")
	h.say(1, "would make a second one", "resource test door start --node host2")
	h.say(0, "stop of door on host1: success", "resource test door stop")
	h.say(0, "", "wait")
	h.say(0, "opening with ********|touch /run/switch-door", "resource test door start --node host2 --trace")
	h.say(0, "", "wait door started --on host2")
	h.at("host2").shell("rm /run/switch-door")
	h.say(0, "door is stopped (in maintenance)", "resource probe door")
	h.say(0, "managed again", "resource ready door")
	h.say(0, "", "wait door started --on host1")
	h.say(0, "site-web is started on host1", "resource probe site")
}

func configurations(h *host) {
	before := h.run("config", "show")
	h.say(2, "did you mean resource.door?", "config set -y resource.dor.params.password=x")
	h.say(2, `did you mean "password"?`, "config set -y resource.door.params.pasword=x")
	h.say(0, "- location here", "config unset location.here --dry-run")
	// However fast changes follow each other, the one before the last is known.
	h.shell("for n in 1 2 3; do ha config set -y location.here.score=$n; done; ha config rollback -y")
	h.say(3, "-  score    = 3|+  score    = 2", "config diff --exit-code")
	h.say(0, "back to revision", "config history")
	h.say(2, "revision 99999", "config rollback 99999")
	h.write("/tmp/editor", `! grep hunter "$1" && sed -i 's/= 2$/= 100/' "$1" && $MEANWHILE`)
	if out := h.shell(`MEANWHILE="ha config set -y cluster.batch_limit=9" EDITOR="sh /tmp/editor" ha config edit -y 2>&1 || true`); !strings.Contains(out, "was applied in the meantime") {
		h.t.Errorf("an edit replaces what somebody has applied meanwhile:\n%s", out)
	}
	h.shell(`ha config unset -y cluster.batch_limit; EDITOR="sh /tmp/editor" ha config edit -y`)
	if after := h.run("config", "show"); after != before {
		h.t.Errorf("after the edit:\n%s\nwant:\n%s", after, before)
	}
	for _, line := range []string{"wait", "is site started", "config diff", "link list", "agent list ha:", "agent show ha:ip", "resource test door",
		"resource probe door", "resource ban door host2", "resource clear door", "maintenance off", "config rollback --dry-run"} {
		h.json(strings.Fields(line)...)
	}
}

func completions(h *host) {
	for line, want := range map[string]string{
		"resource ban": "site-web", "resource ban site": "host2", "is door": "promoted", "is host1": "standby", "wait --on": "host2", "resource test door": "validate-all",
		"link change 1": "host2=", "link remove": "10.77.1.1", "config set": "resource.door.params.password=", "config rollback": "back to", "agent show": "ocf:test:switch",
	} {
		if out := h.shell("ha __complete " + line + " ''"); !strings.Contains(out, want) {
			h.t.Errorf("after 'ha %s' there is no %s:\n%s", line, want, out)
		}
	}
}

func reportAndBackup(h *host) {
	other := h.at("host2")
	other.shell("echo 'somebody has logged hunter2' >> /var/log/ha.log")
	h.say(0, "(new)", "config set -y --confirm-within 1h resource.door.params.password=sesame")
	h.say(0, "", "report /tmp/r.tar.gz")
	if all := h.shell("tar xzOf /tmp/r.tar.gz"); strings.Contains(all, "hunter") || strings.Contains(all, "sesame") || !strings.Contains(all, "has logged ********") {
		h.t.Error("the report has a secret, or lacks the log of the other node")
	}
	h.say(0, "rolled back", "config rollback -y")
	h.run("resource", "stop", "door")
	h.run("resource", "ban", "site", "host1")
	before := h.run("config", "show")
	h.run("resource", "ban", "door", "host2", "--for", "1h")
	h.say(0, "with 2 nodes", "backup /tmp/b.json")
	h.say(2, "--force", "backup /tmp/b.json")
	if modes := h.shell("stat -c %a /tmp/b.json /tmp/r.tar.gz; head -c 900 /tmp/b.json > /tmp/cut.json"); modes != "600\n600\n" {
		h.t.Errorf("others may read them: %s", modes)
	}
	h.shell("sed s/1.100/1.101/ /tmp/b.json > /tmp/other.json")
	h.say(2, "checksum", "restore /tmp/other.json")
	h.say(2, "damaged", "restore /tmp/cut.json")
	h.say(2, "use 'ha apply' for", "restore /tmp/site.hcl")

	h.run("cluster", "stop", "-y")
	const ended = "flock /var/lib/ha/state.db true"
	h.shell(ended)
	h.say(3, "HA UNKNOWN - no daemon", labtest.Check)
	h.say(3, "unknown", "is site stopped")
	h.say(3, "lacks the daemon's data", "report /tmp")
	for _, on := range []*host{h, other} {
		on.shell(ended + "; rm -r /var/lib/ha/* /etc/ha/*")
	}
	h.say(1, "ha init --name|--node host2 --link 10.77.1.2", "restore /tmp/b.json")
	if err := h.lab.Form(h.t.Context(), "normal"); err != nil {
		h.t.Fatal(err)
	}
	h.say(0, "applied", "restore -y /tmp/b.json")
	h.say(0, "", "wait site started --on host2")
	if after := h.run("config", "show"); after != before {
		h.t.Errorf("restored:\n%s\nwant:\n%s", after, before)
	}
}

// The commands are typed on the leader, and its host loses power.
func TestDeadlinesOutliveTheLeader(t *testing.T) {
	tier.CI(t)
	h := withSite(t, lab.Spec{Nodes: 3, Links: 1})
	h.say(0, "HA OK|nodes_online=3", labtest.Check)
	h.say(1, "no configuration waits", "config confirm")
	h.say(0, "unless you run 'ha config confirm'", "config set -y --confirm-within 1h cluster.batch_limit=7")
	h.say(1, "is unconfirmed", "apply -y /tmp/site.hcl")
	h.say(0, "in maintenance until 2", "maintenance on --for 1d")
	h.say(0, "will be rolled back in|the maintenance of the cluster ends in", "status")
	h.say(1, "HA WARNING|[unconfirmed]", labtest.Check)
	h.at("host2").say(0, "confirmed", "config confirm")
	h.say(0, "", "resource ban site host3 --for 1h")
	h.say(0, `"until": null`, "resource ban site host3 --json")

	leader := h.at(h.status().Leader)
	leader.shell("ha maintenance on --for 8s; ha resource ban site host2 --for 8s; ha node standby host3 --for 8s --wait 0; ha config set -y --confirm-within 8s cluster.batch_limit=8")
	if err := h.lab.Crash(leader.on); err != nil {
		t.Fatal(err)
	}
	if leader.on == h.on {
		h = h.at("host2")
	}
	forGood := []cluster.Deadline{{Hold: cluster.Hold{Kind: cluster.HoldBan, Resource: "site", Node: "host3"}}}
	h.await("only what has no deadline is left", func(s *client.Status) bool { return s.Trial == nil && slices.Equal(s.Holds, forGood) })
	h.say(0, "", "wait site started")
	h.say(0, "batch_limit = 7", "config show")
	h.say(0, "the maintenance of the cluster has expired|the unconfirmed change is rolled back", "events --last 200")
}

// A pair is the hardest case: either node would fence the other if they lost each other.
func TestLinksOfARunningCluster(t *testing.T) {
	tier.CI(t)
	h := withSite(t, lab.Spec{Nodes: 2, Links: 2})
	before := h.run("events", "--last", "1000")
	h.say(2, "no address in 10.77.9.0/24", "link add -y 10.77.9.0/24")
	h.say(2, "is link 2 of host1 already", "link add -y 10.77.2.0/24")
	h.say(2, "host2: it cannot use 10.77.2.9", "link change -y 2 host2=10.77.2.9")
	h.say(2, "site-ip", "link change -y 1 host1=10.77.1.100")
	h.say(2, "no link \"3\"", "link remove 3")
	h.say(0, "1     host2  10.77.2.2  up", "link remove -y 1")
	h.say(2, "the only link", "link remove -y 1")
	h.say(1, "no other link works", "link change -y 1 10.77.1.0/24")
	h.say(0, "2     host2  10.77.1.2  up", "link add -y 10.77.1.0/24")
	h.say(0, "1     host2  fd00:77:0:2::2  up", "link change -y 1 fd00:77:0:2::/64")

	h.at("host2").shell("ip link set link2 down")
	labtest.Eventually(t, time.Minute, "link 1 is down", func() bool { return strings.Count(h.run("link", "list"), "down") == 2 })
	h.say(1, "no other link works", "link remove -y 2")
	h.say(0, "1     host2  10.77.1.2  up", "link remove -y 1")
	h.say(0, "", "wait")
	if since := strings.TrimPrefix(h.run("events", "--last", "1000"), before); strings.Contains(since, "fenc") || strings.Contains(since, "site") {
		t.Errorf("a node or the service was touched:\n%s", since)
	}
}
