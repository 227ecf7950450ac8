package daemon_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/client"
)

// The steps are those of docs/reference/go-client.md.
func TestClientExampleFromAnotherModule(t *testing.T) {
	checkout, _ := filepath.Abs("../..")
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(checkout, "client/example"))); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"mod", "init", "example.org/mover"},
		{"mod", "edit", "-require", "linuxha@v0.0.0", "-replace", "linuxha=" + checkout},
		{"build"},
	} {
		cmd := exec.Command("go", args...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOPROXY=off", "GOWORK=off", "CGO_ENABLED=0", "GOMODCACHE="+t.TempDir())
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("go %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}

	nodes := makeCluster(t, 17880, 2)
	nodes[0].startService()
	owner := func() string {
		s, err := nodes[0].client().Status(t.Context())
		if err != nil || len(s.Resources[0].On) != 1 {
			t.Fatalf("%+v (%v)", s, err)
		}
		return s.Resources[0].On[0].Node
	}
	from := owner()
	to := map[string]string{"node1": "node2", "node2": "node1"}[from]
	mover := func(args ...string) (string, error) {
		out, err := exec.Command(filepath.Join(dir, "mover"), append([]string{"-socket", client.SocketPath(nodes[0].root)}, args...)...).CombinedOutput()
		return string(out), err
	}
	out, err := mover("job", to)
	if err != nil || !strings.Contains(out, from+" is online and runs [job]") || owner() != to {
		t.Errorf("the move from %s to %s: %v\n%s", from, to, err, out)
	}
	if out, err := mover("typo", to); err == nil || !strings.Contains(out, "refused (not-found)") {
		t.Errorf("the move of an unknown resource: %v\n%s", err, out)
	}
}
