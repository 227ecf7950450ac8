package daemon_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// What an agent takes over without a restart does not interrupt its service; any other
// parameter does.
func TestReload(t *testing.T) {
	n := makeCluster(t, 17793, 1)[0]
	dir := t.TempDir()
	pid := filepath.Join(dir, "pid")
	apply := func(signal, word string) (said string) {
		t.Helper()
		file := filepath.Join(dir, "cluster.hcl")
		text := fmt.Sprintf(`cluster "test" {
  fencing = false
}
resource "svc" {
  agent  = "ha:process"
  params = { command = "echo $$ %s >%s; exec sleep 1000", shell = "true", stop_signal = "%s" }
}
`, word, pid, signal)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return n.must("apply", "--yes", file)
	}
	runs := func(word string) (process string) {
		t.Helper()
		until(t, "svc runs as "+word, func() error {
			text, err := os.ReadFile(pid)
			process, _, _ = strings.Cut(string(text), " ")
			if err == nil && !strings.Contains(string(text), word) {
				err = errors.New(string(text))
			}
			return err
		})
		return process
	}
	apply("TERM", "first")
	first := runs("first")
	until(t, "another signal makes a reload", func() error {
		if said := apply("INT", "first"); strings.Contains(said, "reload") {
			return nil
		}
		return fmt.Errorf("the history does not know yet with what svc was started: %s", apply("TERM", "first"))
	})
	until(t, "it is reloaded", func() error {
		if events := n.must("events"); !strings.Contains(events, "reloaded on") {
			return errors.New(events)
		}
		return nil
	})
	if now := runs("first"); now != first {
		t.Errorf("process %s is another one than %s", now, first)
	}
	if said := apply("INT", "second"); !strings.Contains(said, "restart") {
		t.Errorf("another command: %s", said)
	}
	runs("second")
	n.must("resource", "stop", "svc") // it would outlive the test
	n.must("wait", "svc", "stopped")
}
