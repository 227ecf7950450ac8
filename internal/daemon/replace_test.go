package daemon_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// join makes n a member by a token from via, and returns all output.
func (n *node) join(via *node) string {
	n.t.Helper()
	var made struct{ Token string }
	if err := json.Unmarshal([]byte(via.eventually("token", "--json")), &made); err != nil {
		n.t.Fatal(err)
	}
	out, err := n.command("join", via.links[0], "--token", made.Token, "--node", n.name, "--link", n.links[0], "--link", n.links[1]).CombinedOutput()
	if err != nil {
		n.t.Fatalf("join: %v: %s", err, out)
	}
	return string(out)
}

func TestReplacedHostIsToldToCheckFencing(t *testing.T) {
	if _, err := os.Stat("/usr/sbin/fence_dummy"); err != nil {
		t.Skip("fence-agents is not installed")
	}
	nodes := makeCluster(t, 17840, 2)
	first := nodes[0]
	file := filepath.Join(t.TempDir(), "cluster.hcl")
	text := "fence_device \"power\" {\n agent = \"fence_dummy\"\n hosts = [\"node1\", \"node2\"]\n params = { status_file = \"" + file + ".power\" }\n}\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	first.eventually("apply", "--yes", file)
	nodes[1].leave()

	replacement := newNode(t, 17840, 2)
	if out := replacement.join(first); !strings.Contains(out, "may still control the old host") {
		t.Errorf("the join prints no warning:\n%s", out)
	}
	state, err := first.client().State(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, replaced := state.ProvenFencing("node2"); replaced.IsZero() {
		t.Error("the replacement is not recorded")
	}
}
