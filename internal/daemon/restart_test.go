package daemon_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// awaitReload waits until a node's incarnation is no longer the one with the counter before.
func awaitReload(t *testing.T, n *node, before uint64) {
	t.Helper()
	until(t, "the daemon is reloaded", func() error {
		s, err := n.client().State(t.Context())
		if err == nil && s.Member(n.name).Incarnation.Counter == before {
			err = errors.New("not yet")
		}
		return err
	})
}

func TestReadersDoNotNoticeADaemonReload(t *testing.T) {
	nodes := makeCluster(t, 17931, 2)
	n := nodes[0]
	for quick, tries := false, 0; !quick || tries < 3; tries++ {
		if tries == 20 {
			t.Fatal("no reload was answered within a second")
		}
		until(t, "both nodes are online", func() error { return online(nodes...) })
		before := counter(t, n, n.name)
		if err := n.daemon.Process.Signal(syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
		for began := time.Now(); ; {
			s, err := n.client().Status(t.Context())
			if time.Since(began) > time.Second { // a reload that takes longer is rightly reported
				break
			}
			if err != nil || !s.Quorate {
				t.Fatalf("during the reload: %+v (error: %v)", s, err)
			}
			if now, err := n.client().State(t.Context()); err == nil && now.Member(n.name).Incarnation.Counter != before {
				quick = true
				break
			}
		}
		awaitReload(t, n, before)
	}
}

func TestACommandWaitsAcrossADaemonReload(t *testing.T) {
	n := makeCluster(t, 17941, 1)[0]
	dir := t.TempDir()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	exists := func(name string) func() error {
		return func() error { _, err := os.Stat(filepath.Join(dir, name)); return err }
	}
	must(os.WriteFile(filepath.Join(dir, "service"), []byte(`cd "$(dirname "$0")"
trap 'touch stopping; until [ -e done ]; do sleep 0.1; done; exit' TERM
touch started
while :; do sleep 0.1; done
`), 0o600))
	must(os.WriteFile(filepath.Join(dir, "cluster.hcl"), fmt.Appendf(nil, `cluster "test" { fencing = false }
resource "svc" {
  agent  = "ha:process"
  params = { command = "/bin/sh %s/service" }
  op "stop" { timeout = "5min" }
}
`, dir), 0o600))
	n.must("apply", "--yes", filepath.Join(dir, "cluster.hcl"))
	until(t, "the service runs", exists("started"))
	n.must("wait")

	var said bytes.Buffer
	restart := n.command("resource", "restart", "svc")
	restart.Stdout, restart.Stderr = &said, &said
	must(restart.Start())
	until(t, "it is stopping", exists("stopping"))
	n.must("status") // time for the command to get from its order to its wait
	before := counter(t, n, n.name)
	must(n.daemon.Process.Signal(syscall.SIGHUP))
	awaitReload(t, n, before)
	must(os.WriteFile(filepath.Join(dir, "done"), nil, 0o600))
	if err := restart.Wait(); err != nil {
		t.Errorf("%v: %s", err, &said)
	}
	n.must("resource", "stop", "svc") // it would outlive the daemon
	n.must("wait", "svc", "stopped")
}
