package daemon_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"linuxha/internal/testbed/tier"
)

func (n *node) write(name string, data []byte) string {
	n.t.Helper()
	path := filepath.Join(n.root, name)
	if err := os.WriteFile(path, data, 0o600); err != nil {
		n.t.Fatal(err)
	}
	return path
}

func (n *node) shutDown() {
	n.t.Helper()
	if err := errors.Join(n.daemon.Process.Signal(syscall.SIGTERM), n.wait()); err != nil {
		n.t.Fatal(err)
	}
}

// The node that has left last loses its state, so the other one cannot readmit it unasked.
func TestAHostWithoutStateServes(t *testing.T) {
	tier.CI(t)
	nodes := makeCluster(t, 17961, 2)
	a, b, mark := nodes[0], nodes[1], filepath.Join(t.TempDir(), "runs")
	a.must("apply", "--yes", a.write("site.hcl", fmt.Appendf(nil, `cluster "test" {}
resource "svc" {
  agent  = "ha:process"
  params = { command = "trap 'rm %[1]s; exit' TERM; echo 1 >%[1]s; while [ -e %[1]s ]; do sleep 0.1; done", shell = "true" }
}
clone "site" {
  resource = "svc"
  meta     = { stateless = true }
}
location "not-here" {
  resource = "site"
  node     = "node1"
  score    = "-INFINITY"
}
`, mark)))
	runs := func() error { _, err := os.Stat(mark); return err }
	until(t, "the site runs", runs)
	a.must("node", "standby", "node2")
	a.shutDown()
	b.shutDown()
	if runs() == nil {
		t.Fatal("the site was not stopped")
	}
	b.write("var/lib/ha/state.db", nil)
	a.start()
	b.start()
	if out := b.eventually("node", "online", "node2", "--json"); !strings.Contains(out, "uncommitted") {
		t.Errorf("the end of the standby is shown as committed: %s", out)
	}
	until(t, "the site runs by the borrowed state", runs)
	b.kill()
	b.start()
	for _, n := range nodes {
		until(t, n.name+" names the command", func() error {
			if status, _ := n.run("status"); !strings.Contains(status, "run on node1: ha quorum force") {
				return errors.New(status)
			}
			return nil
		})
	}
	a.must("quorum", "force", "--yes")
	until(t, "it is readmitted", func() error { return online(nodes...) })
	until(t, "the end of the standby is committed", func() error {
		if s, err := a.client().State(t.Context()); err != nil || s.Standby("node2") {
			return errors.Join(err, errors.New("node2 is in standby"))
		}
		return runs()
	})

	// A daemon that is about to rejoin does not act alone.
	a.must("node", "standby", "node2")
	b.shutDown()
	a.eventually("node", "standby", "node1")
	b.start()
	if out := b.eventually("node", "online", "node2", "--json"); strings.Contains(out, "uncommitted") {
		t.Errorf("the standby was ended by an outdated configuration: %s", out)
	}
	until(t, "the site runs again", runs)
	b.shutDown()
}

func TestANodeAnnouncesItsNewAddresses(t *testing.T) {
	tier.CI(t)
	nodes := makeCluster(t, 17962, 2)
	n := nodes[1]
	n.kill()
	settings, err := os.ReadFile(filepath.Join(n.root, "etc/ha/node.json"))
	if err != nil {
		t.Fatal(err)
	}
	n.write("etc/ha/node.json", bytes.ReplaceAll(settings, []byte(".2:17962"), []byte(".52:17962")))
	n.start()
	until(t, "the log has the new addresses", func() error {
		if status, _ := nodes[0].run("status", "--json"); !strings.Contains(status, "127.77.0.52") {
			return errors.New(status)
		}
		return online(nodes...)
	})
}
