package daemon_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Without a real ipmitool, the agent sends nothing.
const bmcByPattern = `
fence_device "bmc" {
  agent  = "fence_ipmilan"
  hosts  = ["node1"]
  params = { ip = "127.0.0.1", ipmitool_path = "/bin/true" }
  meta   = { target_role = "stopped" }
}
fencing_level "^node" {
  pattern = true
  level   = 1
  devices = ["bmc"]
}
`

func TestJoinThatMakesADeviceUnsafeIsAnnounced(t *testing.T) {
	if _, err := os.Stat("/usr/sbin/fence_ipmilan"); err != nil {
		t.Skip("fence-agents is not installed")
	}
	first := makeCluster(t, 17860, 1)[0]
	file := filepath.Join(t.TempDir(), "cluster.hcl")
	if err := os.WriteFile(file, []byte(bmcByPattern), 0o600); err != nil {
		t.Fatal(err)
	}
	first.eventually("apply", "--yes", file)
	for _, args := range [][]string{{"plan", file}, {"token"}} {
		out, _ := first.command(args...).CombinedOutput() // the text decides, whatever the exit code
		if !strings.Contains(string(out), "becomes unsafe") || !strings.Contains(string(out), "name the node") {
			t.Errorf("ha %s does not warn:\n%s", args[0], out)
		}
	}
	if out := newNode(t, 17860, 2).join(first); !strings.Contains(out, "cannot use unsafe fence device bmc") {
		t.Errorf("ha join does not warn:\n%s", out)
	}
}
