package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

// prints runs a command, and checks that its output has some texts and lacks those that begin with "!".
func (w *world) prints(line string, texts ...string) error {
	w.t.Helper()
	out, err := w.command(strings.Fields(line)...)
	if err != nil {
		out += err.Error()
	}
	for _, text := range texts {
		if text, lacks := strings.CutPrefix(text, "!"); strings.Contains(out, text) == lacks {
			w.t.Errorf("ha %s: want %q: %t\n%s", line, text, !lacks, out)
		}
	}
	return err
}

func threeCopies(t *testing.T, lines string, confirming ...string) *world {
	w := newWorld(t, "alpha", "beta", "gamma")
	w.database(lines, confirming...)
	return w
}

func TestReadyFailsWhileTheOtherReplicaIsRebuilt(t *testing.T) {
	if err := threeCopies(t, "synchronous_min = 1", "beta", "gamma").prints("ready"); err != nil {
		t.Fatal("set-up: ", err)
	}
	w := threeCopies(t, "synchronous_min = 1", "beta")
	if w.prints("ready", "commits would wait until the replica on gamma has caught up") == nil {
		t.Error("'ha ready' has passed")
	}
}

func TestPreviewsOfStandbysCountTheReplicas(t *testing.T) {
	w := threeCopies(t, "synchronous_min = 1", "beta", "gamma")
	w.prints("node standby beta --dry-run", "afterwards, orders stays down", "!takes orders down")
	w.prints("node standby beta --wait 0")
	w.settle()
	w.prints("node standby gamma --dry-run", "orders would be down: commits would wait", "orders is down afterwards", "!no other node can run")
	w.prints("node standby gamma --dry-run --json", `"outcome": "waits"`, "!ends_by_itself")
}

func TestAWaitForAReplicaEndsByItself(t *testing.T) {
	w := threeCopies(t, "synchronous_min = 1", "beta")
	w.prints("node standby beta --dry-run --json", `"outcome": "waits"`, `"ends_by_itself": true`)
	w.prints("ready", "until the replica on gamma has caught up", "!until you intervene")
}

func TestADatabaseThatHasYetToOpenIsNotDown(t *testing.T) {
	w := threeCopies(t, "synchronous_min = 1", "beta", "gamma")
	w.prints("resource stop orders")
	w.settle()
	record := w.state.Replicated("orders-server").Close()
	w.record(record)
	w.prints("resource start orders --dry-run", "orders-server", "!down")

	w.change(func(s *cluster.State) { s.Databases = nil })
	w.prints("resource start orders --dry-run", "orders-server", "!down")
}

func TestYesAcceptsNoOutageThatAnApplyDoesNotAskFor(t *testing.T) {
	w := threeCopies(t, `never_primary = ["gamma"]`, "beta")
	text, err := w.command("config", "show")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "cluster.hcl")
	if err := os.WriteFile(file, []byte(strings.Replace(text, `["gamma"]`, `["alpha", "beta"]`, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	before := w.state.Revision
	w.prints("plan "+file, "this causes an outage: orders would be down")
	if w.prints("apply --yes "+file, "to accept the outage, add --force") == nil || w.state.Revision != before {
		t.Error("the change was applied")
	}
	w.prints("apply --yes --force "+file, "applied")
}

func TestADistantCopyThatDoesNotStreamIsARisk(t *testing.T) {
	w := newWorld(t, "alpha", "beta", "gamma")
	w.database(`never_primary = ["gamma"]`, "beta")
	w.shows("orders is at risk, because gamma is not streaming from the primary")
}
