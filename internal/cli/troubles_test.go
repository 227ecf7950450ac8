package cli_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// screen returns what a command prints on either output, whatever its exit code, and
// expects it to hold each of the words.
func (h *host) screen(exit int, words string, args ...string) string {
	h.t.Helper()
	code, stdout, stderr := h.try(args...)
	text := fmt.Sprintf("# ha %s\n%s%s[exit code %d]", strings.Join(args, " "), stdout, stderr, code)
	h.t.Log(text)
	if code != exit {
		h.t.Errorf("the exit code is not %d", exit)
	}
	for word := range strings.SplitSeq(words, "|") {
		if !strings.Contains(text, word) {
			h.t.Errorf("there is no word of %q", word)
		}
	}
	if strings.Contains(text, "\x1b") || strings.Contains(text, "hunter") {
		h.t.Error("it has a secret, or what a terminal obeys")
	}
	return text
}

// What goes wrong is said as it is, by every command that has to do with it.
func TestTroublesOnACluster(t *testing.T) {
	tier.CI(t)
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 2})
	ctx := context.Background()
	if err := l.Form(ctx, "normal"); err != nil {
		t.Fatal(err)
	}
	agent, err := os.ReadFile("testdata/agent/trouble")
	if err != nil {
		t.Fatal(err)
	}
	everywhere := func(command string) {
		t.Helper()
		for _, on := range l.Nodes() {
			labtest.Output(t, l, on, "sh", "-c", command)
		}
	}
	h := &host{t, l, "host1"}
	for _, on := range l.Nodes() {
		(&host{t, l, on}).write("/tmp/trouble", string(agent))
	}
	everywhere("mkdir -p /usr/lib/ocf/resource.d/test && install -m 755 /tmp/trouble /usr/lib/ocf/resource.d/test/")
	state := func(s *client.Status, id string) string {
		for _, r := range s.Resources {
			if r.ID == id {
				return r.State
			}
		}
		return ""
	}
	config := l.BaseConfig("normal") + `
resource "db" {
  agent  = "ocf:test:trouble"
  params = { password = "hunter22" }
}
location "home" {
  resource = "db"
  node     = "host2"
  score    = 100
}
`
	h.write("/tmp/db.hcl", config)
	h.run("apply", "--yes", "/tmp/db.hcl")
	h.await("db runs", func(s *client.Status) bool { return state(s, "db") == "started" })
	h.screen(0, "started", "status", "--exit-code")
	h.write("/tmp/other.hcl", strings.Replace(config, "hunter22", "hunter33", 1))
	h.screen(0, "(new)|restart|its parameters or its agent have changed", "plan", "/tmp/other.hcl")
	h.screen(0, "db restarted on host2", "resource", "restart", "db")

	everywhere("touch /run/start-db")
	h.screen(1, "no login with ********|has not started again", "resource", "restart", "db")
	h.screen(3, "failed|no login with ********", "status", "--exit-code")
	h.screen(0, "restarts db|no login with ********", "events", "-n", "20")
	h.screen(0, "db", "explain", "db")
	everywhere("rm /run/start-db")
	h.run("resource", "cleanup", "db")
	h.await("db runs again", func(s *client.Status) bool { return state(s, "db") == "started" })

	everywhere("touch /run/stop-db")
	h.screen(0, "the disk is busy|db moved from host2 to host1", "resource", "move", "db", "host1")
	h.await("host2 is back", l.AllOnline)
	everywhere("touch /run/stop-db") // a boot has removed it
	h.screen(1, "db is blocked|ha resource cleanup db", "resource", "move", "db", "host3")
	h.screen(3, "blocked", "status", "--exit-code")
	h.write("/tmp/none.hcl", l.BaseConfig("normal"))
	h.run("apply", "--yes", "--allow-removal", "/tmp/none.hcl")
	everywhere("rm -f /run/stop-db")
	h.run("resource", "cleanup", "db") // also when it is not configured any more
	h.await("db is gone", func(s *client.Status) bool { return len(s.Failures)+len(labtest.Warnings(s)) == 0 })
	h.run("apply", "--yes", "/tmp/db.hcl")
	h.await("db goes on", func(s *client.Status) bool { return state(s, "db") == "started" })
	h.screen(0, "host1 is in standby", "node", "standby", "host1")
	h.run("node", "online", "host1")
	h.screen(0, "maintenance", "node", "maintenance", "host2")
	h.screen(0, "", "status")
	h.run("node", "ready", "host2")

	h.screen(0, "without quorum|no quorum", "simulate", "--fail", "host2", "--fail", "host3")
	for _, on := range []string{"host2", "host3"} {
		if err := l.Crash(on); err != nil {
			t.Fatal(err)
		}
	}
	labtest.Eventually(t, time.Minute, "host1 gives up for want of quorum", func() bool {
		var s client.Status
		_, out, _ := h.try("status", "--json")
		return json.Unmarshal([]byte(out), &s) == nil && !s.Quorate && len(s.Nodes[0].Running) == 0
	})
	h.screen(3, "no quorum", "status", "--exit-code")
	h.screen(0, "has no quorum", "explain", "db")
	h.screen(0, "without quorum", "simulate")
	for _, on := range []string{"host2", "host3"} {
		if err := l.Start(on); err != nil {
			t.Fatal(err)
		}
	}
	h.await("all is well", func(s *client.Status) bool { return l.AllOnline(s) && state(s, "db") == "started" })
	h.screen(0, "without quorum", "events", "-n", "20")
}
