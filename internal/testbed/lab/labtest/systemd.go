package labtest

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

// UpWithSystemd is Up for hosts that systemd runs. It shows their journals if the test fails.
func UpWithSystemd(t testing.TB, spec lab.Spec) *lab.Lab {
	t.Helper()
	if err := lab.CheckSystemd(); err != nil {
		t.Skip(err)
	}
	spec.Systemd = true
	l := Up(t, spec)
	t.Cleanup(func() {
		if !t.Failed() {
			return
		}
		for _, node := range l.Nodes() {
			journal, _, err := l.Output(context.Background(), node, "journalctl", "--lines=40", "--unit=ha", "--output=short-precise")
			t.Logf("journal of %s (%v):\n%s", node, err, journal)
		}
	})
	return l
}

// Shell runs a script on a host and returns what it wrote, trimmed. The test fails if one
// of its commands does.
func Shell(t testing.TB, l *lab.Lab, host, script string) string {
	t.Helper()
	return strings.TrimSpace(Output(t, l, host, "sh", "-ec", script))
}

// Share puts a file of the machine on the disk that all hosts share, and returns its path there.
func Share(t testing.TB, l *lab.Lab, path string) string {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	there := filepath.Join(lab.SharedDisk, filepath.Base(path))
	if err := l.Run(t.Context(), lab.Command{Host: lab.Client, Stdin: file, Args: []string{"sh", "-c", `cat >"$0" && chmod 755 "$0"`, there}}); err != nil {
		t.Fatal(err)
	}
	return there
}

// Package makes a "deb" or an "rpm" of Binary.
// HA_DEB and HA_RPM name those that are made already.
func Package(t testing.TB, kind string) string {
	t.Helper()
	tier.Require(t)
	if made := os.Getenv("HA_" + strings.ToUpper(kind)); made != "" {
		return made
	}
	dir := t.TempDir()
	root, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}").Output()
	if err != nil {
		t.Fatalf("find the module's root: %v", err)
	}
	said, err := exec.Command(filepath.Join(strings.TrimSpace(string(root)), "packaging", "build"), Binary(t), dir, kind).CombinedOutput()
	made, _ := filepath.Glob(filepath.Join(dir, "*."+kind))
	if err != nil || len(made) != 1 {
		t.Fatalf("make the %s: %v\n%s", kind, err, said)
	}
	return made[0]
}
