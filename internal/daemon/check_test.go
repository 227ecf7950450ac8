package daemon_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// plan returns what a node says of a configuration, and how the command ended.
func (n *node) plan(text string) (said string, code int) {
	n.t.Helper()
	path := filepath.Join(n.t.TempDir(), "site.hcl")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		n.t.Fatal(err)
	}
	out, err := n.command("plan", path).CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		code = exit.ExitCode()
	} else if err != nil {
		n.t.Fatal(err)
	}
	return string(out), code
}

// The nodes are asked whether they could run what a file names, before it is applied.
func TestPlanAsksTheNodes(t *testing.T) {
	nodes := makeCluster(t, 17790, 2)
	good := `resource "web" {
  agent  = "ha:process"
  params = { command = "sleep 1000", user = "root" }
}
`
	if said, code := nodes[1].plan(good); code != 0 || strings.Contains(said, "warning") {
		t.Errorf("a good file: exit code %d\n%s", code, said)
	}
	bad := strings.Replace(good, `"root"`, `"nobody-of-this-name"`, 1) + `resource "db" {
  agent  = "ocf:heartbeat:none-of-this-name"
}
`
	said, code := nodes[1].plan(bad)
	for _, want := range []string{"site.hcl:3:38: resource web: parameter user: ", "site.hcl:6:3: resource db: agent ocf:heartbeat:none-of-this-name is not installed", "(errors: 2); nothing was changed"} {
		if code != 2 || !strings.Contains(said, want) {
			t.Errorf("a file that cannot run: exit code %d, want %q\n%s", code, want, said)
		}
	}
	// A node that is away is no obstacle, and is named.
	nodes[0].kill()
	until(t, "it is seen that a node does not answer", func() error {
		began := time.Now()
		said, code = nodes[1].plan(good)
		if code != 0 || !strings.Contains(said, "node node1: it") || time.Since(began) > 15*time.Second {
			return errors.New(said)
		}
		return nil
	})
}
