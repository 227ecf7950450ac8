package daemon_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"linuxha/client"
)

// warns checks that a node's status has a warning, and returns its text.
func warns(n *node, code string) (string, error) {
	s, err := n.client().Status(context.Background())
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(s.Warnings, func(w client.Warning) bool { return w.Code == code })
	if i < 0 {
		return "", fmt.Errorf("%s does not warn of %s: %+v", n.name, code, s.Warnings)
	}
	return s.Warnings[i].Text, nil
}

// TestClusterStop: one command ends all daemons in good order, and two of them start the
// cluster again.
func TestClusterStop(t *testing.T) {
	nodes := makeCluster(t, 17715, 3)
	if out, err := nodes[1].run("cluster", "stop", "--yes"); err != nil || !strings.Contains(out, "all services have stopped") {
		t.Errorf("ha cluster stop: %q, %v", out, err)
	}
	for _, n := range nodes {
		if err := n.wait(); err != nil {
			t.Errorf("the daemon of %s ended with %v", n.name, err)
		}
	}
	nodes[0].start()
	nodes[2].start()
	until(t, "two of them go on", func() error { return online(nodes[0], nodes[2]) })
	nodes[1].start()
	until(t, "all are back", func() error { return online(nodes...) })
}

// TestRemovedNodeSaysSo: a node that was removed while it was stopped learns that when it
// starts, and does not disturb the others.
func TestRemovedNodeSaysSo(t *testing.T) {
	nodes := makeCluster(t, 17716, 3)
	gone := nodes[2]
	if err := gone.daemon.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := gone.wait(); err != nil {
		t.Fatal(err)
	}
	until(t, "it has left the voters and is removed", func() error {
		_, err := nodes[0].run("node", "remove", gone.name)
		return err
	})
	var made struct{ Token string }
	if err := json.Unmarshal([]byte(nodes[0].eventually("token", "--json")), &made); err != nil {
		t.Fatal(err)
	}
	for _, command := range [][]string{{"join", nodes[0].links[0], "--token", made.Token}, {"init", "--name", "test"}} {
		until(t, "a repeated "+command[0]+" fails", func() error { // once both members have applied the removal
			if out, err := gone.run(append(command, "--node", gone.name, "--link", gone.links[0], "--link", gone.links[1])...); err == nil || !strings.Contains(err.Error(), "has been removed") {
				return fmt.Errorf("%s (%v)", out, err)
			}
			return nil
		})
	}
	gone.start()
	until(t, "it says that it was removed", func() error {
		text, err := warns(gone, "removed")
		if err == nil && !strings.Contains(text, "was removed from the cluster, according to node") {
			err = fmt.Errorf("it says %q", text)
		}
		return err
	})
	if _, err := gone.run("quorum", "force", "--yes"); err == nil || !strings.Contains(err.Error(), "is no longer a member") {
		t.Errorf("ha quorum force on a removed node: %v", err)
	}
	if err := online(nodes[:2]...); err != nil {
		t.Error(err)
	}
}

// TestFormerCluster: a cluster was made anew on one of two hosts, and then the other one
// starts with its old state. Both sides say so.
func TestFormerCluster(t *testing.T) {
	old := makeCluster(t, 17718, 2)
	for _, n := range old {
		n.kill()
	}
	anew := newNode(t, 17718, 2)
	anew.must("init", "--name", "successor", "--node", anew.name, "--link", anew.links[0], "--link", anew.links[1])
	anew.start()
	until(t, "the new cluster runs", func() error { return online(anew) })
	old[0].start()
	until(t, "the new cluster reports the old host", func() error {
		text, err := warns(anew, "former-cluster")
		// The name is known once it has connected; its heartbeats may come first.
		if err == nil && (!strings.Contains(text, "another cluster") || strings.Contains(text, "called") && !strings.Contains(text, `called "test"`)) {
			err = fmt.Errorf("it says %q", text)
		}
		return err
	})
}

// TestStopDuringMaintenance: a daemon whose services are left alone ends without them. They
// start nowhere else, also when the maintenance is over, and the next daemon takes them back.
func TestStopDuringMaintenance(t *testing.T) {
	nodes := makeCluster(t, 17719, 2)
	n := nodes[1]
	file := filepath.Join(t.TempDir(), "cluster.hcl")
	text := fmt.Sprintf(`cluster "test" {
  fencing = false
}
resource "svc" {
  agent  = "ha:process"
  params = { command = "sleep 1000" }
}
location "here" {
  resource = "svc"
  node     = "%s"
  score    = "100"
}
`, n.name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	nodes[0].must("apply", "--yes", file)
	runsOn := func(where *node) func() error {
		return func() error {
			s, err := nodes[0].client().Status(context.Background())
			if err == nil && (len(s.Resources) != 1 || len(s.Resources[0].On) != 1 || s.Resources[0].On[0].Node != where.name) {
				err = fmt.Errorf("resources: %+v", s.Resources)
			}
			return err
		}
	}
	until(t, "svc runs", runsOn(n))
	nodes[0].must("node", "maintenance", n.name)
	if err := n.daemon.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := n.wait(); err != nil {
		t.Errorf("the daemon ended with %v", err)
	}
	nodes[0].must("node", "ready", n.name)
	if text, err := warns(nodes[0], "detached"); err != nil || !strings.Contains(text, "has left svc running") {
		t.Errorf("the status says %q, %v", text, err)
	}
	if said, err := nodes[0].run("is", "svc", "started"); err == nil {
		t.Errorf("nobody can know, and it says %q", said)
	}
	n.start()
	until(t, "it is back", func() error { return errors.Join(online(nodes...), runsOn(n)()) })
	if events := nodes[0].must("events"); strings.Count(events, "svc started on") != 1 || strings.Contains(events, "svc stopped on") {
		t.Errorf("svc has not just run on:\n%s", events)
	}
	nodes[0].must("resource", "stop", "svc") // it would outlive the test
	nodes[0].must("wait", "svc", "stopped")
}
